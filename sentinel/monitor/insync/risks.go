package insync

import (
	"cmp"
	"slices"
	"strconv"

	"valkey/frontend/syncset"
	"valkey/sentinel/warning"
)

// NoSpare warns if the fleet serves now, and would not after the loss of its primary: the successor needs
// min-sync-replicas replicas of its own.
func (v *Situation) NoSpare() (w warning.Warning) {
	if !v.serves() {
		return w
	}
	others, needed := v.spares(), v.Primary.Report.Min+1
	if len(others) > 0 {
		modest := slices.MinFunc(others, func(a, b *Server) int { return cmp.Compare(a.Report.Min, b.Report.Min) })
		needed = max(needed, modest.Report.Min+1)
	}
	if len(others) >= needed {
		return w
	}
	return warning.SyncNoSpare.With(strconv.Itoa(needed), strconv.Itoa(len(others)))
}

// spares are the servers that could be in a set without the primary.
func (v *Situation) spares() []*Server {
	return slices.DeleteFunc(v.answering(), func(s *Server) bool {
		return s == v.Primary || !s.fit() || s.Optional || v.Primary.lacks(s)
	})
}

// Slow names the members that hold all writes back, and the servers that stay outside the set because they would.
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

// serves reports whether the primary has lately said that it holds the lease of the last set.
func (v *Situation) serves() bool { return v.Leads() && v.Primary.Answers && v.Primary.Report.Leased }
