package observe

import (
	"strings"
	"time"

	"valkey/frontend/syncset"
	"valkey/sentinel/monitor/env"
)

// Strict is what a server says about in-sync sets. It is asked only while some server of its fleet is in strict mode.
type Strict struct {
	Report      syncset.Report // the last one; Run is "" if there is none
	ReportAsked time.Duration  // the order that it answers was sent
	PriorOffset int64          // of the report before
	StateSince  time.Duration  // Report.State has had its value since then

	sentAt   time.Duration
	sent     syncset.Number // of the last order; zero for a mere question
	awaiting bool
}

// Reported tells whether Report has come over the present connection. An older one may be of another process, even of
// another fleet's.
func (s *Server) Reported() bool { return s.ReportAsked >= s.UpSince() }

// Instruct sends an order of strict mode: a new one at once, and the same one again on the beats of a period.
func (s *Server) Instruct(o syncset.Order, period time.Duration) {
	f, number := s.Fleet, o.Set.Number
	if o.Verb == syncset.Claim {
		number = o.Claim
	}
	if !s.Up() || s.Full() {
		return
	}
	isNews := s.sentAt == 0 || !number.IsZero() && number != s.sent
	if !isNews && (s.awaiting || !f.Timer.Due(env.Beat(s.sentAt, period))) {
		return
	}
	asked := f.Now
	s.sentAt = asked
	s.sent = number
	s.awaiting = true
	s.request(func(r Reply) { s.reported(r, asked) }, o.Command())
}

// Detach has a member stop reading its primary's stream. then is called with any answer: a server of an earlier release
// refuses the order, which is no trouble.
func (s *Server) Detach(last syncset.Number, then func()) {
	s.request(func(Reply) { then() }, syncset.Order{Verb: syncset.Detach, Last: last}.Command())
}

// ForgetReports is for a fleet that has left strict mode.
func (s *Server) ForgetReports() {
	s.Strict = Strict{}
	s.note(Reporting, "")
}

// reported takes in the answer to an order.
func (s *Server) reported(r Reply, asked time.Duration) {
	s.awaiting = false
	report, err := syncset.ParseReport(r.Text)
	unaware := err != nil && s.MinSync == 0 && strings.HasPrefix(r.Text, "-ERR") && !Forbidden(r.Text)
	s.note(Reporting, "")
	switch {
	case unaware: // it is a stock server, or an older one
		s.Report, s.ReportAsked = syncset.Report{}, asked
	case err != nil:
		s.note(Reporting, r.Text)
	default:
		before := s.Report
		s.Report = report
		s.ReportAsked = asked
		s.PriorOffset = before.Offset
		changed := report.Run != before.Run || report.State != before.State
		if changed {
			s.StateSince = s.Fleet.Now
		}
		if changed || report.Last.Number != before.Last.Number {
			s.InfoSent = 0 // its role or its link has changed too
		}
	}
}
