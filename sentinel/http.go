package sentinel

import (
	"valkey/frontend/session/report"
	"valkey/frontend/web"
	"valkey/sentinel/frontports"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/sentinel/page"
)

// listenHTTP opens http-port, if it is set. Serving starts later, in begin.
func (s *Sentinel) listenHTTP() (err error) {
	if s.config.HttpPort == 0 {
		return nil
	}
	s.http, err = web.Listen(web.Options{
		Config: s.config, Log: s.logs, Certificates: &s.certificates, LongestTurn: s.loops.LongestTurn,
		Locked: func(read func()) {
			s.enter()
			defer s.leave()
			read()
		},
	})
	if err == nil {
		s.feed = page.Mount(s.http, views{s})
	}
	return err
}

// views implements page.Source, through which the HTTP pages read the sentinel's state.
type views struct{ s *Sentinel }

func (v views) Monitor() *monitor.Monitor                       { return v.s.monitor }
func (v views) Quorum(name string) (string, error)              { return v.s.quorumReply(name) }
func (v views) Decisions(name string) ([]ledger.Decision, bool) { return v.s.decisions(name) }
func (v views) Sentence(d *ledger.Decision) string              { return v.s.sentence(d) }

func (v views) FrontPorts(name string) ([]frontports.Port, bool) { return v.s.desks.ports(name) }

func (v views) Info() []byte {
	return report.Write(v.s.sections(report.Summary(&v.s.front), true), nil)
}

func (v views) Group() page.Group {
	s, st := v.s, v.s.group.Status()
	g := page.Group{
		Self: s.config.Sentinel.MyID, Address: s.address(), Role: roleIn(st), Term: st.Term, Text: s.sayGroup(st),
		InContact: s.standing.InContact && st.InContact,
	}
	g.Tilted, _, _ = s.monitor.Tilt()
	for _, m := range s.members {
		g.Members = append(g.Members, page.Member{
			ID: m.ID, Address: m.Addr, Voter: m.Voter, Leader: m.Leading, SilentMs: m.Silent.Milliseconds(),
		})
	}
	return g
}
