package monitor

import (
	"fmt"
	"slices"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// An operator points a name at another primary on one sentinel after the other: by REMOVE and MONITOR, or in the files.
// A sentinel that was given another address than the agreed one dissents. It watches what it was told to, as a stock
// one does, and stays out of the ledger. When most members dissent with one address, they open the name again with it.

// dissents reports whether this sentinel keeps the address that it was given against the agreed one. It does not when
// a failover is the reason for the difference, when its address proves to be wrong, or when the same process answers at
// the agreed one. The same data at its own address is not enough: from here 127.0.0.1 may be another server, or none.
func (w *watched) dissents() bool {
	p, i := w.m.agreed[w.name], w.primary
	if w.incarnation != 0 || p == nil || w.m.same(i.addr, p.Addr) {
		return false
	}
	probed := w.probe != nil && w.probe.addr == p.Addr && i.runID != ""
	alias := probed && w.probe.runID == i.runID
	separate := len(p.Lineages) > 0 && w.unrelated(p) && !i.holdsAny(p.Lineages) && !alias
	ownFleet := i.infoAt != 0 && (len(w.replicas) > 0 || i.keys > 0)
	if separate && ownFleet || p.ConfigEpoch < w.configEpoch {
		return separate
	}
	// The others were given a replica of this sentinel's primary, and report it. Only this one can name the successor.
	needed := probed && len(p.Reports) > 0 && w.probe.role == roleReplica && w.replica(p.Addr) != nil
	return !w.outdated(p) && !alias && !needed && !i.down() && i.role != roleReplica
}

// outdated reports whether a failover explains why the agreed address is another one. A newer epoch alone does not: the
// log may be all that is left of a fleet that was rebuilt with new addresses and new files.
func (w *watched) outdated(p *ledger.Primary) bool {
	if p.ConfigEpoch <= w.configEpoch {
		return false
	}
	alive := w.probe != nil && w.probe.addr == p.Addr && slices.Contains(p.Lineages, w.probe.replID)
	i := w.primary
	asked := i.infoAt != 0 || i.link.troubles[faultConnect] != "" || w.m.now >= i.met+connectWait
	gone := len(p.Lineages) > 0 && !(alive && asked) && w.unrelated(p)
	return slices.Contains(p.Lineages, w.primary.replID) || w.m.now >= w.toldUntil && !gone
}

// probeAgreed asks who is at the agreed address, as long as this sentinel has not followed the group there.
func (w *watched) probeAgreed() {
	p := w.m.agreed[w.name]
	if w.probe != nil && (w.incarnation != 0 || p == nil || w.probe.addr != p.Addr) {
		w.dropProbe()
	}
	if w.probe == nil && w.dissents() {
		w.probe = w.newInstance(Replica, p.Addr, "")
		w.probe.hidden = true
	}
	if w.probe != nil {
		w.at(w.probe.ask(w.m.timings.InfoPeriod))
	}
}

func (w *watched) dropProbe() {
	if w.probe != nil {
		w.probe.drop()
		w.probe = nil
	}
}

// dissent leaves the agreed primary, and replaces it once most members were given this sentinel's address.
func (w *watched) dissent() {
	m, p := w.m, w.m.agreed[w.name]
	if m.now < w.toldUntil {
		w.at(w.toldUntil)
	}
	doubt := slices.Contains(p.Lineages, w.primary.replID) || p.ConfigEpoch > w.configEpoch
	i := w.probe
	if doubt && i != nil && i.infoAt == 0 && i.link.troubles[faultConnect] == "" && m.now < i.met+connectWait {
		w.at(i.met + connectWait) // its answer may end the dissent
		return
	}
	if w.nameless(p) {
		return // until its own address answers, or is found down
	}
	if p.Watches(m.id) {
		m.leave(w.name, nil)
		return
	}
	alike := 1
	for _, s := range w.sentinels {
		fresh := m.now-s.view.heard <= 2*m.timings.AskPeriod
		if s.member() && s.genuine() && fresh && !p.Watches(s.runID) && m.same(s.view.addr, w.primary.addr) {
			alike++
		}
	}
	if alike > len(m.standing.Members)/2 && p.Failover == nil {
		// Only a watcher can close a name. No server of the old primary is deposed, so none is told to follow the new one.
		watch := w.watchRecord()
		w.offer(watch, &ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, watch)
	}
}

// nameless reports whether this sentinel's address may be what the agreed host name last meant: the name does not
// resolve, and the address has not answered. Containers lose their names when they stop.
func (w *watched) nameless(p *ledger.Primary) bool {
	i := w.primary
	return w.incarnation == 0 && hosts.IsName(p.Addr.Host) && w.m.hosts[p.Addr.Host] == "" &&
		hosts.IsAddress(i.addr.Host) && i.addr.Port == p.Addr.Port && i.infoAt == 0 && p.ConfigEpoch == w.configEpoch
}

// dissentText is why a sentinel that dissents fails nothing over.
func (w *watched) dissentText() string {
	return oneLine(fmt.Sprintf("this sentinel was told that the primary is %s, and the group has agreed on %s; give "+
		"most sentinels one address, by SENTINEL REMOVE and MONITOR", w.m.shown(w.primary.addr),
		w.m.shown(w.m.agreed[w.name].Addr)))
}

// unrelated reports whether nothing ties the servers that this sentinel watches to the agreed primary, which it does
// not know as a replica. Then they are another fleet's, and would lose their data if they were told to follow it.
func (w *watched) unrelated(p *ledger.Primary) bool {
	_, copied := p.Copied(w.primary.addr)
	return w.incarnation != p.Incarnation && w.replica(p.Addr) == nil && !copied && !p.HasDeposed(w.primary.addr)
}

// leaveFleet forgets those servers, after the switch to the agreed primary.
func (w *watched) leaveFleet(p *ledger.Primary) {
	w.m.do(Note{Warning, fmt.Sprintf("the group has agreed that %s is at %s, so %s and its replicas are not watched; to "+
		"move the name, run SENTINEL REMOVE on all sentinels, then SENTINEL MONITOR", w.name, p.Addr, w.was)})
	for _, i := range w.replicas {
		i.drop()
	}
	w.replicas = nil
	w.recall(p)
}
