package monitor

import (
	"slices"

	"valkey/sentinel/ledger"
)

// Addresses are reused, and most fleets call their primary "mymaster". So neither an address nor a name shows that a
// server or a sentinel belongs to this fleet; only the replication history does.

// holdsAny reports whether the server has one of these histories, or has gone on from one.
func (i *instance) holdsAny(histories []string) bool {
	return slices.Contains(histories, i.replID) || i.secondEnd > 0 && slices.Contains(histories, i.replID2)
}

// fleetHistories are the primary's histories. Until the group has agreed on one, a live primary speaks for itself.
func (w *watched) fleetHistories() []string {
	known, p := w.histories(), w.primary
	if len(known) == 0 && p.replID != "" && !p.down() {
		return []string{p.replID}
	}
	return known
}

// inFleet reports whether a server of this fleet is known at an address.
func (w *watched) inFleet(a ledger.Addr) bool {
	r := w.replica(a)
	return w.m.same(a, w.primary.addr) || r != nil && !r.hidden
}

// stranger reports whether a server may be another fleet's: it has none of this one's histories, and follows none of
// its servers. At the primary's address it also has to be another process, and a replica.
func (w *watched) stranger(i *instance) bool {
	known := w.fleetHistories()
	if i.infoAt == 0 || len(known) == 0 || i.holdsAny(known) {
		return false
	}
	followsOutside := i.role == roleReplica && !w.inFleet(i.upstream())
	if i.kind == Primary {
		p := w.agreed()
		return followsOutside && p != nil && p.RunID != "" && p.RunID != i.runID
	}
	return followsOutside || i.role == rolePrimary
}

// identified reports whether the server has answered INFO on its present connection, if only with a refusal.
func (i *instance) identified() bool {
	return i.link.conns[Commands].informed || i.link.troubles[faultInfo] != ""
}

// carriesHellos reports whether this fleet's sentinels may meet on a server.
func (w *watched) carriesHellos(i *instance) bool {
	firstContact := i.kind == Primary && i.infoAt == 0
	return firstContact || i.identified() && !w.stranger(i)
}

// mayBeClaimed reports whether a stranger replicates with servers outside the fleet, whose sentinels have not had the
// time to show themselves on it. It gets no order meanwhile.
func (w *watched) mayBeClaimed(i *instance) bool {
	listening := max(i.link.conns[Commands].since, i.upSince)
	tied := i.role == roleReplica || slices.ContainsFunc(i.downstream, func(a ledger.Addr) bool { return !w.inFleet(a) })
	return w.stranger(i) && tied && w.m.now < listening+2*w.m.timings.PublishPeriod
}

// cede stops watching a stranger when a hello on it shows that other sentinels watch it, or its primary.
func (w *watched) cede(i *instance, h hello) {
	head := i.addr
	if i.role == roleReplica {
		head = i.upstream()
	}
	s := w.sentinel(h.id)
	ownFleet := h.name == w.name && (h.id == w.m.id || s != nil && (s.member() || s.view.shared))
	if i.kind != Replica || i.hidden || ownFleet || !w.m.same(h.primary, head) || !w.stranger(i) {
		return
	}
	text := i.label() + " belongs to another fleet, whose primary is " + oneLine(h.primary.String()) +
		", and is left alone; if it is meant to be a replica here, send it REPLICAOF"
	w.m.do(Note{Warning, text})
	w.remark(text)
	i.hidden = true
	w.m.do(Save{})
}

// admits reports whether a hello may introduce a sentinel. On a server of the fleet any may. One that was sent directly
// may be meant for an earlier owner of this address: it has to name a server of the fleet, unless the primary is lost.
func (w *watched) admits(h hello, via *link) bool {
	if via != nil {
		i := via.owners[0]
		return i != i.watched.probe && i.watched.carriesHellos(i)
	}
	_, member := slices.BinarySearch(w.m.standing.Members, h.id)
	lost := w.primary.down() || w.primary.role == roleReplica || w.primary.link.troubles[faultConnect] != ""
	return member || lost || w.inFleet(h.primary)
}
