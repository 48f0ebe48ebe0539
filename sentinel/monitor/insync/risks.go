package insync

import (
	"slices"
	"strconv"

	"valkey/protocol/syncset"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// MembersNeeded returns how many in-sync replicas leader would need to serve as the primary; 0 outside strict mode.
func (o *Owner) MembersNeeded(leader *observe.Server) int {
	v := &o.Situation
	s := o.of(leader)
	if s == nil || v.Primary == nil || !v.Promised() {
		return 0
	}
	return v.replicasNeeded(s, max(s.Report.Min, v.Primary.Report.Min))
}

// Admits reports whether an in-sync set would take server once that is in sync, whichever server is the primary. It
// would take the current primary too, which could follow a successor.
func (o *Owner) Admits(server *observe.Server) bool {
	s := o.of(server)
	return s != nil && (s == o.Situation.Primary && s.fit() || slices.Contains(o.Situation.spares(), s))
}

// IsSound reports whether server is an in-sync replica that has no reason to leave the in-sync set.
func (o *Owner) IsSound(server *observe.Server) bool {
	s := o.of(server)
	return s != nil && slices.Contains(o.Situation.sound(), s.Report.Run)
}

// spares returns the servers other than the primary that could be in an in-sync set: they answer, are eligible, and
// would accept the primary's data.
func (v *Situation) spares() []*Server {
	return slices.DeleteFunc(v.answering(), func(s *Server) bool {
		return s == v.Primary || !s.fit() || s.Optional || v.Primary.lacks(s)
	})
}

// Slow warns about the in-sync replicas whose late acknowledgements delay every write, and about the servers that are
// kept out of the in-sync set for being that slow.
func (v *Situation) Slow() (w warning.Warning) {
	if !v.serves() {
		return w
	}
	r, limit := &v.Primary.Report, syncset.SlowDelay
	if len(r.Delays) > 1 {
		limit = syncset.SlowAbove(slices.Min(r.Delays))
	}
	var slow []string
	for n, delay := range r.Delays {
		if delay > limit {
			slow = append(slow, r.Last.Replicas()[n].Address)
		}
	}
	for _, s := range v.spares() {
		if v.isSlow(s.Report.Run) {
			slow = append(slow, s.Addr.String())
		}
	}
	if len(slow) == 0 {
		return w
	}
	return warning.SyncSlow.With(listed(slow), strconv.FormatInt(syncset.SlowDelay.Milliseconds(), 10))
}

// serves reports whether the primary has recently reported that it leads the last in-sync set and holds its lease (the
// right to serve data).
func (v *Situation) serves() bool { return v.Leads() && v.Primary.Answers && v.Primary.Report.Leased }
