package frontports

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

const (
	// departedFor is how long a cluster's front port is remembered after its last report. One that has only lost the
	// sentinels is listed by the servers well before then. It is less than a task's patience, so one that has ended only
	// delays a task.
	departedFor = 15 * time.Second
	// departedMax limits the memory for them.
	departedMax = 1000
)

// depart remembers e, which may be nil, if it is the report of a cluster's front port that takes new clients.
func (r *Registry) depart(e *entry) {
	if e == nil || e.report.Cluster == nil || e.report.IsFormer || len(r.departed) >= departedMax {
		return
	}
	if r.departed == nil {
		r.departed = map[netip.AddrPort]*entry{}
	}
	r.departed[netip.AddrPortFrom(e.from, e.report.Port)] = e
}

func (r *Registry) forgetDeparted(now time.Duration) {
	maps.DeleteFunc(r.departed, func(_ netip.AddrPort, e *entry) bool { return now-e.heardAt > departedFor })
}

// HasDeparted reports whether Departed may return anything.
func (r *Registry) HasDeparted() bool { return len(r.departed) > 0 }

// Departed returns a cluster's front ports that have just stopped reporting, and are not among those of All. They may
// still be running, and be about to be found stranded.
func (r *Registry) Departed(stranded []netip.AddrPort) (all []Port) {
	for a, e := range r.departed {
		if !r.hears(a) && !slices.Contains(stranded, a) {
			all = append(all, Port{Report: e.report, Address: a, hasDeparted: true})
		}
	}
	return inOrder(all)
}
