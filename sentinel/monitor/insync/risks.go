package insync

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/warning"
)

// A member is slow if its acknowledgements take slowDelay, and slowFactor times as long as the fastest other member's.
const (
	slowDelay  = 50 * time.Millisecond
	slowFactor = 4
)

// NoSpare warns if the fleet serves now, and would not after the loss of its primary: the successor needs
// min-sync-replicas replicas of its own.
func (v *Situation) NoSpare() (w warning.Warning) {
	if !v.serves() {
		return w
	}
	others, needed := 0, v.Primary.Report.Min+1
	for n := range v.Servers {
		if s := &v.Servers[n]; s != v.Primary && s.Answers && s.fit() && !s.Optional {
			others++
		}
	}
	if others >= needed {
		return w
	}
	return warning.SyncNoSpare.With(strconv.Itoa(needed), strconv.Itoa(others))
}

// Slow names the members that hold all writes back, as the primary has measured them.
func (v *Situation) Slow() (w warning.Warning) {
	if !v.serves() {
		return w
	}
	r, limit := &v.Primary.Report, slowDelay
	if len(r.Delays) > 1 {
		limit = max(limit, slowFactor*slices.Min(r.Delays))
	}
	var slow []string
	for n, delay := range r.Delays {
		if delay > limit {
			slow = append(slow, r.Last.Replicas()[n].Address)
		}
	}
	if len(slow) == 0 {
		return w
	}
	return warning.SyncSlow.With(warning.List(slow, ", ", strings.Clone), strconv.FormatInt(slowDelay.Milliseconds(), 10))
}

// serves reports whether the primary has lately said that it holds the lease of the last set.
func (v *Situation) serves() bool { return v.Leads() && v.Primary.Answers && v.Primary.Report.Leased }
