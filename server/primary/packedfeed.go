package primary

import (
	"bytes"
	"slices"

	"valkey/frontend/session"
	"valkey/server/repl"
	"valkey/store/envelope"
)

// codecFor is the best codec that both a replica and repl-compression allow.
func (p *Primary) codecFor(r *session.Replica) envelope.Codec {
	allowed := p.Config.ReplCompression.Codecs()
	switch {
	case r.Zstd && slices.Contains(allowed, envelope.Zstd.String()):
		return envelope.Zstd
	case r.LZ4 && slices.Contains(allowed, envelope.LZ4.String()):
		return envelope.LZ4
	}
	return envelope.None
}

// renegotiate disconnects the replicas for which repl-compression now selects a different codec, since a stream cannot
// switch codecs. They reconnect and resume. A replica in a full sync finishes that first.
func (p *Primary) renegotiate() {
	// Backward, as a replica may be removed during the loop.
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) {
		f := followerOf(cl)
		if f.State == session.ReplicaOnline && f.AckOffset > 0 && f.Codec != p.codecFor(f.Replica) {
			p.Log.Info().Str("replica", f.Name).Msg("Closing the link to a replica, as repl-compression has changed")
			p.Engine.Front.Kill(cl)
		}
	}
}

// packTurnBytes is how much of the stream is compressed for one replica before the event loop turns to other
// connections. It is needed because the loop's budget counts only the compressed bytes.
const packTurnBytes = 1 << 20

// packedFeed compresses another feed. It compresses whatever is available when it is asked, and never waits for more.
// The input bytes count as unsent, and so against the replica's output limit, until all their compressed output is
// sent. All fields belong to the goroutine that pulls.
type packedFeed struct {
	plain repl.Feed
	// pull makes the event loop call Next again.
	pull   func()
	writer *envelope.Writer
	// packed holds the compressed bytes that are still to be sent.
	packed bytes.Buffer
	// taken is how many bytes of plain were compressed into packed.
	taken int
	// turn counts the bytes taken from plain since Next last returned nothing.
	turn int
}

func newPackedFeed(plain repl.Feed, c envelope.Codec, pull func()) *packedFeed {
	f := &packedFeed{plain: plain, pull: pull}
	f.writer = envelope.NewWriter(&f.packed, c, envelope.Stream)
	return f
}

// Next returns up to limit compressed bytes to send.
func (f *packedFeed) Next(limit int) []byte {
	if f.packed.Len() == 0 {
		f.pack()
	}
	return f.packed.Bytes()[:min(f.packed.Len(), limit)]
}

func (f *packedFeed) pack() {
	if f.turn == packTurnBytes {
		f.turn = 0
		f.pull()
		return
	}
	b := f.plain.Next(packTurnBytes - f.turn)
	if len(b) == 0 {
		f.turn = 0
		return
	}
	if _, err := f.writer.Write(b); err != nil {
		panic("BUG: compressing into memory has failed: " + err.Error())
	}
	f.taken = len(b)
	f.turn += len(b)
}

// Sent consumes n of the bytes that Next returned.
func (f *packedFeed) Sent(n int) {
	f.packed.Next(n)
	if f.packed.Len() == 0 {
		f.plain.Sent(f.taken)
	}
}
