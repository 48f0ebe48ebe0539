package sentinel

import (
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/sentinel/monitor"
)

// waiter is a client whose command is answered later, after a file write or a decision of the group.
type waiter struct {
	// client is nil once the client has disconnected or has been answered.
	client *session.Client
	// verify, if set, runs after the group has applied the command's entry, and returns an error if the entry had no
	// effect.
	verify func() error
	// write, if set, writes the reply instead of OK.
	write func(*resp.Writer) error
}

// wait blocks the client until resume is called. Its later commands wait too.
func (c *call) wait() *waiter {
	w := &waiter{client: c.Client}
	c.Client.Block = &session.Block{Kind: session.BlockAnswer, StartedNs: c.StartNs}
	c.s.waiting[c.Client] = w
	return w
}

// resume answers a waiting client by calling write, and unblocks it. It does nothing if the client has gone.
func (s *Sentinel) resume(wt *waiter, write func(*resp.Writer) error) {
	cl := wt.client
	if cl == nil {
		return
	}
	wt.client, cl.Block = nil, nil
	delete(s.waiting, cl)
	mark := len(cl.W.Buf)
	if err := write(&cl.W); err != nil {
		s.front.WriteError(cl, err)
	}
	session.Suppress(cl, mark, false)
	cl.Link.Notify()
}

// stopWaiting forgets the wait of a client that has gone.
func (s *Sentinel) stopWaiting(cl *session.Client) {
	if w := s.waiting[cl]; w != nil {
		w.client = nil
		delete(s.waiting, cl)
	}
}

// ask passes an operator's request to the monitor; wish builds the event from the request number req. If the monitor
// answers at once, ok is true and a is the answer.
func (s *Sentinel) ask(wish func(req uint64) monitor.Event) (req uint64, a monitor.Answer, ok bool) {
	s.requests++
	req = s.requests
	s.step(wish(req))
	a, ok = s.answers[req]
	delete(s.answers, req)
	return req, a, ok
}

// request passes an operator's request to the monitor, like ask, and replies once the group has decided on it.
func (c *call) request(wish func(req uint64) monitor.Event) error {
	req, a, ok := c.s.ask(wish)
	if ok {
		return answer(c.Reply, a)
	}
	c.s.wishes[req] = c.wait()
	return nil
}

// answered delivers the monitor's answer to the waiting client, or stores it for the call of ask that is in progress.
func (s *Sentinel) answered(a monitor.Answer) {
	if w := s.wishes[a.Req]; w != nil {
		delete(s.wishes, a.Req)
		s.resume(w, func(reply *resp.Writer) error {
			if a.Err == nil && w.write != nil {
				return w.write(reply)
			}
			if a.Err == nil && w.verify != nil {
				if err := w.verify(); err != nil {
					return err
				}
			}
			return answer(reply, a)
		})
		return
	}
	s.answers[a.Req] = a
}

// answer writes OK, or returns the error reply for a.Err.
func answer(w *resp.Writer, a monitor.Answer) error {
	if a.Err != nil {
		return explained(refusal(a.Err), a.Why)
	}
	w.OK()
	return nil
}
