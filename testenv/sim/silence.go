package sim

import (
	"slices"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/outlook"
	"valkey/server/repl"
	strict "valkey/server/strict/core"
)

// Faults that silence only a part of a server: its engine, its disk, or one of its connections.

// occupation says why a frozen server's engine stands still, if its other goroutines run.
type occupation struct {
	busy bool
	// diskSince is when a write to its disk began to hang, or 0 if it runs a command.
	diskSince time.Duration
	// until is when the engine goes on.
	until time.Duration
}

// occupy has s run one command for the duration away.
func (f *Fleet) occupy(s *server, away time.Duration) {
	f.freeze(s, away)
	f.Logf("%s is only busy", s.addr())
	s.occupation.busy, s.occupation.until = true, f.Now+away
}

// hangDisk has s wait for its disk for the duration away.
func (f *Fleet) hangDisk(s *server, away time.Duration) {
	f.occupy(s, away)
	s.occupation.diskSince = f.Now
}

// illness is what one process says of its health for a time. It goes on serving, which is the harder case for safety.
type illness struct {
	kind         outlook.Illness
	run          string
	since, until time.Duration
}

// sicken has s name an illness for the duration away.
func (f *Fleet) sicken(s *server, kind outlook.Illness, away time.Duration) {
	f.Logf("%s %s", s.addr(), kind.Reason())
	s.illness = illness{kind, s.run(), f.Now, f.Now + away}
}

func (s *server) isBusy() bool { return s.up && s.frozen && s.occupation.busy }

// showsLife reports whether the process takes liveness connections. Without a recovery time no sentinel cares.
func (s *server) showsLife() bool {
	return s.check.f.Shape.RecoverWithin != 0 && s.aware && (s.strict == nil || !s.strict.older)
}

// alive is the answer on a liveness connection.
func (s *server) alive() string {
	o := s.occupation
	life := outlook.Life{Busy: s.check.f.Shape.Pair && o.busy && s.w.Now < o.until+outlook.BusySpan}
	if s.isBusy() && o.diskSince != 0 {
		life.Blocked = s.w.Now - o.diskSince
	} else if ill := s.illness; s.minSync > 0 && ill.run == s.run() && s.w.Now < ill.until {
		life.Illness, life.IllFor = ill.kind, s.w.Now-ill.since
	}
	return life.String()
}

// isUnread reports whether the far end reads nothing from c now.
func (c *conn) isUnread() bool {
	s, _ := c.to.(*server)
	return c.dropped || c.to.stopped() && (!c.detached || !s.isBusy())
}

// serve has the far end execute commands.
func (c *conn) serve(commands [][]string) reply {
	if c.detached {
		return reply{text: c.to.(*server).alive()}
	}
	r := c.to.serve(c.from, commands)
	c.detached = slices.Equal(commands[0], outlook.LivenessCommand()) && r.text[0] != '-'
	return r
}

// flow is the fate of a replica's connection to its primary.
type flow struct {
	// of identifies the connection that a firewall has forgotten. A new one is not affected.
	of *repl.Reader
	// upOnly means that only the acknowledgements are dropped.
	upOnly bool
}

// dropStream makes a firewall forget the connection over which s replicates.
func (f *Fleet) dropStream(s *server, upOnly bool) {
	if s.up && s.linkUp && s.minSync > 0 && !s.strict.older && !s.strict.source.older {
		f.Logf("the stream of %s is dropped", s.addr())
		s.flow = flow{s.reader, upOnly}
	}
}

func (s *server) isStreamDropped() bool { return s.linkUp && s.minSync > 0 && s.flow.of == s.reader }

// onlyBeats runs one tick of a replica whose link stays up while no data moves, and reports whether s is one.
func (s *server) onlyBeats() bool {
	if !s.up || !s.linkUp || s.orphaned() {
		return false
	}
	p := s.n.endpoints[s.primary].(*server)
	stalled := s.isBusy() || p.isBusy() || s.isStreamDropped() && !s.flow.upOnly
	bothRun := s.frozen == s.isBusy() && p.frozen == p.isBusy()
	if !stalled || !bothRun || !s.n.both(s.addr(), p.addr()) {
		return false
	}
	if s.minSync > 0 {
		s.answerBeat(p.strict, p.clock())
	}
	return true
}

// watchStream ends the replica's link if a beat from the process to shows that it is dead.
func (s *server) watchStream(to *strictProcess) {
	p, offset := s.strict, s.last.place().Offset
	in := strict.Intake{Applied: offset, Acked: p.acked, Arrived: offset, Waits: !s.frozen && s.w.Now >= s.arrives}
	limit := timers.Link(p.rules.Silence(s.clock()))
	if !to.older && !p.older && p.stream.IsDead(to.rules.Debt(s.run()), in, limit) {
		s.w.Logf("%s finds its stream dead", s.addr())
		p.stream = strict.StreamWatch{}
		s.hangUp()
	}
}
