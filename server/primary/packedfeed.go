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

// renegotiate closes the links whose codec repl-compression no longer chooses: a stream cannot change it. The replicas
// come back and resume. One that is in a full sync finishes that first.
func (p *Primary) renegotiate() {
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) { // one may be closed on the way
		f := followerOf(cl)
		if f.State == session.ReplicaOnline && f.AckOffset > 0 && f.Codec != p.codecFor(f.Replica) {
			p.Log.Info().Str("replica", f.Name).Msg("Closing the link to a replica, as repl-compression has changed")
			p.Engine.Front.Kill(cl)
		}
	}
}

// packTurnBytes is how much of the stream is compressed for one replica before the loop turns to other connections. The
// loop's own budget counts only what is sent.
const packTurnBytes = 1 << 20

// packedFeed is a feed in compressed form. It compresses what there is when it is asked, so nothing waits for more to
// come. The bytes count as unsent, and so for the replica's output limit, until all that was made of them is sent. All
// fields are of the goroutine that pulls.
type packedFeed struct {
	plain  repl.Feed
	pull   func() // has the loop ask again
	writer *envelope.Writer
	packed bytes.Buffer // what is left to send
	taken  int          // bytes of plain that it was made of
	turn   int          // bytes of plain since Next last gave nothing
}

func newPackedFeed(plain repl.Feed, c envelope.Codec, pull func()) *packedFeed {
	f := &packedFeed{plain: plain, pull: pull}
	f.writer = envelope.NewWriter(&f.packed, c, envelope.Stream)
	return f
}

// Next gives what is to be sent next.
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

// Sent takes n bytes off it.
func (f *packedFeed) Sent(n int) {
	f.packed.Next(n)
	if f.packed.Len() == 0 {
		f.plain.Sent(f.taken)
	}
}
