package netloop

import (
	"slices"

	"valkey/internal/invariant"
)

// touch records one connection's input in the current batch of requests, so that carryOver can keep what was not
// executed.
type touch struct {
	conn *Conn
	data []byte // the input given to the parser, from the first unexecuted byte
	// parsed is the length in bytes of the commands that were added to the current batch.
	parsed int
	seen   int  // like parsed, but including trailing empty requests
	own    bool // data is the connection's query buffer, not the shared one
	again  bool // there is more to parse without reading
}

// run executes the collected round. It then writes the Sources' data and the replies, in that order, and closes the
// connections that are finished.
func (l *Loop) run() {
	l.notified = l.inbox.takeNotified(l.notified[:0])
	l.growing, l.grown = l.grown, l.growing[:0]
	l.growing = slices.DeleteFunc(l.growing, func(c *Conn) bool {
		c.lists.remove(inGrown)
		return c.flow.Closed()
	})
	if len(l.commands) > 0 || len(l.notified) > 0 || len(l.growing) > 0 {
		l.round = Round{Loop: l, Commands: l.commands, Notified: l.notified, Grown: l.growing}
		l.server.handler.Run(&l.round)
		l.roundMax = commandsMax
		if l.round.Synced {
			l.roundMax = commandsSyncedMax
		}
	}
	for i := range l.touched {
		l.carryOver(&l.touched[i])
	}
	l.flushPulled() // before any reply, so that acknowledged writes are already on their way to the replicas
	l.flushTaps()
	if wait := l.round.BeforeReplies; wait != nil {
		wait()
	}
	l.dropKilled()
	l.flushAll()
	l.followChanged()
	l.reset()
}

// carryOver saves a connection's unexecuted input after a round: an incomplete request, and any commands that the
// handler did not take.
func (l *Loop) carryOver(t *touch) {
	c := t.conn
	c.flow.EndRound(t.again)
	l.queueChanged(c)
	consumed := t.seen
	if c.taken != t.parsed {
		invariant.Check(c.taken >= 0 && c.taken < t.parsed, "netloop: %d of %d bytes executed", c.taken, t.parsed)
		consumed = c.taken
		c.parser.Reset() // The parser is past the commands that must be parsed again.
	}
	c.passed += uint64(consumed)
	switch rest := t.data[consumed:]; {
	case t.own:
		l.consume(c, consumed)
	case len(rest) > 0:
		l.keep(c, rest)
	}
}

// reset clears the round's state. Slice elements are zeroed where they could keep large or dead objects alive.
func (l *Loop) reset() {
	clear(l.touched)
	l.touched = l.touched[:0]
	clear(l.commands)
	l.commands = l.commands[:0]
	if len(l.argv) > argvKept {
		l.argvUsedAt = l.sweeps
	}
	clear(l.argv)
	l.argv = l.argv[:0]
	clear(l.notified)
	clear(l.late)
	clear(l.growing)
	if invariant.Enabled { // Poison the buffer, to expose a handler that has kept an argument.
		for i := range l.shared[:l.sharedUsed] {
			l.shared[i] = 0xdb
		}
	}
	l.sharedUsed = 0
	l.round = Round{}
}

// queueBacklog schedules c's query buffer to be parsed in the next round, without waiting for its socket.
func (l *Loop) queueBacklog(c *Conn) {
	if c.lists.add(inBacklog) {
		l.backlog = append(l.backlog, c)
	}
}

// parseBacklog parses the buffered requests of those connections in l.backlog that are free to run requests now.
func (l *Loop) parseBacklog() {
	l.backlog, l.parsing = l.parsing[:0], l.backlog
	for i, c := range l.parsing {
		l.parsing[i] = nil
		c.lists.remove(inBacklog)
		if !c.plan().Parse {
			continue
		}
		c.flow.Dequeue()
		if c.skipping {
			l.discard(c)
			l.queueChanged(c)
		} else {
			l.parse(c, c.in[c.start:], true)
		}
	}
}
