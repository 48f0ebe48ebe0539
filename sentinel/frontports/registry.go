// Package frontports is what one sentinel knows of the front ports of one primary. It is neither stored nor agreed,
// and no decision depends on it. The package is pure.
//
// Start reading at Registry.Review.
package frontports

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"valkey/protocol/checkin"
)

const (
	// silenceMax is how long a front port may stay silent before it counts as ended.
	silenceMax = (checkin.CrowdFactor + 1) * checkin.HoldMin
	// warnAfter is how long a trouble has to last. The sentinel notices a dead process later than a front port may.
	warnAfter = 5 * time.Second
	// withdrawnFor is how long Retry keeps the destinations off the roster. A front port reads each roster at once.
	withdrawnFor = 400 * time.Millisecond
	// retriedWithin is how long a front port takes, from Retry, to find again that it does not reach a server.
	retriedWithin = 5500 * time.Millisecond
)

// Scene is the fleet against which reports are judged. Servers and Sentinels have only what answers the sentinel
// itself, since anything else is no fault of a front port.
type Scene struct {
	Primary            string
	Servers, Sentinels []string
	// Bypassing has the servers that, as the primary, send a cluster's clients past their front port.
	Bypassing []string
	// NeedsCluster is set if the primary is one of several shards, which a front port has served with --cluster. Without
	// such a front port, the applications may have a plain one for each shard on purpose.
	NeedsCluster bool
	// IsFirstPortVacant is set if the shard that had the first port of the primary's cluster has been removed.
	IsFirstPortVacant bool
	// Task is the next task of a move, and Destinations are those of Servers that it could make the primary.
	Task         string
	Destinations []string
}

// Registry has the last report from each connection. The zero value is ready. Times are monotonic and above zero.
type Registry struct {
	entries map[uint64]*entry
	// departed has the last reports of connections that have ended or fallen silent.
	departed map[netip.AddrPort]*entry
	scene    Scene
	// troubled has the connections whose trouble had lasted at the last Review.
	troubled []uint64
	// retriedAt is the time of the last Retry, or 0.
	retriedAt time.Duration
}

type entry struct {
	from    netip.Addr
	report  checkin.Report
	heardAt time.Duration
	// troubledAt is when its trouble began, or 0 if it has none.
	troubledAt time.Duration
	hasLasted  bool
}

// Note records a report.
func (r *Registry) Note(connection uint64, from netip.Addr, report checkin.Report, now time.Duration) {
	if r.entries == nil {
		r.entries = map[uint64]*entry{}
	}
	e := r.entries[connection]
	if e == nil {
		e = &entry{from: from}
		r.entries[connection] = e
	}
	if r.retriedAt != 0 && now < r.retriedAt+retriedWithin {
		for _, a := range common(r.scene.Destinations, e.report.LostServers) {
			if _, isReached := report.Reached[a]; !isReached && !slices.Contains(report.LostServers, a) {
				report.LostServers = append(slices.Clip(report.LostServers), a)
			}
		}
	}
	e.report, e.heardAt = report, now
}

// Retry has the front ports try the destinations of a move now, and not at their next routine probe. A front port of
// any release probes a server as soon as it is listed, so the roster leaves those out for a moment. The front ports
// then forget what they had found, which is kept here until they can know it again.
func (r *Registry) Retry(now time.Duration) { r.retriedAt = now }

// IsWithdrawing reports whether the roster has to leave the destinations out.
func (r *Registry) IsWithdrawing(now time.Duration) bool {
	return r.retriedAt != 0 && now < r.retriedAt+withdrawnFor
}

// Forget drops the report of a connection.
func (r *Registry) Forget(connection uint64) {
	r.depart(r.entries[connection])
	delete(r.entries, connection)
}

// Review drops the silent front ports, and judges the others. It is due with each round of check-ins.
func (r *Registry) Review(scene Scene, now time.Duration) {
	r.scene, r.troubled = scene, nil
	r.forgetDeparted(now)
	for connection, e := range r.entries {
		switch p := r.port(e); {
		case now-e.heardAt > silenceMax:
			r.Forget(connection)
		case p.judge(&scene) == nil:
			e.troubledAt, e.hasLasted = 0, false
		case e.troubledAt == 0:
			e.troubledAt = now
		case now-e.troubledAt >= warnAfter:
			e.hasLasted = true
			r.troubled = append(r.troubled, connection)
		}
	}
}

func (r *Registry) port(e *entry) Port {
	p := Port{Report: e.report, Address: netip.AddrPortFrom(e.from, e.report.Port), Sentinels: len(r.scene.Sentinels)}
	p.LostSentinels = common(r.scene.Sentinels, p.LostSentinels)
	p.LostServers = common(r.scene.Servers, p.LostServers)
	p.task = r.scene.Task
	if p.Cluster != nil && p.Cluster.Version > 0 { // Until the fleet is a shard, its servers redirect no client.
		p.bypassing = r.scene.Bypassing
	}
	p.lacksCluster = r.scene.NeedsCluster && p.Cluster == nil && p.KeepsSessions
	p.ReachedAt = e.reachedAt(r.scene.Destinations)
	if e.hasLasted {
		p.Trouble = p.judge(&r.scene)
	}
	return p
}

// reachedAt returns when the oldest of the last probes of servers began, or 0 unless all were answered.
func (e *entry) reachedAt(servers []string) time.Duration {
	var oldest time.Duration
	for _, a := range servers {
		ms, isReached := e.report.Reached[a]
		if !isReached {
			return 0
		}
		at := max(e.heardAt-time.Duration(ms)*time.Millisecond, 1)
		oldest = min(cmp.Or(oldest, at), at)
	}
	return oldest
}

func common(known, reported []string) (both []string) {
	for _, a := range known {
		if slices.Contains(reported, a) {
			both = append(both, a)
		}
	}
	return both
}

// All returns the front ports by address. stranded are those that the servers list.
func (r *Registry) All(stranded []netip.AddrPort) []Port {
	all := r.unheard(stranded)
	for _, e := range r.entries {
		all = append(all, r.port(e))
	}
	return inOrder(all)
}

// Troubled returns the part of All that has a Trouble.
func (r *Registry) Troubled(stranded []netip.AddrPort) []Port {
	all := r.unheard(stranded)
	for _, connection := range r.troubled {
		if e := r.entries[connection]; e != nil {
			all = append(all, r.port(e))
		}
	}
	return inOrder(slices.DeleteFunc(all, func(p Port) bool { return p.Trouble == nil }))
}

// unheard leaves out the stranded front ports that have come back since the servers were asked.
func (r *Registry) unheard(stranded []netip.AddrPort) (all []Port) {
	for _, a := range stranded {
		if !r.hears(a) {
			all = append(all, strandedAt(a))
		}
	}
	return all
}

func (r *Registry) hears(a netip.AddrPort) bool {
	for _, e := range r.entries {
		if e.from == a.Addr() && e.report.Port == a.Port() {
			return true
		}
	}
	return false
}

// inOrder sorts the ports, and lists a process with two connections once.
func inOrder(all []Port) []Port {
	compare := func(a, b Port) int { return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.ID, b.ID)) }
	slices.SortFunc(all, compare)
	return slices.CompactFunc(all, func(a, b Port) bool { return compare(a, b) == 0 })
}
