package server

import (
	"errors"
	"runtime/debug"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/frontend/netloop/flow"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/protocol/mux"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/sessions"
)

// handler implements netloop.Handler: it passes what the event loops read to the engine.
type handler struct{ s *Server }

// Open registers a new connection, or turns it away.
func (h *handler) Open(c *netloop.Conn) (reject []byte) {
	s := h.s
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.Begin(clock.Read())
	cl, reject := s.sessions.Connect(&s.conns, c)
	if cl != nil {
		s.certificates.LogIn(c, cl)
		s.engine.Observers.Announce(observe.Announcement{Kind: observe.ClientOpened, Client: cl})
		s.conns.Limit(c, cl)
	}
	return reject
}

// Run executes a round: everything that one loop has read from all its connections.
func (h *handler) Run(r *netloop.Round) {
	debug.SetPanicOnFault(true) // An invalid memory access on this goroutine becomes a panic, for reportCrash.
	l, ok := r.Loop.State.(*lane)
	if !ok {
		l = &lane{conns: h.s.conns.ForLoop(), commit: h.s.storage.Appender.CommitUnguarded}
		r.Loop.State = l
	}
	reads := l.resolve(h.s.engine, r)
	// Take the shared lock only if there are reads to run. Otherwise it would merely move prefetching out of the exclusive
	// lock, which is not worth the wait.
	shared := l.parallel && len(r.Commands) > 0 && l.reader.Enter(reads, clock.Read)
	afterDue := shared && h.share(r, l)
	if !shared || afterDue || len(l.rest)+len(r.Notified)+len(r.Grown) > 0 {
		l.lockExclusive(h.s.engine)
		h.execute(r, l, shared)
	}
	clear(l.requests) // Stale entries would keep clients and their arguments alive.
	l.rest = l.rest[:0]
	if r.BeforeReplies == nil {
		h.s.storage.Appender.CommitUnguarded()
	}
}

// share runs the part of an event-loop round that needs only the shared lock, and releases that lock. afterDue reports
// that clients hold too much memory, so that the round must take the exclusive lock to run Engine.After.
func (h *handler) share(r *netloop.Round, l *lane) (afterDue bool) {
	defer h.s.reportCrash()
	l.read(r, !h.s.shutdown.Done && h.s.strict.Steady())
	return l.reader.Leave(r.Loop.Index, len(r.Commands)-len(l.rest))
}

// execute runs the part of an event-loop round that needs the exclusive lock, and releases that lock. If shared is set,
// handler.share has already run some commands under the shared lock, and execute runs only the rest.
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
	if l.parallel { // Evict now, since reads cannot run in parallel while memory is above maxmemory.
		e.Evictor.Start()
	}
	next, more := h.s.after()
	l.conns.FlushAll(r.TakeNotified())
	h.s.tickBy(next, more)
	r.Synced = e.Config.Appendonly && e.Config.Appendfsync == configs.FsyncAlways
	if r.Synced && h.s.strict.SendsAhead() {
		r.BeforeReplies = l.commit
	}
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

// runAt executes command i of a round if its connection is ready. After a connection's last command it flushes the
// replies.
func (h *handler) runAt(r *netloop.Round, l *lane, i int) {
	cmd := &r.Commands[i]
	if l.requests[i].Client.HasLeft() {
		cmd.Conn.Hold(flow.ForClient)
	} else if h.s.engine.Front.ShortOfMemory() && r.Ready(i) {
		cmd.Conn.Hold(flow.ForServer) // Suspend its requests until the Flush below.
	}
	if r.Take(i) {
		h.run(&l.conns, cmd, &l.requests[i])
	}
	if r.Last(i) {
		l.conns.Flush(cmd.Conn)
	}
}

// run executes a command, unless an earlier command of the same event-loop round has killed the client that sent it.
func (h *handler) run(conns *shell.Conns, cmd *netloop.Command, p *engine.Prepared) {
	cl := p.Client
	switch {
	case cl.CloseASAP:
	case h.s.shutdown.Done:
		// The final save is done, so no more writes may be acknowledged. A replica stays connected until its loop ends,
		// since closing it now would discard the end of the replication stream.
		cl.CloseASAP = cl.Replica == nil && !sessions.GiveUp(cl)
	case sessions.Concerns(cl) && h.s.sessions.Take(conns, cmd, cl):
	case cmd.Err == nil:
		conns.Lend(cmd.Conn, cl)
		h.s.engine.Execute(p)
		h.s.recheckLease()
	case errors.Is(cmd.Err, netloop.ErrNoMemory):
		h.s.engine.RefuseUnread(cl)
	default:
		conns.ProtocolError(cmd)
	}
	conns.After(cmd.Conn, cl)
}

// Closed releases the client of a connection that has ended.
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

// Note handles a front port's notice that it will not need to recover a session. token is the secret that identifies
// the session.
func (h *handler) Note(token [mux.NoteBytes]byte) {
	h.s.engine.Lock()
	defer h.s.engine.Unlock()
	h.s.sessions.Protector.Release(token)
}

// Tick does the first loop's periodic work, and returns when it should be called next.
func (h *handler) Tick() clock.Instant {
	next := h.tick()
	h.s.storage.Appender.CommitUnguarded()
	return next
}

func (h *handler) tick() clock.Instant {
	e := h.s.engine
	e.Lock()
	defer e.Unlock()
	now := clock.Read() // Read under the lock, so that no other loop has seen a later time.
	e.Begin(now)
	h.s.before()
	if ms := e.Now(); ms >= h.s.nextCronMs {
		h.s.nextCronMs = e.Cron()
		h.s.pager.tend()
		h.s.health.tend(ms)
		h.s.heap.tend(ms)
	}
	step, again := h.s.storage.Scheduler.Jobs.Step(e.Now())
	next, more := h.s.after()
	e.Front.EndCycle(0, clock.Read().Sub(now), 0)
	if more || again {
		// Tick again at once. Returning now would cost a millisecond's wait, as it is later than the loop's own clock
		// reading.
		return 0
	}
	h.s.nextTickMs = h.s.nextCronMs
	for _, ms := range []clock.Instant{next, step} {
		if ms > 0 {
			h.s.nextTickMs = min(h.s.nextTickMs, ms)
		}
	}
	return h.s.nextTickMs
}
