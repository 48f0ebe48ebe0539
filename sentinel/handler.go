package sentinel

import (
	"time"

	"valkey/frontend/command"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/session/clients"
	"valkey/internal/clock"
	"valkey/internal/identity"
	"valkey/sentinel/admission"
)

// handler runs a command. It is like session.Handler, but its call also gives access to the sentinel.
type handler = func(*call) error

// sentinelCommand is a command's declaration together with its handler.
type sentinelCommand = command.Command[handler]

// call is one command being executed. It is valid until the handler returns.
type call struct {
	session.Call
	s *Sentinel
}

// loopHandler implements netloop.Handler, the callbacks of the event loops.
type loopHandler struct{ s *Sentinel }

// Open registers a new connection, or turns it away.
func (h *loopHandler) Open(c *netloop.Conn) (reject []byte) {
	s := h.s
	s.enter()
	defer s.leave()
	state := c.State
	cl, reject := s.conns.Connect(c)
	if cl != nil {
		s.certificates.LogIn(c, cl)
		s.logins.opened(cl, state)
		s.conns.Limit(c, cl)
	}
	return reject
}

// Run executes everything that a loop has read from its connections.
func (h *loopHandler) Run(r *netloop.Round) {
	s := h.s
	start := clock.Read()
	s.front.Lock()
	defer s.front.Unlock()
	s.front.Begin(start)
	now := s.now() // This is later than start if Lock had to wait.
	s.admitter.Running(now)
	for i := range r.Commands {
		cmd := &r.Commands[i]
		if r.Take(i) {
			h.run(now, r, i, cmd)
		}
		if r.Last(i) {
			s.conns.Flush(cmd.Conn)
		}
	}
	s.admitter.step()
	s.conns.FlushAll(r.Notified, r.Grown, r.TakeNotified())
	s.front.EndCycle(r.Loop.Index, clock.Read().Sub(start), len(r.Commands))
}

// run executes one command, unless an earlier command of the same round has killed its client.
func (h *loopHandler) run(now time.Duration, r *netloop.Round, i int, cmd *netloop.Command) {
	s, cl := h.s, cmd.Conn.State.(*session.Client)
	switch {
	case cl.CloseASAP:
	case cmd.Err != nil:
		s.conns.ProtocolError(cmd)
	default:
		e, known := s.table.Lookup(cmd.Args)
		verdict := s.admitter.Admit(now, cl, s.admitter.kind(cl, e, cmd.Args))
		if verdict == admission.Hold {
			cl.Block = &session.Block{Kind: session.BlockPostponed, Droppable: s.admitter.Paused(now)}
			r.Postpone(i, cl.Awaits())
			return
		}
		s.conns.Lend(cmd.Conn, cl)
		s.execute(cl, e, known, verdict, cmd)
	}
	s.conns.After(cmd.Conn, cl)
}

// execute runs a command or refuses it. The checks come in the same order as in Valkey.
func (s *Sentinel) execute(
	cl *session.Client, e *command.Entry[handler], known bool, verdict admission.Verdict, cmd *netloop.Command,
) {
	c := &s.call
	*c = call{
		Call: session.Call{Front: &s.front, Client: cl, Argv: cmd.Args, Reply: &cl.W, Size: cmd.Size}, s: s,
	}
	if e != nil {
		c.Cmd = &e.Decl
	}
	s.front.Enter(&c.Call)
	mark := len(c.Reply.Buf)
	cl.BytesIn += uint64(cmd.Size)
	err := s.admit(c, known)
	switch {
	case identity.IsQuestion(c.Argv): // Any other QUIT is unknown, as in Valkey's sentinel.
		err = clients.Quit.Run(&c.Call)
	case err != nil:
	case s.turnsAway(cl, e, cmd.Args):
		cl.CloseAfter = true
	case verdict == admission.Refuse:
		err = errUnconfirmed
	default:
		s.front.Stats.Commands++
		cl.Commands++
		err = e.Run(c)
	}
	if err != nil && !cl.CloseASAP {
		s.front.Fail(&c.Call, err)
	}
	s.front.LastNs = s.front.Monotonic()
	s.front.Leave(&c.Call, mark)
}

// admit returns the error that keeps a command from running, or nil.
func (s *Sentinel) admit(c *call, known bool) error {
	if err := s.front.CheckCommand(&c.Call, known); err != nil {
		return err
	}
	if err := s.logins.admit(c); err != nil {
		return err
	}
	return session.CheckSubscribed(&c.Call)
}

// Closed releases the client of a closed connection.
func (h *loopHandler) Closed(c *netloop.Conn) {
	cl, ok := c.State.(*session.Client)
	if !ok {
		return
	}
	h.s.enter()
	defer h.s.leave()
	owner{h.s}.Disconnect(cl)
	c.State = nil
}

// Tick does nothing, because pulse runs the periodic work.
func (*loopHandler) Tick() clock.Instant { return clock.Never }
