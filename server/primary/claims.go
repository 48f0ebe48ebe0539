package primary

import (
	"fmt"
	"time"
)

// A replica may take its snapshot over a connection of its own, and follow the stream over the other one meanwhile.
// It asks for the stream when it has been told, on the connection of the snapshot, where that begins; until then the
// stream from there on is kept for it, even if that connection has ended already.

// claim is a replica's right to that stream.
type claim struct {
	follower *follower // that gets the snapshot; its reader is the claim
	untilMs  int64     // when the claim ends; 0 while the connection is there
}

// claimTime is how long a claim outlives its connection.
const claimTime = time.Minute

// KeepStreams is DEBUG DELAY-RDB-CLIENT-FREE-SECONDS.
func (p *Primary) KeepStreams(d time.Duration) { p.claimTime = d }

// AwaitsStream reports whether a client gets a snapshot whose replica has yet to ask for the stream.
func (p *Primary) AwaitsStream(id uint64) bool { return p.claims[id] != nil }

// Claims is how many replicas have yet to ask for the stream that is kept for them.
func (p *Primary) Claims() int { return len(p.claims) }

// claim keeps the stream from the offset of a snapshot on, and tells the replica where that is.
func (p *Primary) claim(f *follower, offset int64) {
	h, id := p.history, f.client.ID
	f.reader = h.Read(offset)
	p.claims[id] = &claim{follower: f}
	p.Log.Notef("Dual channel replication: Sending to replica %s RDB end offset %d and client-id %d", f.Name, offset, id)
	f.outlet.Say(fmt.Sprintf("$ENDOFF:%d %s %d %d\r\n", offset, h.ID(), h.DB(), id))
	h.ForceSelect()
}

// joined ends a claim: its replica follows the stream. It reports whether there was one.
func (p *Primary) joined(id uint64) bool {
	there := p.claims[id] != nil
	p.releaseClaim(id)
	return there
}

// postpone lets a claim outlive its connection for a while. It reports whether there is one.
func (p *Primary) postpone(id uint64) bool {
	c := p.claims[id]
	if c != nil && c.untilMs == 0 {
		c.untilMs = p.Engine.NowMs() + p.claimTime.Milliseconds()
	}
	return c != nil
}

// releaseClaim ends a claim, if there is one.
func (p *Primary) releaseClaim(id uint64) {
	c := p.claims[id]
	if c == nil {
		return
	}
	delete(p.claims, id)
	p.history.End(c.follower.reader)
	c.follower.reader = nil
}

// releaseLateClaims ends the claims that nobody has taken up in time.
func (p *Primary) releaseLateClaims() {
	for id, c := range p.claims {
		if c.untilMs > 0 && p.Engine.NowMs() > c.untilMs {
			p.Log.Notef("Dual channel replication: Replica main channel failed to establish PSYNC within the grace period "+
				"(%d seconds). Freeing RDB client %d.", int(p.claimTime.Seconds()), id)
			p.releaseClaim(id)
		}
	}
}
