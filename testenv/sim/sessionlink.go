package sim

import (
	"math"
	"slices"

	"valkey/protocol/mux"
	"valkey/server/sessions/receipts"
)

// hostLink is a server's end of a link. It stands in for package netloop around the real frames of package mux.
type hostLink struct {
	*linkFlow
	frames    mux.Decoder
	outbox    mux.Outbox
	streams   []*keptConn
	responder mux.Responder
	// isReplaced is set once a stream has migrated away.
	isReplaced bool
}

// keptConn is a server's end of a stream.
type keptConn struct {
	account mux.Stream
	// home is zero until the stream has migrated.
	home   mux.Home
	client *keptClient
	// up is the input that the server has yet to read, and down the output that it has yet to send.
	up, down  []byte
	confirmed uint32
	// abandoned is set once the front port has left the stream. What it sent before may still run.
	abandoned bool

	arrival
}

// AppendNext implements mux.Source.
func (c *keptConn) AppendNext(b []byte, limit int) []byte {
	return append(b, shift(&c.down, min(limit, len(c.down)))...)
}

// Served implements mux.Source.
func (c *keptConn) Served() {}

// read dispatches the frames that arrive in this tick.
func (l *hostLink) read() {
	l.responder.Sweep(&l.outbox, l.port.k.f.Now)
	if !l.isOpen() || l.loss.up || l.serverHasClosed {
		return
	}
	l.isAccepted = true
	for piece := l.arriving(&l.up, math.MaxInt); len(piece) > 0 && !l.isReplaced; {
		l.responder.Hear(&l.outbox, l.port.k.f.Now)
		frame, rest, err := l.frames.Next(piece)
		if frame != nil {
			err = l.take(frame)
		}
		if err != nil {
			l.host.k.f.check.fail(staysOpen, "%s: %v", l.to.addr(), err)
		}
		piece = rest
	}
	if l.frontHasClosed && len(l.up) == 0 {
		l.end()
	}
}

func (l *hostLink) take(f *mux.Frame) error {
	h := l.host
	l.outbox.Track(f)
	i := slices.IndexFunc(l.streams, func(c *keptConn) bool { return c.account.ID() == f.Stream })
	switch {
	case f.Kind == mux.KindOpen:
		c := &keptConn{client: h.k.clients[f.Origin().Port()]}
		c.account = mux.NewStream(f.Stream, c)
		l.streams, h.arrivals = append(l.streams, c), append(h.arrivals, c)
	case f.Kind == mux.KindNote:
		if h.s.primary == "" && h.table.Active() {
			h.message.Forget(receipts.Key(f.Bytes))
		}
	case f.Kind == mux.KindPing:
		l.responder.Answer(&l.outbox, f)
	case f.Kind == mux.KindDrop:
		for _, other := range h.links {
			if other.responder.HasName(f.Name()) {
				other.end()
			}
		}
	case f.Kind == mux.KindMigrate:
		l.adopt(f)
	case i < 0:
	case f.Kind == mux.KindResume:
		if !l.outbox.Resume(&l.streams[i].account, f) {
			return mux.ErrFrame
		}
	case f.Kind == mux.KindData:
		l.streams[i].up = append(l.streams[i].up, f.Bytes...)
		return l.streams[i].account.Receive(len(f.Bytes))
	case f.Kind == mux.KindConfirm:
		l.streams[i].confirmed = f.Value
	case f.Kind == mux.KindCredit:
		return l.outbox.Credit(&l.streams[i].account, f.Value)
	case f.Kind == mux.KindClose:
		l.streams[i].abandoned = true
		l.streams = slices.Delete(l.streams, i, i+1)
	}
	return nil
}

// adopt takes a migrating stream over from another link, or refuses.
func (l *hostLink) adopt(f *mux.Frame) {
	home := f.Home()
	for _, old := range l.host.links {
		i := slices.IndexFunc(old.streams, func(c *keptConn) bool {
			return c.home == home || c.home == mux.Home{} && old.responder.HasName(home.Link) && c.account.ID() == home.ID
		})
		if i < 0 || old.serverHasClosed || old.streams[i].account.IsPast(f) {
			continue
		}
		old.recall()
		c := old.streams[i]
		old.streams, l.streams = slices.Delete(old.streams, i, i+1), append(l.streams, c)
		c.home = home
		l.outbox.Adopt(&c.account, f)
		return
	}
	l.outbox.Refuse(f.Stream)
}

func (l *hostLink) recall() {
	if l.isReplaced {
		return
	}
	l.isReplaced = true
	var accounts []*mux.Stream
	for _, c := range l.streams {
		accounts = append(accounts, &c.account)
	}
	l.outbox.Recall(accounts)
}

// flush sends the streams' output.
func (l *hostLink) flush() {
	if l.isReplaced {
		return
	}
	l.outbox.Trust()
	for _, c := range l.streams {
		l.outbox.Replenish(&c.account, len(c.up), mux.InitialWindow)
		if len(c.down) > 0 {
			l.outbox.Schedule(&c.account, len(c.down))
		}
	}
	batch := l.outbox.Next(math.MaxInt32)
	l.down = append(l.down, batch...)
	l.outbox.Sent(len(batch))
}

func (l *hostLink) end() {
	l.serverHasClosed = true
	for _, c := range l.streams {
		c.abandoned = true
	}
}
