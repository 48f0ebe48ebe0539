package monitor

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/warning"
)

// losses answers the question "would writes resume if this machine failed now?". CKQUORUM, SENTINEL PRIMARY and
// REHEARSE, and through them the web page, the metrics and the tasks, all take their answer from its method outage.
type losses struct {
	fleet     *observe.Fleet
	owner     *insync.Owner
	rehearsal *rehearsal.Rehearsal
	chooser   *candidate.Chooser
}

// outage returns why writes would not resume if the servers in lost were gone, assuming that the sentinels can decide.
// It returns the zero Warning if they would resume.
func (l losses) outage(lost rehearsal.Loss) (none warning.Warning) {
	f, r := l.fleet, l.rehearsal
	if !lost(f.Primary) {
		return r.Obstacle(f.Primary, lost)
	}
	// While Deferred is set, f.Primary is the server that was already replaced, so its loss changes nothing.
	if w := l.chooser.Obstacle(); w.Found() || f.Deferred {
		return w
	}
	choice := l.chooser.Choose(0, false).Without("lost", lost)
	if choice.Best == nil {
		return warning.NoCandidate.With("all are on the primary's machine")
	}
	passedOver := func(s *observe.Server) bool { return r.PassedOver(s).Found() }
	if !choice.All(passedOver) {
		choice = choice.Without("passed over", passedOver)
	}
	w := r.Obstacle(choice.Best.Server, lost)
	// A fleet that serves nothing even now is reported by other obstacles.
	servesNothing := w.Kind == warning.SyncNoSpare && !l.owner.Leased()
	if !w.Found() || servesNothing {
		return none
	}
	// A failover would prefer an equally ranked replica that can serve writes, unless another has more data by then.
	if slices.ContainsFunc(choice.Equals(), func(s *observe.Server) bool { return !r.Obstacle(s, lost).Found() }) {
		return none
	}
	return w
}

// ofPrimary is the outage that the death of the primary's process would bring.
func (l losses) ofPrimary() warning.Warning { return l.outage(rehearsal.PrimaryLoss) }

// lacksServers reports whether the outage w is due only to too few servers, and not to a fault of those that run. As
// with stock Sentinel, CKQUORUM then stays OK: every fleet of three is in that state between a failover and the repair.
func lacksServers(w warning.Warning) bool {
	kinds := [...]*warning.Kind{warning.NoReplica, warning.NoCandidate, warning.FewReplicas, warning.SyncNoSpare}
	return slices.Contains(kinds[:], w.Kind)
}

// ofMachine is the outage that the loss of a server's machine would bring, with the servers and sentinels on it.
func (l losses) ofMachine(s *observe.Server) warning.Warning {
	if !l.hasMachines() {
		return l.outage(func(other *observe.Server) bool { return other == s })
	}
	lost := func(other *observe.Server) bool { return l.isOn(other.Addr.Host, s) }
	if w := l.outage(lost); w.Found() {
		return w
	}
	return l.lacksSentinels(s, lost(l.fleet.Primary))
}

// ofAnyMachine returns a warning if losing any single machine would stop writes. It prefers a warning about a lack of
// servers to one about a lack of sentinels, since the latter does not prevent a planned restart.
func (l losses) ofAnyMachine() (sentinels warning.Warning) {
	f := l.fleet
	if f.Failover() != nil || !present(f.Primary) || l.rehearsal.Obstacle(f.Primary, rehearsal.NoLoss).Found() {
		return sentinels
	}
	for s := range f.Servers {
		if !present(s) {
			continue
		}
		w := l.ofMachine(s)
		if !w.Found() {
			continue
		}
		w = w.About("without the machine of " + f.Shown(s.Addr).String() + ",")
		if w.Kind != warning.MachineRisk {
			return w
		}
		sentinels = cmp.Or(sentinels, w)
	}
	return sentinels
}

// hasMachines reports whether addresses tell machines apart. They do not on loopback, or if all servers are behind one
// address, and each server then counts as a machine of its own.
func (l losses) hasMachines() bool {
	f := l.fleet
	host := cmp.Or(f.Hosts[f.Primary.Addr.Host], f.Primary.Addr.Host)
	isLoopback := strings.HasPrefix(host, "127.") || host == "::1"
	elsewhere := func(s *observe.Server) bool { return !s.Hidden && !l.isOn(s.Addr.Host, f.Primary) }
	return !isLoopback && slices.ContainsFunc(f.Replicas, elsewhere)
}

// isOn reports whether host is the host of s.
func (l losses) isOn(host string, s *observe.Server) bool {
	return l.fleet.Same(ledger.Addr{Host: host, Port: s.Addr.Port}, s.Addr)
}

// lacksSentinels warns if the sentinels left after the loss of the machine of s would be too few to replace the primary
// or, in strict mode, to drop a member from the in-sync set. hasPrimary says whether the primary is on that machine.
func (l losses) lacksSentinels(s *observe.Server, hasPrimary bool) (none warning.Warning) {
	f := l.fleet
	needed := (len(f.Peers)+1)/2 + 1
	if hasPrimary {
		needed = max(needed, f.Config.Quorum)
	}
	running, left := 1, 0
	if !l.isOn(s.OwnHost(), s) {
		left++
	}
	for _, p := range f.Peers {
		if p.Down() {
			continue
		}
		running++
		if !l.isOn(p.Addr.Host, s) {
			left++
		}
	}
	matters := hasPrimary || l.owner.Promised()
	// If too few sentinels run even now, another obstacle reports that.
	if !matters || left >= needed || running < needed {
		return none
	}
	return warning.MachineRisk.With(strconv.Itoa(left), strconv.Itoa(needed))
}
