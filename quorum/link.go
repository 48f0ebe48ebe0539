package quorum

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"valkey/internal/backoff"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// A link is this member's outgoing stream to one peer, which this member dials and writes. The peer sends its own
// messages on a stream that it dials itself, and uses this one only while it has none.
type link struct {
	*outbox
	// peer is the link's target. Its address may change. Its ID is empty for a probe, which dials an address to learn who
	// is there.
	peer atomic.Pointer[Peer]
	up   atomic.Bool
	// place is the peer's address as the group has agreed it, or nil if the peer is not a member.
	place atomic.Pointer[string]
	// wake triggers an immediate redial when the peer shows signs of life.
	wake   chan struct{}
	cancel context.CancelFunc
}

// outbox queues the payloads of frames that are waiting to be written to a connection.
type outbox struct {
	queue chan []byte
	// bytes is the total size of the payloads in queue.
	bytes atomic.Int64
}

func newOutbox() *outbox { return &outbox{queue: make(chan []byte, queueMax)} }

// offer queues a payload, and returns false if the outbox is full or nil. It never waits.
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

// relink starts and stops links, so that there is exactly one to each peer that the node wants to reach.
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

// dialling creates a link to p, and starts the goroutine that keeps it connected.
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

// outboxOf returns the outbox that reaches a peer: that of the connection dialled to the peer if it is up, or else that
// of the connection that the peer dialled, or nil. This lets a sentinel behind a firewall or NAT take part, just as a
// stock sentinel can be elected from there.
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

// keep keeps a link connected, redialling with backoff, until ctx ends.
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
			pause = backoff.Next(pause, redialFirst, redialMax)
			if k.place.Load() != nil { // A member is redialled sooner, so that a replacement at its address is found quickly.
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

// dial opens a connection and exchanges greetings. It also returns the peer's greeting.
func (l *loop) dial(ctx context.Context, p Peer, snapshot bool) (net.Conn, greeting, error) {
	dctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := l.g.opts.Dial(dctx, p)
	if err != nil {
		return nil, greeting{}, err
	}
	_ = conn.SetDeadline(time.Now().Add(dialTimeout)) // If the connection is broken, the next call fails.
	hello := greeting{from: l.g.opts.ID, to: p.ID, snapshot: snapshot, version: WireVersion}
	var reply greeting
	if _, err = conn.Write(appendFrame(nil, hello.encode())); err == nil {
		reply, err = readGreeting(conn)
	}
	if err == nil && p.ID != "" && reply.from != p.ID {
		l.g.Saw([]Peer{{ID: reply.from, Addr: p.Addr}}) // The sentinel that answered may have replaced the wanted one.
		err = errors.New("another member answers there: " + reply.from)
	}
	if err != nil {
		conn.Close()
		return nil, greeting{}, err
	}
	return conn, reply, nil
}

// stream dials the link's peer once, and serves that connection until it ends.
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
	if p.ID == "" { // The probe has learned the peer's myid, so the peer can get a regular link.
		l.g.put(core.Saw{Peers: []Peer{{ID: id, Addr: p.Addr}}})
		return
	}
	ended := make(chan struct{})
	go func() { // The goroutine ends when conn is closed. Before stream returns, it closes conn and waits for ended.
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
	for { // Discard unsent messages, as if the network had lost them.
		select {
		case b := <-k.queue:
			k.bytes.Add(-int64(len(b)))
		default:
			return
		}
	}
}

// heeds reports whether to accept messages on a connection that this member dialled. place is the peer's agreed
// address, nil for a non-member. A forged hello can make this member dial any address under any myid, and a single
// message can dissolve a group. So without a shared secret, a member accepts only members at their agreed addresses.
// With a secret it accepts members anywhere, and other sentinels while it has no leader.
func heeds(st Status, place *string, addr string) bool {
	if st.Secret {
		return place != nil || !st.InContact
	}
	return !st.Formed || place != nil && *place == addr
}

// pump writes queued frames to conn in batches, until the connection or ctx ends.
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
		case <-idle.C: // b stays empty, which sends a keepalive.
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

// sendSnapshot sends a snapshot on a separate connection, or on the peer's own stream if the peer cannot be dialled. It
// reports the outcome to the node, because raft waits for it.
func (l *loop) sendSnapshot(id string, payload []byte) {
	k := l.links[id]
	if k != nil && !k.up.Load() && len(payload) <= wire.MessageMax && l.outboxOf(id).offer(payload) {
		// If the snapshot is lost, the follower rejects the next append.
		l.g.node.Step(l.g.now(), core.SnapshotSent{ID: id, OK: true})
		return
	}
	if k == nil || l.sending[id] || len(payload) > core.SnapshotMax {
		l.g.node.Step(l.g.now(), core.SnapshotSent{ID: id})
		return
	}
	l.sending[id] = true
	p := *k.peer.Load()
	l.spawn(func() { // The goroutine ends within snapshotTimeout.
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
