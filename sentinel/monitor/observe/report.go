package observe

import (
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/monitor/env"
)

// ReportPeriod is the longest time between two questions to a server in strict mode.
const ReportPeriod = syncset.Lease / 4

// Strict holds a server's strict-mode reports: its replies to "SLAVEOF SYNC" about in-sync sets. A server is asked only
// while some server of its fleet is in strict mode.
type Strict struct {
	// Report is the server's last strict-mode report. Report.Run is "" if there is none.
	Report syncset.Report
	// ReportAsked is when the sentinel sent the strict-mode order that Report answers.
	ReportAsked time.Duration
	// PriorOffset is the replication offset that the server reported about a ReportPeriod before Report.
	PriorOffset int64
	// periodOffset is the offset in the first report of the current ReportPeriod.
	periodOffset int64
	// StateSince is when Report.State or Report.Run last changed.
	StateSince time.Duration
	// WithholdsReport is set if the last order got no report, for a cause that does not pass by itself as loading does.
	WithholdsReport bool

	reports waits
	sentAt  time.Duration
	// sent is the number of the in-sync set, or of the claim (the right to issue such sets), in the last order sent to the
	// server; zero if the order had neither.
	sent     syncset.Number
	awaiting bool
}

// Reported reports whether Report has come over the current connection. An older report may be from another process,
// even from another fleet's.
func (s *Server) Reported() bool { return s.ReportAsked >= s.UpSince() }

// Instruct sends the strict-mode order o, which the server answers with a report. A new in-sync set, or a new claim to
// the right to issue such sets, is sent at once; anything else is sent once per period, after the previous reply.
func (s *Server) Instruct(o syncset.Order, period time.Duration) {
	f, number := s.Fleet, o.Set.Number
	if o.Verb == syncset.Claim || o.Verb == syncset.Choose {
		number = o.Claim
	}
	if !s.Up() || s.Full() || s.displaced {
		s.reports.begin(f.Now)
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
	s.reports.begin(f.Now)
	s.request(func(r Reply) { s.reported(r, asked) }, o.Command())
}

// Detach tells an in-sync replica to stop reading its primary's stream; last is the number of the last in-sync set. The
// callback then runs on any reply: a server of an earlier release refuses the order, which does no harm.
func (s *Server) Detach(last syncset.Number, then func()) {
	s.request(func(Reply) { then() }, syncset.Order{Verb: syncset.Detach, Last: last}.Command())
}

// RefreshReport makes the next order due at once, and an INFO before it, since both show min-sync-replicas.
func (s *Server) RefreshReport() { s.sentAt, s.InfoSent = 0, 0 }

// ForgetReports clears the server's strict-mode state, once its fleet has left strict mode.
func (s *Server) ForgetReports() {
	s.Strict = Strict{}
	s.note(Reporting, "")
}

// reported handles the reply r to a strict-mode order that was sent at asked.
func (s *Server) reported(r Reply, asked time.Duration) {
	s.awaiting = false
	s.reports.end(s.Fleet.Now, s.isMerelyBusy())
	report, err := syncset.ParseReport(r.Text)
	unaware := err != nil && s.MinSync == 0 && strings.HasPrefix(r.Text, "-ERR") && !Forbidden(r.Text)
	s.note(Reporting, "")
	isPassing := strings.HasPrefix(r.Text, "-LOADING") || strings.HasPrefix(r.Text, "-BUSY")
	s.WithholdsReport = err != nil && !unaware && !isPassing
	switch {
	case unaware: // A stock server, or an older release, does not know strict mode.
		s.Report, s.ReportAsked = syncset.Report{}, asked
	case err != nil:
		s.note(Reporting, r.Text)
	case s.mayBeOfOtherShard():
		s.InfoSent = 0
	default:
		before := s.Report
		s.Report = report
		if asked >= env.Beat(s.ReportAsked, ReportPeriod) {
			s.PriorOffset, s.periodOffset = s.periodOffset, report.Offset
		}
		s.ReportAsked = asked
		changed := report.Run != before.Run || report.State != before.State
		if changed {
			s.StateSince = s.Fleet.Now
		}
		if changed || report.Last.Number != before.Last.Number {
			// The server's role or its replication link has changed too, so INFO is requested at once.
			s.InfoSent = 0
		}
	}
}
