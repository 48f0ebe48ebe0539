package quorum

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// A link is this member's stream to one peer: dialled here and written here. What the peer has to say comes on a stream
// that it dials itself, and on this one only while it has none.
type link struct {
	*outbox
	peer   atomic.Pointer[Peer] // the address may change; ID is empty for a probe
	up     atomic.Bool
	place  atomic.Pointer[string] // the address that the group has agreed on for the peer; nil if that is no member
	wake   chan struct{}          // the peer shows signs of life: dial now
	cancel context.CancelFunc
}

// outbox holds the payloads of the frames that wait for a connection.
type outbox struct {
	queue chan []byte
	bytes atomic.Int64 // in queue
}

func newOutbox() *outbox { return &outbox{queue: make(chan []byte, queueMax)} }

// offer queues a payload and reports whether there was room. It never waits.
func (o *outbox) offer(payload []byte) bool {
	if o == nil || o.bytes.Load() >= queueBytesMax {
		return false
	}
	o.bytes.Add(int64(len(payload)))
	select {
	case o.queue <- payload:
		return true
	default:
		o.bytes.Add(-int64(len(payload)))
		return false
	}
}

// relink starts and ends links so that there is one to each peer that the node wants.
func (l *loop) relink() {
	wanted := map[string]bool{}
	addrs := map[string]bool{}
	places := map[string]*string{}
	for _, m := range l.g.node.Members(l.g.now()) {
		places[m.ID] = &m.Addr
	}
	for _, p := range l.g.node.Links() {
		wanted[p.ID], addrs[p.Addr] = true, true
		if have := l.links[p.ID]; have == nil {
			l.links[p.ID] = l.dialling(p)
		} else if have.peer.Load().Addr != p.Addr {
			have.peer.Store(&p)
		}
		l.links[p.ID].place.Store(places[p.ID])
	}
	for _, p := range l.g.opts.Static {
		if p.ID != "" || addrs[p.Addr] {
			continue
		}
		addrs[p.Addr] = true
		if l.probes[p.Addr] == nil {
			l.probes[p.Addr] = l.dialling(p)
		}
		wanted[p.Addr] = true
	}
	for _, m := range []map[string]*link{l.links, l.probes} {
		for key, k := range m {
			if !wanted[key] {
				k.cancel()
				delete(m, key)
			}
		}
	}
}

// dialling starts a link.
func (l *loop) dialling(p Peer) *link {
	ctx, cancel := context.WithCancel(l.ctx)
	k := &link{outbox: newOutbox(), wake: make(chan struct{}, 1), cancel: cancel}
	k.peer.Store(&p)
	l.spawn(func() { l.keep(ctx, k) })
	return k
}

// send queues a message for a peer. It never waits: what cannot be queued is lost, and raft is told.
func (l *loop) send(s core.Send) {
	payload, err := s.Message.Encode()
	if err != nil {
		panic("BUG: " + err.Error())
	}
	if s.Message.IsSnapshot() {
		l.sendSnapshot(s.To, payload)
		return
	}
	if !l.outboxOf(s.To).offer(payload) && s.Message.Raft != nil {
		l.g.node.Step(l.g.now(), core.Unreachable{ID: s.To})
	}
}

// outboxOf is the way to a peer, nil for none: its link, or else the stream that the peer has dialled. So a sentinel
// behind a firewall or an address translation takes part, as a stock one can be elected from there.
func (l *loop) outboxOf(id string) *outbox {
	if k := l.links[id]; k != nil && k.up.Load() {
		return k.outbox
	}
	a := l.incoming[id]
	if a == nil {
		return nil
	}
	return a.back
}

// keep dials a peer, again and again, until ctx ends.
func (l *loop) keep(ctx context.Context, k *link) {
	pause := redialFirst
	for ctx.Err() == nil {
		began := time.Now()
		l.stream(ctx, k)
		if time.Since(began) > idleTimeout {
			pause = redialFirst
		}
		t := time.NewTimer(pause)
		select {
		case <-t.C:
			pause = min(2*pause, redialMax)
			if k.place.Load() != nil { // a member, whose replacement must be found soon
				pause = min(pause, redialMember)
			}
		case <-k.wake:
			t.Stop()
			pause = redialFirst
		case <-ctx.Done():
			t.Stop()
		}
	}
}

// dial opens a connection and exchanges greetings. It returns the peer's.
func (l *loop) dial(ctx context.Context, p Peer, snapshot bool) (net.Conn, greeting, error) {
	dctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := l.g.opts.Dial(dctx, p)
	if err != nil {
		return nil, greeting{}, err
	}
	_ = conn.SetDeadline(time.Now().Add(dialTimeout)) // a connection that is broken already says so at the next call
	hello := greeting{from: l.g.opts.ID, to: p.ID, snapshot: snapshot, version: WireVersion}
	var reply greeting
	if _, err = conn.Write(appendFrame(nil, hello.encode())); err == nil {
		reply, err = readGreeting(conn)
	}
	if err == nil && p.ID != "" && reply.from != p.ID {
		l.g.Saw([]Peer{{ID: reply.from, Addr: p.Addr}}) // in the place of the one that is wanted, perhaps
		err = errors.New("another member answers there: " + reply.from)
	}
	if err != nil {
		conn.Close()
		return nil, greeting{}, err
	}
	return conn, reply, nil
}

// stream is the life of one connection of a link.
func (l *loop) stream(ctx context.Context, k *link) {
	p := *k.peer.Load()
	conn, peer, err := l.dial(ctx, p, false)
	if err != nil {
		l.g.opts.Log.Debug().Str("peer", p.ID).Str("addr", p.Addr).Err(err).Msg("quorum link not opened")
		if why, ok := errors.AsType[*VersionError](err); ok {
			l.mismatch(cmp.Or(p.ID, p.Addr), why)
		}
		return
	}
	id, silence := peer.from, time.Duration(0)
	if peer.keepsAlive() {
		silence = SilenceMax
	}
	conn = guard(conn, silence)
	defer conn.Close()
	if p.ID == "" { // now it has a name, it gets a link of its own
		l.g.put(core.Saw{Peers: []Peer{{ID: id, Addr: p.Addr}}})
		return
	}
	ended := make(chan struct{})
	go func() { // owned by this call: the connection's end, which the caller brings about at the latest, ends it
		defer close(ended)
		wanted := func() bool { return heeds(l.g.Status(), k.place.Load(), p.Addr) }
		if err := l.receive(peer, bufio.NewReader(conn), wanted); errors.Is(err, errFrame) {
			l.refused(id, err)
		}
	}()
	k.up.Store(true)
	if l.g.put(core.LinkUp{ID: id, Addr: p.Addr}) {
		k.pump(ctx, conn, ended, peer.keepsAlive())
	}
	k.up.Store(false)
	conn.Close()
	<-ended
	for { // what was not written is lost, as it would be on the way
		select {
		case b := <-k.queue:
			k.bytes.Add(-int64(len(b)))
		default:
			return
		}
	}
}

// heeds reports whether messages on a stream that this member dialled are accepted. A forged hello can have any
// address dialled under any myid, and one message can end a group. So without a secret a member accepts only members at
// their agreed addresses. With one it accepts members anywhere, and other sentinels while it has no leader.
func heeds(st Status, place *string, addr string) bool {
	if st.Secret {
		return place != nil || !st.InContact
	}
	return !st.Formed || place != nil && *place == addr
}

// pump writes what is queued, many frames at a time, until the connection or ctx ends.
func (o *outbox) pump(ctx context.Context, conn net.Conn, ended <-chan struct{}, keepalive bool) {
	w := bufio.NewWriterSize(conn, writeStep)
	idle := time.NewTimer(keepaliveAfter)
	defer idle.Stop()
	var frame []byte
	for {
		idle.Stop()
		if keepalive {
			idle.Reset(time.Until(about(keepaliveAfter)))
		}
		var b []byte
		select {
		case b = <-o.queue:
		case <-idle.C: // the empty payload is the keepalive
		case <-ended:
			return
		case <-ctx.Done():
			return
		}
		for more := true; more; {
			o.bytes.Add(-int64(len(b)))
			frame = appendFrame(frame[:0], b)
			if _, err := w.Write(frame); err != nil {
				return
			}
			select {
			case b = <-o.queue:
			default:
				more = false
			}
		}
		if w.Flush() != nil {
			return
		}
		if cap(frame) > 1<<20 {
			frame = nil
		}
	}
}

// sendSnapshot sends a snapshot on a connection of its own, and reports how that went: raft waits for it.
func (l *loop) sendSnapshot(id string, payload []byte) {
	k := l.links[id]
	if k != nil && !k.up.Load() && len(payload) <= wire.MessageMax && l.outboxOf(id).offer(payload) {
		l.g.node.Step(l.g.now(), core.SnapshotSent{ID: id, OK: true}) // a follower that lacks it says so
		return
	}
	if k == nil || l.sending[id] || len(payload) > core.SnapshotMax {
		l.g.node.Step(l.g.now(), core.SnapshotSent{ID: id})
		return
	}
	l.sending[id] = true
	p := *k.peer.Load()
	l.spawn(func() { // it ends with its timeout at the latest
		err := l.deliver(p, payload)
		if err != nil {
			l.g.opts.Log.Debug().Str("peer", id).Err(err).Msg("quorum snapshot not sent")
		}
		l.g.put(core.SnapshotSent{ID: id, OK: err == nil})
	})
}

func (l *loop) deliver(p Peer, payload []byte) error {
	ctx, cancel := context.WithTimeout(l.ctx, snapshotTimeout)
	defer cancel()
	conn, _, err := l.dial(ctx, p, true)
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	out := guard(conn, idleTimeout)
	if _, err := out.Write(appendFrame(nil, payload)); err != nil {
		return err
	}
	var ack [1]byte
	_, err = out.Read(ack[:])
	return err
}
