package frontsim

import (
	"maps"
	"math"
	"slices"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// serverLink is a server's end of a connection from a front port. It does with package mux what package netloop does.
type serverLink struct {
	server *server
	socket *socket
	// from is the port that has dialed, which only the checkers and the test of its certificate may look at.
	from *servicePort
	// loop is the event loop that has the link, or -1 before the greeting.
	loop int

	frames     mux.Decoder
	outbox     mux.Outbox
	responder  mux.Responder
	streams    map[uint32]*session
	lastID     uint32
	emptySince time.Duration
	isReplaced bool
	isCutOff   bool

	// ports is the last whole list of a cluster's ports, or nil.
	ports       mux.ShardPorts
	portsReader mux.ShardPortsReader
}

// keepAlive is the default of tcp-keepalive.
const keepAlive = 300 * time.Second

func (s *server) accept(socket *socket) {
	k := &serverLink{
		server: s, socket: socket, from: socket.dialer, loop: -1, streams: map[uint32]*session{},
		emptySince: s.w.Now,
	}
	socket.wake, socket.tap = s.wake, s.w.newTap()
	socket.unsentMax = mux.UnsentMax
	s.links = append(s.links, k)
}

func (k *serverLink) read() {
	if k.socket.isClosed || !k.socket.isReadable() {
		return
	}
	piece, err := k.socket.read(math.MaxInt)
	switch {
	case err != nil:
		k.close()
		return
	case k.socket.isReadable():
		k.server.wake()
	}
	if k.loop < 0 {
		k.greet(piece)
		return
	}
	k.responder.Hear(&k.outbox, k.server.w.Now)
	for len(piece) > 0 && !k.socket.isClosed && !k.isReplaced {
		frame, rest, err := k.frames.Next(piece)
		if frame != nil {
			err = k.take(frame)
		}
		if err != nil {
			k.server.w.fail(once, "%v ends a link of %v: %v", k.server.machine, k.from, err)
			k.close()
		}
		piece = rest
	}
}

func (k *serverLink) take(f *mux.Frame) error {
	k.outbox.Track(f)
	if f.Kind == mux.KindOpen || f.Kind == mux.KindMigrate {
		return k.begin(f)
	}
	c := k.streams[f.Stream]
	switch {
	case f.Stream > k.lastID, f.Kind == mux.KindRefuse, f.Kind == mux.KindAbort, f.Kind == mux.KindPong:
		return mux.ErrFrame
	case f.Kind == mux.KindPing:
		k.responder.Answer(&k.outbox, f)
	case f.Kind == mux.KindChallenge:
		if k.responder.TakeAnswer(f) {
			k.eachStream((*session).releaseHeld)
		}
	case f.Kind == mux.KindDrop:
		if named := k.named(f.Name()); named != nil {
			named.close()
		}
	case f.Kind == mux.KindNote:
		k.server.forget(keep.RecoveryToken(f.Bytes))
	case f.Kind == mux.KindShardPort:
		return k.takeShardPort(f)
	case c == nil:
	case f.Kind == mux.KindData:
		return c.receive(f.Bytes)
	case f.Kind == mux.KindConfirm:
		c.log.Confirm(f.Value)
	case f.Kind == mux.KindCredit:
		return k.outbox.Credit(&c.flow, f.Value)
	case f.Kind == mux.KindResume:
		if !k.outbox.Resume(&c.flow, f) {
			k.outbox.Refuse(f.Stream)
			c.lose()
		}
		c.releaseHeld()
	case f.Kind == mux.KindEnd && !c.flow.HoldEnd():
		c.end()
	case f.Kind == mux.KindClose:
		c.lose()
	}
	return nil
}

func (k *serverLink) takeShardPort(f *mux.Frame) error {
	ports, err := k.portsReader.Take(f)
	if ports != nil {
		k.ports = ports
		k.server.w.judgePorts(k)
	}
	return err
}

// begin takes a frame that brings a stream to the link.
func (k *serverLink) begin(f *mux.Frame) error {
	if f.Stream <= k.lastID {
		return mux.ErrFrame
	}
	k.lastID = f.Stream
	switch {
	case f.Kind == mux.KindMigrate:
		k.adopt(f)
	case k.admits():
		k.open(f)
	default:
		k.outbox.Refuse(f.Stream)
	}
	return nil
}

func (k *serverLink) open(f *mux.Frame) {
	s := k.server
	c := &session{server: s, client: s.w.connections[f.Origin()]}
	c.flow = mux.NewStream(f.Stream, c)
	k.attach(c)
	s.sessions = append(s.sessions, c)
}

func (k *serverLink) attach(c *session) {
	k.streams[c.flow.ID()], c.link = c, k
	k.outbox.Trust()
}

func (k *serverLink) detach(c *session) {
	delete(k.streams, c.flow.ID())
	k.emptySince = k.server.w.Now
}

// named returns the link of the same event loop that has a name, or nil.
func (k *serverLink) named(name uint64) *serverLink {
	for _, other := range k.server.links {
		if other.loop == k.loop && other.responder.HasName(name) && !other.socket.isClosed {
			return other
		}
	}
	return nil
}

// adopt takes a migrating stream over from another link, or refuses.
func (k *serverLink) adopt(f *mux.Frame) {
	c := k.find(f.Home())
	if c == nil || c.hasEnded || c.flow.IsPast(f) || c.link == k {
		k.outbox.Refuse(f.Stream)
		return
	}
	c.link.recall()
	c.link.detach(c)
	k.outbox.Adopt(&c.flow, f)
	k.attach(c)
	c.home = f.Home()
	k.server.migrated[c.home] = c
	k.server.w.count(migrated)
}

func (k *serverLink) find(home mux.Home) *session {
	if c := k.server.migrated[home]; c != nil && c.link.loop == k.loop {
		return c
	}
	if old := k.named(home.Link); old != nil {
		if c := old.streams[home.ID]; c != nil && !c.hasMigrated() {
			return c
		}
	}
	return nil
}

func (k *serverLink) recall() {
	if k.isReplaced {
		return
	}
	k.isReplaced, k.isCutOff = true, true
	var accounts []*mux.Stream
	for _, c := range k.streams {
		accounts = append(accounts, &c.flow)
	}
	k.outbox.Recall(accounts)
}

func (k *serverLink) flush() {
	for !k.socket.isClosed && !k.isReplaced && k.socket.unsent() == 0 {
		batch := k.outbox.Next(math.MaxInt32)
		if len(batch) == 0 {
			return
		}
		k.socket.write(batch)
		k.outbox.Sent(len(batch))
	}
}

func (k *serverLink) sweep() {
	now := k.server.w.Now
	if !k.isReplaced {
		k.responder.Sweep(&k.outbox, now)
		unacknowledged, _ := k.socket.unacknowledged()
		k.isCutOff = k.responder.IsCutOff(unacknowledged)
		if k.responder.IsDead(&k.outbox, unacknowledged, keepAlive) {
			k.close()
			return
		}
	}
	if len(k.streams) == 0 && now-k.emptySince > mux.EmptyMax {
		k.close()
	}
}

// close ends the link. The requests that its streams have received still run.
func (k *serverLink) close() {
	k.socket.close()
	k.eachStream((*session).lose)
}

// eachStream has a fixed order, so that a seed repeats.
func (k *serverLink) eachStream(visit func(*session)) {
	for _, id := range slices.Sorted(maps.Keys(k.streams)) {
		visit(k.streams[id])
	}
}
