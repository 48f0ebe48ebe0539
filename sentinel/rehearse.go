package sentinel

import (
	"valkey/frontend/resp"
	"valkey/sentinel/link"
	"valkey/sentinel/monitor"
)

var rehearseSub = sub("rehearse", 3, "9.1.0",
	"Makes the connections that a failover would need, and returns the outcome.", rehearse, primaryName)

// rehearse answers REHEARSE once a new rehearsal (a dry run of a failover) has ended.
func rehearse(c *call) error {
	s, name := c.s, string(c.Argv[2])
	s.desks.rehearseMove(name)
	return c.afterRehearsal(monitor.RehearseNow{Name: name}, func(w *resp.Writer) error {
		findings, watched := s.monitor.Findings(name)
		if !watched {
			return errNoSuchPrimary
		}
		w.Array(len(findings))
		for _, r := range findings {
			writeRecord(w, r)
		}
		return nil
	})
}

// afterRehearsal asks the monitor for a failover rehearsal (a dry run), and calls write for the reply once the monitor
// answers. That may be at once, for example if a recent rehearsal is good enough.
func (c *call) afterRehearsal(wish monitor.RehearseNow, write func(*resp.Writer) error) error {
	c.s.lookAtGroup()
	req, _, answered := c.s.ask(func(req uint64) monitor.Event {
		wish.Req = req
		return wish
	})
	if answered {
		return write(c.Reply)
	}
	w := c.wait()
	w.write = write
	c.s.wishes[req] = w
	return nil
}

// visit opens a trial connection to a server, for a failover rehearsal (a dry run).
func (s *Sentinel) visit(a monitor.Rehearse) {
	s.links.SetDialer(s.dialer())
	s.links.Rehearse(link.Target{Link: a.ID, Host: a.Addr.Host, Port: a.Addr.Port}, a.Opening, a.Queued)
}

// visited tells the monitor the outcome of a trial connection made for a failover rehearsal.
func (s *Sentinel) visited(e link.Event) {
	outcome := monitor.Rehearsed{ID: e.Link, Failure: e.Text}
	for _, a := range e.Answers {
		outcome.Replies = append(outcome.Replies, monitor.RehearsalReply(a))
	}
	s.step(outcome)
}
