package server

import (
	"errors"
	"runtime/debug"

	"valkey/configs"
	"valkey/frontend/mux"
	"valkey/frontend/netloop"
	"valkey/frontend/netloop/flow"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/sessions"
)

// handler is what the event loops call: netloop.Handler over the engine.
type handler struct{ s *Server }

// Open registers a new connection, or turns it away.
func (h *handler) Open(c *netloop.Conn) (reject []byte) {
	s := h.s
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.Begin(clock.Read())
	cl, reject := s.conns.Connect(c)
	if cl != nil {
		s.certificates.LogIn(c, cl)
		s.engine.Observers.Announce(observe.Announcement{Kind: observe.ClientOpened, Client: cl})
		s.conns.Limit(c, cl)
	}
	return reject
}

// Run executes a round: everything that one loop has read from all its connections.
func (h *handler) Run(r *netloop.Round) {
	debug.SetPanicOnFault(true) // of this goroutine: an invalid access is reported like any other panic
	l, ok := r.Loop.State.(*lane)
	if !ok {
		l = &lane{conns: h.s.conns.ForLoop()}
		r.Loop.State = l
	}
	reads := l.resolve(h.s.engine, r)
	// Without reads, the shared lock only moves the prefetching out of the exclusive one, which is not worth a wait.
	shared := l.parallel && len(r.Commands) > 0 && l.reader.Enter(reads, clock.Read)
	afterDue := shared && h.share(r, l)
	if !shared || afterDue || len(l.rest)+len(r.Notified)+len(r.Grown) > 0 {
		l.lockExclusive(h.s.engine)
		h.execute(r, l, shared)
	}
	clear(l.requests) // which would keep clients and their arguments alive
	l.rest = l.rest[:0]
	h.s.storage.Commit()
}

// share is the part of a round under the shared lock, which it releases. It returns what Reader.Leave does.
func (h *handler) share(r *netloop.Round, l *lane) (afterDue bool) {
	defer h.s.reportCrash()
	l.read(r, !h.s.shutdown.Done && h.s.strict.Steady())
	return l.reader.Leave(r.Loop.Index, len(r.Commands)-len(l.rest))
}

// execute is the part of a round under the exclusive lock, which it releases: what share has left, or else all of it.
func (h *handler) execute(r *netloop.Round, l *lane, shared bool) {
	e := h.s.engine
	defer e.Unlock()
	defer h.s.reportCrash()
	start := clock.Read()
	e.Begin(start)
	h.s.before()
	l.conns.AccountTo(&e.Front)
	e.Front.RelieveShortage()
	commands := len(l.rest)
	for _, i := range l.rest {
		h.runAt(r, l, i)
	}
	if !shared {
		commands = len(l.requests)
		h.runAll(r, l)
	}
	l.conns.FlushAll(r.Notified, r.Grown)
	l.setParallel(e, h.s.Loops() > 1)
	if l.parallel { // above maxmemory the next reads could not run in parallel
		e.Evictor.Start()
	}
	next, more := h.s.after()
	l.conns.FlushAll(r.TakeNotified())
	h.s.tickBy(next, more)
	r.Synced = e.Config.Appendonly && e.Config.Appendfsync == configs.FsyncAlways
	e.Front.EndCycle(r.Loop.Index, clock.Read().Sub(start), commands)
}

// runAll executes a whole round, prefetching for one window of commands at a time.
func (h *handler) runAll(r *netloop.Round, l *lane) {
	e, requests := h.s.engine, l.requests
	for from := 0; from < len(requests); from += engine.PrepareWindow {
		window := requests[from:min(from+engine.PrepareWindow, len(requests))]
		e.Prefetch(window)
		countPrefetch(e.Stats, r, window)
		for i := range window {
			h.runAt(r, l, from+i)
		}
	}
}

// runAt executes command i of a round if its connection is ready, and sends the replies after the connection's last.
func (h *handler) runAt(r *netloop.Round, l *lane, i int) {
	cmd := &r.Commands[i]
	if l.requests[i].Client.HasLeft() {
		cmd.Conn.Hold(flow.ForClient)
	} else if h.s.engine.Front.ShortOfMemory() && r.Ready(i) {
		cmd.Conn.Hold(flow.ForServer) // until the Flush below
	}
	if r.Take(i) {
		h.run(&l.conns, cmd, &l.requests[i])
	}
	if r.Last(i) {
		l.conns.Flush(cmd.Conn)
	}
}

// run executes a command, unless another client's command of the same round has killed its client.
func (h *handler) run(conns *shell.Conns, cmd *netloop.Command, p *engine.Prepared) {
	cl := p.Client
	switch {
	case cl.CloseASAP:
	case h.s.shutdown.Done: // the data is on its disk as it is: no write may be acknowledged any more
		cl.CloseASAP = !sessions.GiveUp(cl)
	case sessions.Concerns(cl) && h.s.sessions.Take(conns, cmd, cl):
	case cmd.Err == nil:
		conns.Lend(cmd.Conn, cl)
		h.s.engine.Execute(p)
	case errors.Is(cmd.Err, netloop.ErrNoMemory):
		h.s.engine.RefuseUnread(cl)
	default:
		conns.ProtocolError(cmd)
	}
	conns.After(cmd.Conn, cl)
}

// Closed forgets a connection's client.
func (h *handler) Closed(c *netloop.Conn) {
	cl, ok := c.State.(*session.Client)
	if !ok {
		return
	}
	h.s.engine.Lock()
	defer h.s.engine.Unlock()
	h.s.engine.Observers.Announce(observe.Announcement{Kind: observe.ClientClosed, Client: cl})
	h.s.engine.Disconnect(cl)
	h.s.conns.Discard(c, cl)
	c.State = nil
}

// Note takes a ticket that a front port has released.
func (h *handler) Note(ticket [mux.NoteBytes]byte) {
	h.s.engine.Lock()
	defer h.s.engine.Unlock()
	h.s.sessions.Coverage.Release(ticket)
}

// Tick does the timed work of the first loop and says when it wants to be called next.
func (h *handler) Tick() clock.Instant {
	next := h.tick()
	h.s.storage.Commit()
	return next
}

func (h *handler) tick() clock.Instant {
	e := h.s.engine
	e.Lock()
	defer e.Unlock()
	now := clock.Read() // under the lock, so that no other loop has seen a later time
	e.Begin(now)
	h.s.before()
	if ms := e.Now(); ms >= h.s.nextCronMs {
		h.s.nextCronMs = e.Cron()
		h.s.pager.tend()
		h.s.heap.tend(ms)
	}
	step, again := h.s.storage.Jobs.Step(e.Now())
	next, more := h.s.after()
	e.Front.EndCycle(0, clock.Read().Sub(now), 0)
	if more || again {
		return 0 // at once: now lies behind the loop's look at the clock, and a wait for it takes a millisecond
	}
	h.s.nextTickMs = h.s.nextCronMs
	for _, ms := range []clock.Instant{next, step} {
		if ms > 0 {
			h.s.nextTickMs = min(h.s.nextTickMs, ms)
		}
	}
	return h.s.nextTickMs
}
