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
	"valkey/sentinel/monitor/rollcall"
	"valkey/sentinel/warning"
)

// losses answers the question "would writes resume if this machine failed now?". CKQUORUM, SENTINEL PRIMARY and
// REHEARSE, and through them the web page, the metrics and the tasks, all take their answer from its method outage.
type losses struct {
	fleet     *observe.Fleet
	owner     *insync.Owner
	rehearsal *rehearsal.Rehearsal
	chooser   *candidate.Chooser
	roll      *rollcall.Roll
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
	choice := l.chooser.Foresee().Without("lost", lost)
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
	kinds := [...]*warning.Kind{
		warning.NoReplica, warning.NoCandidate, warning.FewReplicas, warning.SyncNoSpare, warning.MovingIn,
	}
	return slices.Contains(kinds[:], w.Kind)
}

// ofMachine is the outage that the loss of a server's machine would bring, with the servers and sentinels on it.
func (l losses) ofMachine(s *observe.Server) warning.Warning {
	hasMachines := l.hasMachines()
	lost := func(other *observe.Server) bool { return other == s || hasMachines && l.isOn(other.Addr.Host, s) }
	decision := rollcall.Failover
	if !lost(l.fleet.Primary) {
		decision = rollcall.NewSet
	}
	if w := l.outage(lost); w.Found() || decision == rollcall.NewSet && !l.owner.Situation.Promised() {
		return w
	}
	return l.lacksSentinels(func(id string) bool { return hasMachines && l.isOn(l.hostOf(id, s), s) }, decision)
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

// hostOf returns the host of the sentinel with the given id, as the server s would know it; "" if it is unknown.
func (l losses) hostOf(id string, s *observe.Server) string {
	switch known := l.fleet.Sentinels[id]; {
	case id == l.fleet.ID:
		return s.OwnHost()
	case known != nil:
		return known.Address().Host
	}
	return ""
}

// lacksSentinels warns if the sentinels could make the decision d now, but not without those on one machine.
func (l losses) lacksSentinels(isOnMachine func(id string) bool, d rollcall.Decision) (none warning.Warning) {
	without := func(lost func(id string) bool) warning.Warning {
		short := l.roll.Without(lost, d)
		// If they are too few even now, an obstacle says so.
		if !short.Found() || l.roll.Without(func(string) bool { return false }, d).Found() {
			return none
		}
		return warning.MachineRisk.With(strconv.Itoa(short.Left), strconv.Itoa(short.Needed))
	}
	f := l.fleet
	isPlaced := isOnMachine(f.ID) || slices.ContainsFunc(f.Peers, func(p *observe.Peer) bool { return isOnMachine(p.ID) })
	if w := without(isOnMachine); w.Found() || isPlaced || len(l.roll.Faults()) == 0 {
		return w
	}
	// A fault may have used up the spare sentinel, and the addresses of containers do not show who shares a machine.
	for _, member := range f.Standing.Members {
		if w := without(func(id string) bool { return id == member }); w.Found() {
			return w.About("if " + l.roll.Name(member) + " is lost with it,")
		}
	}
	return none
}
