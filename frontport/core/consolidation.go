package core

import (
	"slices"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// This file undoes what failures have done. They leave sessions on several links, and on links with small packets, both
// of which cost more. So each key's links tend back to a single one with full-sized packets.

// consolidate takes the next step in that direction for k.
func (set *links) consolidate(k *Link) {
	w, shared := &k.watch, set.open[k.key]
	if (shared == k || w.isSpare) && k.hasSmallPackets && w.name != 0 && w.isHealthy() && !set.isRefuted(k) {
		set.tryFullSize(k)
		return
	}
	k.discardCandidate()
	switch {
	case shared == k, w.isSpare, w.isFormer, !w.isHealthy(), !w.isSettled():
	case k.isRetired && (shared == nil || set.room(k.key) > 0): // The server may refuse its streams on another link.
	case shared == nil:
		set.open[k.key] = k
	case shared.watch.isHealthy() && shared.watch.isSettled() && !shared.isOutOfIDs() && k.mayMigrate():
		k.replace(shared)
	}
}

// tryFullSize looks for a link on which full-sized packets pass in both directions, and opens that to new sessions in
// place of k. No session is at stake until then. For a spare, promoteSpare decides instead.
func (set *links) tryFullSize(k *Link) {
	switch c := k.candidate; {
	case c == nil || c.watch.silence() >= candidateEvery:
		if c != nil && !c.isClosed && !k.watch.isSpare { // A spare may have fallen silent too.
			set.pool.shell.LosesLargePackets()
		}
		k.discardCandidate()
		k.candidate = set.dial(Dial{From: k.key.entry, Number: k.key.number, IsSpare: true})
		k.candidate.watch.pads = true
	case c.hasPassedPadding() && !k.watch.isSpare && set.room(k.key) > 0:
		k.candidate = nil
		c.watch.isSpare = false
		c.wasCandidate = true
		set.setApart(k)
		set.adopt(c)
	}
}

// hasPassedPadding reports whether a candidate has carried full-sized packets in both directions.
func (k *Link) hasPassedPadding() bool { return k.watch.pongs >= mux.PaddingPongs && !k.isClosed }

// refute takes note of the dead link k. A server up to 0.8.0 may answer the padding in small packets, so that it passes
// on a path that drops large ones. Each new candidate would then cost the sessions another pause.
func (set *links) refute(k *Link) {
	p := set.pool
	if k.wasCandidate && k.level < keep.Challenges && k.watch.heardAt-k.watch.servesSince < refutedWithin {
		set.refutedUntil = p.Now + refutedFor
		p.shell.LosesLargePackets()
	}
}

// isRefuted reports whether the padding of k's server is not to be believed.
func (set *links) isRefuted(k *Link) bool {
	return k.level < keep.Challenges && set.pool.Now < set.refutedUntil
}

func (k *Link) discardCandidate() {
	if k.candidate != nil {
		k.candidate.close()
		k.candidate = nil
	}
}

// mayMigrate reports whether no session would be lost if the link were replaced now.
func (k *Link) mayMigrate() bool {
	isAtStake := func(t *stream) bool { return !t.mayMigrate() || t.session.isEnding() }
	return !slices.ContainsFunc(k.orderedStreams(), isAtStake)
}

// isEnding reports whether the server may be closing the session. Its last replies would be lost with the link.
func (s *Session) isEnding() bool {
	return s.requests.endIsSent || s.requests.mayEndInQuit && !s.isAtRest(keep.Idle|keep.Listens)
}
