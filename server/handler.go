package server

import (
	"errors"
	"runtime/debug"
	"time"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// handler is what the event loops call: netloop.Handler over the engine.
type handler struct {
	s      *Server
	window [engine.PrepareWindow]engine.Prepared // used under the engine lock
}

// Open registers a new connection, or turns it away.
func (h *handler) Open(c *netloop.Conn) (reject []byte) {
	s := h.s
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.Begin(time.Now())
	cl, reject := s.conns.Connect(c)
	if cl != nil {
		s.certificates.LogIn(c, cl)
		s.conns.Limit(c, cl)
	}
	return reject
}

// Run executes a round: everything that one loop has read from all its connections.
func (h *handler) Run(r *netloop.Round) {
	h.execute(r)
	h.s.storage.Commit()
}

// execute is Run under the engine lock.
func (h *handler) execute(r *netloop.Round) {
	e := h.s.engine
	e.Lock()
	defer e.Unlock()
	defer h.s.reportCrash()
	debug.SetPanicOnFault(true) // of this goroutine: an invalid access is reported like any other panic
	start := time.Now()
	e.Begin(start)
	h.s.strict.Begin()
	for at := 0; at < len(r.Commands); {
		at = h.runWindow(r, at)
	}
	h.s.conns.FlushAll(r.Notified, r.Grown)
	next, more := h.s.after()
	h.s.conns.FlushAll(r.TakeNotified())
	if more || next > 0 && next < h.s.nextTickMs {
		h.s.nextTickMs = next
		h.s.loops.Wake()
	}
	r.Synced = e.Config.Appendonly && e.Config.Appendfsync == configs.FsyncAlways
	e.EndCycle(r.Loop.Index, time.Since(start), len(r.Commands))
}

// runWindow executes the commands from index at on, as many as one window holds, and returns the next index.
func (h *handler) runWindow(r *netloop.Round, at int) int {
	cmds := r.Commands
	e := h.s.engine
	end := min(at+engine.PrepareWindow, len(cmds))
	window := h.window[:end-at]
	for i := range window {
		cmd, p := &cmds[at+i], &window[i] // filled in place: a copy would wait for the stores that built it
		if p.Client, p.Argv, p.Size = cmd.Conn.State.(*session.Client), cmd.Args, cmd.Size; cmd.Err != nil {
			p.Argv = nil
		}
	}
	e.Prepare(window)
	for i := range window {
		cmd, p := &cmds[at+i], &window[i]
		if r.Take(at + i) {
			h.run(cmd, p)
		}
		if r.Last(at + i) {
			h.s.conns.Flush(cmd.Conn)
		}
	}
	return end
}

// run executes a command, unless another client's command of the same round has killed its client.
func (h *handler) run(cmd *netloop.Command, p *engine.Prepared) {
	cl := p.Client
	switch {
	case cl.CloseASAP:
	case h.s.shutdown.Done: // the data is on its disk as it is: no write may be acknowledged any more
		cl.CloseASAP = true
	case cmd.Err == nil:
		h.s.conns.Lend(cl)
		h.s.engine.Execute(p)
	case errors.Is(cmd.Err, netloop.ErrNoMemory):
		h.s.engine.RefuseUnread(cl)
	default:
		h.s.conns.ProtocolError(cmd)
	}
	h.s.conns.After(cmd.Conn, cl)
}

// Closed forgets a connection's client.
func (h *handler) Closed(c *netloop.Conn) {
	cl, ok := c.State.(*session.Client)
	if !ok {
		return
	}
	h.s.engine.Lock()
	defer h.s.engine.Unlock()
	h.s.engine.Disconnect(cl)
	h.s.conns.Discard(c, cl)
	c.State = nil
}

// Tick does the timed work of the first loop and says when it wants to be called next.
func (h *handler) Tick(time.Time) time.Time {
	next := h.tick()
	h.s.storage.Commit()
	return next
}

func (h *handler) tick() time.Time {
	e := h.s.engine
	e.Lock()
	defer e.Unlock()
	now := time.Now() // other loops have seen a later one than the caller's if they held the lock
	e.Begin(now)
	h.s.strict.Begin()
	if ms := e.NowMs(); ms >= h.s.nextCronMs {
		h.s.nextCronMs = e.Cron()
		h.s.pager.tend()
		h.s.heap.tend(now)
	}
	step, again := h.s.storage.Jobs.Step(e.NowMs())
	next, more := h.s.after()
	e.EndCycle(0, time.Since(now), 0)
	if more || again {
		return time.Time{} // at once: now lies behind the loop's look at the clock, and a wait for it takes a millisecond
	}
	h.s.nextTickMs = h.s.nextCronMs
	for _, ms := range []int64{next, step} {
		if ms > 0 {
			h.s.nextTickMs = min(h.s.nextTickMs, ms)
		}
	}
	return time.UnixMilli(h.s.nextTickMs)
}
