package frontsim

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"valkey/protocol/mux"
	"valkey/server/sessions/receipts"
	"valkey/testenv/virtual"
)

// server is a server's process, with its event loops.
type server struct {
	virtual.Process
	w       *world
	shard   *shard
	machine *machine
	// number is its TCP port.
	number  uint16
	address string
	// isPrimary is what the server believes. One that is cut off goes on believing it.
	isPrimary bool

	links []*serverLink
	// sessions may have closed ones.
	sessions []*session
	room
	// busy lists the sessions with input to handle, and owed those whose output waits for the commit.
	busy, owed []*session
	// listeners lists the sessions that are blocked or subscribed, or have been.
	listeners []*session
	byKey     map[receipts.Key]*session
	migrated  map[mux.Home]*session
	message   receipts.Message

	hasTurn, hasCommit bool
}

const (
	// sweepEvery is the period of the server's timer.
	sweepEvery = 100 * time.Millisecond
	// turnTime is how long an event loop takes to wake up, in which further events gather.
	turnTime = 50 * time.Microsecond
)

func newServer(of *shard, m *machine) *server {
	s := &server{w: of.w, shard: of, machine: m, number: uint16(serverPortNumber - of.number)}
	s.address = netip.AddrPortFrom(m.ip, s.number).String()
	m.servers = append(m.servers, s)
	s.w.byAddress[s.address] = s
	s.start()
	return s
}

func (s *server) String() string { return fmt.Sprintf("the server of %v on %v", s.shard, s.machine) }

func (s *server) start() {
	if s.shard.isStopped || !s.machine.isUp {
		return
	}
	// A fresh Process would take the events of the last one for its own.
	*s = server{
		Process: s.Process, w: s.w, shard: s.shard, machine: s.machine, number: s.number, address: s.address,
		byKey: map[receipts.Key]*session{}, migrated: map[mux.Home]*session{},
	}
	s.World = s.w.World
	s.Begin()
	s.machine.listeners[s.number] = s.accept
	s.Every(sweepEvery, s.sweep)
	s.Every(s.w.shape.feedEvery, s.feed)
}

func (s *server) kill() {
	s.End()
	s.isPrimary = false
	delete(s.machine.listeners, s.number)
	for _, k := range s.links {
		if far := k.socket.peer.machine; s.machine.cuts[far] == 0 && !k.socket.isClosed {
			k.from.standing.severedAt = s.w.Now
		}
		k.socket.close()
	}
}

// hasLease reports whether the server runs requests.
func (s *server) hasLease() bool { return s.isPrimary && s.shard.primary == s && s.shard.hasReplica(s) }

// wake schedules a turn.
func (s *server) wake() {
	if !s.hasTurn {
		s.hasTurn = true
		s.After(turnTime, s.turn)
	}
}

func (s *server) turn() {
	s.hasTurn = false
	for _, k := range s.links {
		k.read()
	}
	batch := s.busy
	s.busy = nil
	for _, c := range batch {
		c.isBusy = false
		c.advance()
	}
	s.publishReceipts()
	if len(s.owed) > 0 && !s.hasCommit {
		s.hasCommit = true
		s.After(s.w.Between(0, s.w.shape.commitMax), s.commit)
	}
	s.flush()
}

func (s *server) publishReceipts() {
	if len(s.message.Bytes()) == 0 {
		return
	}
	if s.hasLease() {
		s.message.Commit(s.shard.offset)
		s.shard.table.ApplyOwn(&s.message, s.w.Now.Milliseconds())
	}
	s.message.Reset()
}

// commit is the replicas' acknowledgement, on which the replies leave.
func (s *server) commit() {
	s.hasCommit = false
	if s.hasLease() {
		s.releaseAll()
		s.flush()
	}
}

func (s *server) releaseAll() {
	for _, c := range s.owed {
		c.isOwed = false
		c.release()
	}
	s.owed = s.owed[:0]
}

func (s *server) flush() {
	for _, k := range s.links {
		k.flush()
	}
}

func (s *server) sweep() {
	s.noteIfFull()
	if len(s.sessions) > 2*s.seated {
		s.sessions = slices.DeleteFunc(s.sessions, func(c *session) bool { return c.isClosed })
	}
	s.links = slices.DeleteFunc(s.links, func(k *serverLink) bool { return k.socket.isClosed })
	for _, k := range s.links {
		k.sweep()
	}
	if s.absent > 0 || slices.ContainsFunc(s.links, func(k *serverLink) bool { return k.isCutOff }) {
		s.reviewAbsence()
	}
	if s.isPrimary && !s.hasLease() {
		for _, c := range s.sessions {
			c.waitForLease()
		}
	}
	s.flush()
}

// feed stands for the producers: it publishes a message, and pushes a job for each blocked worker.
func (s *server) feed() {
	s.listeners = slices.DeleteFunc(s.listeners, func(c *session) bool {
		c.isListed = !c.isClosed && (c.isSubscribed || c.blocked != nil)
		return !c.isListed
	})
	if len(s.listeners) == 0 || !s.hasLease() {
		return
	}
	s.findMemory()
	for _, c := range s.listeners {
		c.feed()
	}
	s.wake()
}

// handOver is the primary's part in a planned failover.
func (s *server) handOver() {
	s.releaseAll()
	for _, c := range s.sessions {
		c.handOver()
	}
	s.demote()
}

// demote makes the server a replica, which gives up the sessions that it still has.
func (s *server) demote() {
	s.isPrimary = false
	for _, c := range s.sessions {
		c.giveUp()
	}
	s.wake()
}
