package monitor

import (
	"slices"
	"time"

	"valkey/sentinel/ledger"
)

// The group remembers which servers copy the primary, and which ones it has deposed. After a power cut, a RESET or the
// loss of a sentinel's file this is all that is known of them.

// upgrade says that all members read newer records, when this sentinel leads and each has shown it.
func (m *Monitor) upgrade() {
	if m.standing.Leader != m.id || !m.standing.InContact || m.upgrading {
		return
	}
	level := m.level
	for _, id := range m.standing.Members {
		if id == m.id {
			continue
		}
		l := m.peers[id]
		if l == nil {
			return
		}
		level = min(level, l.level)
	}
	if level <= m.agreedLevel {
		return
	}
	m.upgrading = true
	m.propose(func(error) { m.upgrading = false }, &ledger.Upgrade{Level: level})
}

// names tells whether a replica names the agreed primary as its own.
func (w *watched) names(i *instance) bool {
	return i.role == roleReplica && w.m.same(i.upstream(), w.address())
}

// isAlias reports whether an instance is the agreed primary under another address. It must not follow itself.
func (w *watched) isAlias(i *instance) bool {
	p := w.agreed()
	return i.runID != "" && (i.runID == w.current().runID || p != nil && i.runID == p.RunID)
}

// copies tells whether an instance was a copy of the primary when it was last heard.
func (w *watched) copies(i *instance) bool {
	return i.infoAt != 0 && i.runID != "" && i.linkUp && w.names(i) && w.lineageOf(i) >= 0
}

// strayed tells whether it has turned to something else since it was a copy. One that is down or waits for the primary
// has not.
func (w *watched) strayed(i *instance) bool {
	return i.infoAt != 0 && (!w.names(i) || i.linkUp && w.lineageOf(i) < 0)
}

// foreign tells whether an instance shows that it belongs to somebody else: it has data of another history, or names a
// primary that is not among the watched servers.
func (w *watched) foreign(i *instance) bool {
	up := i.upstream()
	ours := w.m.same(up, w.primary.addr) || w.replica(up) != nil
	return i.infoAt != 0 && w.lineageOf(i) < 0 && (i.role == rolePrimary || i.linkUp || !ours)
}

// disown has the group strike out of the copies those that have turned out to be foreign, before they are told to
// follow the primary: afterwards they name it, as copies do that have lost the name of their history.
func (w *watched) disown(p *ledger.Primary, list []*instance) bool {
	next := &ledger.Synced{Ref: p.Ref, Addr: p.Addr, RunID: p.RunID, Durable: p.Durable}
	next.Replicas = slices.DeleteFunc(slices.Clone(p.Synced), func(c ledger.Copy) bool {
		return slices.ContainsFunc(list, func(i *instance) bool { return w.m.same(i.addr, c.Addr) && w.foreign(i) })
	})
	if len(next.Replicas) == len(p.Synced) {
		return false
	}
	if !w.pending {
		w.offer(next)
	}
	return true
}

// synced is what the group is to remember of the primary's copies, nil when it does already or nothing can be told.
func (w *watched) synced(p *ledger.Primary) *ledger.Synced {
	i := w.primary
	if w.m.agreedLevel < 2 || i.role != rolePrimary || i.down() || i.infoAt == 0 || i.runID == "" ||
		p.Down != nil || p.Failover != nil || w.withheld(p) {
		return nil
	}
	next := &ledger.Synced{Ref: p.Ref, Addr: p.Addr, RunID: i.runID, Durable: i.durable}
	add := func(a ledger.Addr, runID string) {
		if len(next.Replicas) < ledger.SyncedMax && !w.m.same(a, p.Addr) {
			next.Replicas = append(next.Replicas, ledger.Copy{Addr: a, RunID: runID})
		}
	}
	for _, r := range w.replicas {
		if w.copies(r) {
			add(r.addr, r.runID)
		}
	}
	for _, c := range p.Synced {
		if r := w.replica(c.Addr); r == nil || !w.copies(r) && !w.strayed(r) {
			add(c.Addr, c.RunID)
		}
	}
	slices.SortFunc(next.Replicas, func(a, b ledger.Copy) int { return a.Addr.Compare(b.Addr) })
	next.Replicas = slices.CompactFunc(next.Replicas, func(a, b ledger.Copy) bool { return a.Addr == b.Addr })
	if next.RunID == p.RunID && next.Durable == p.Durable && slices.Equal(next.Replicas, p.Synced) {
		return nil
	}
	return next
}

// remember proposes what the group is to remember of the copies: at once where it remembers none, else when it has been
// so for a moment, so that replicas that start together are one entry. The leader does, where it watches this primary:
// two that see different things would contradict each other for ever.
func (w *watched) remember(p *ledger.Primary) bool {
	next, leader := w.synced(p), w.m.standing.Leader
	switch {
	case next == nil, leader != w.m.id && p.Watches(leader):
		w.syncedSince = 0
		return false
	case w.syncedSince == 0:
		w.syncedSince = w.m.now
	}
	when := w.syncedSince + syncedSettle
	if p.RunID == "" && !slices.ContainsFunc(w.replicas, func(r *instance) bool { return r.infoAt == 0 }) {
		when = w.syncedSince
	}
	if w.m.now < when {
		w.at(when)
		return false
	}
	if !w.turn(p, &when) {
		return false
	}
	w.offer(next)
	return true
}

// recall looks after the servers that the group remembers and this sentinel does not know, as its file is lost or an
// operator had it forget them. They stay hidden until they are heard; the copies only until the primary says itself who
// copies it. Deposed servers, known or not, are dialled without delay.
func (w *watched) recall(p *ledger.Primary) {
	add := func(a ledger.Addr) {
		known := w.m.same(a, w.primary.addr) || w.m.same(a, p.Addr) || w.replica(a) != nil
		if !known && len(w.replicas) < replicasMax {
			w.addReplica(a).hidden = true
		}
	}
	for _, d := range p.Deposed {
		add(d.Addr)
		w.rescheduleDial(d.Addr)
	}
	if w.primary.infoAt == 0 {
		for _, c := range p.Synced {
			add(c.Addr)
		}
	}
}

// rescheduleDial wakes the link to a deposed server, which is dialled more often from now on: see link.quick.
func (w *watched) rescheduleDial(a ledger.Addr) {
	if i := w.replica(a); i != nil {
		i.link.touch()
	} else if w.m.same(a, w.primary.addr) {
		w.primary.link.touch()
	}
}

// dismiss lets hidden copies go that the primary does not name.
func (w *watched) dismiss() {
	p := w.agreed()
	w.replicas = slices.DeleteFunc(w.replicas, func(i *instance) bool {
		awaitsEntry := p != nil && p.HasDeposed(i.addr) || w.remembered(i) && w.stranger(i)
		gone := i.hidden && !awaitsEntry && !w.names(i)
		if gone {
			i.drop()
		}
		return gone
	})
}

// reveal makes a hidden instance a replica like others.
func (i *instance) reveal() {
	if i.hidden {
		i.hidden = false
		i.m.event(Notice, "+slave", i, "")
		i.m.do(Save{})
	}
}

// known are the replicas that are shown.
func (w *watched) known() []*instance {
	gone := w.superseded()
	return slices.DeleteFunc(slices.Clone(w.replicas), func(i *instance) bool {
		return i.hidden || slices.Contains(gone, i)
	})
}

// vouched tells whether the group vouches for a replica that names no history of the primary's: it remembers it as a
// copy, and it names the primary. Either it is the same process still, so that what it has, if anything, came from the
// primary under a name that nobody has heard; or it has restarted with data, and has been linked to none since. A
// server that came to the address later has been seen to name another primary first.
func (w *watched) vouched(i *instance) bool {
	p := w.agreed()
	if p == nil || !w.names(i) || i.loading {
		return false
	}
	runID, ok := p.Copied(i.addr)
	return ok && (runID == i.runID || i.keys > 0 && i.unlinked && i.secondEnd <= 0)
}

// blank tells whether a replica has restarted without any data.
func (w *watched) blank(i *instance) bool {
	return w.names(i) && i.unlinked && i.keys == 0 && !i.loading
}

// byHand tells whether an instance was made a primary when the agreed one was dead, by somebody who wanted it to take
// over.
func (w *watched) byHand(i *instance) bool {
	p := w.agreed()
	if w.primary.infoAt != 0 && i.roleSince < w.primary.link.lastGood {
		return false // it turned against a primary that was there
	}
	return i.role == rolePrimary && p != nil && p.Down != nil && !p.HasDeposed(i.addr) && w.claim(i) >= 0
}

// deposed tells whether an instance takes itself for the primary still, and has to be told at once that another is. One
// that only the group remembers has to be the same server: its address may be another's by now.
func (w *watched) deposed(i *instance) bool {
	p := w.agreed()
	if p == nil || i.kind != Replica || i.role != rolePrimary || !p.HasDeposed(i.addr) || i.infoAsked < w.movedAt {
		return false
	}
	if f := p.Failover; f != nil && f.State == ledger.Promoting && w.m.same(f.Candidate, i.addr) {
		return false
	}
	return !i.hidden || w.lineageOf(i) >= 0
}

// demoted tells whether the agreed primary has been made a replica by an order that came late: it is the same process,
// is not linked to the other one, and that one has not taken over. It has all data still, and loses it when the other
// comes back. One that is in a FAILOVER has given its role away itself. Where the group has not seen the process as the
// primary, the latest history identifies it.
func (w *watched) demoted() bool {
	p, i, other := w.agreed(), w.primary, w.acting()
	return p != nil && p.Failover == nil && i.role == roleReplica && !i.linkUp && !i.down() && !i.failingOver &&
		(i.runID == p.RunID || p.RunID == "" && slices.Index(p.Lineages, i.replID) == 0) &&
		i.infoAsked >= w.movedAt && w.m.same(i.addr, p.Addr) && (other == nil || other.down())
}

// reinstate tells such a primary again that it is one.
func (w *watched) reinstate() {
	i := w.primary
	if !w.demoted() || i.correcting || !w.m.standing.InContact || w.m.tilted {
		return
	}
	if when := max(i.roleSince, i.orderedAt) + promoteAgain; w.m.now < when {
		w.at(when)
		return
	}
	i.correcting = true
	w.m.confirm(func(err error) {
		i.correcting = false
		if err != nil || i.kind != Primary || !w.demoted() || w.otherAuthority() != "" || !i.order(nil, w.configEpoch, nil) {
			return
		}
		i.orderedAt = w.m.now
		w.m.do(Note{Warning, i.label() + " had been told to follow " + i.upHost +
			", and is told again that it is the primary"})
	})
}

// restarted tells whether the primary's process is another one than the group remembers, with a history that is new.
func (w *watched) restarted(p *ledger.Primary) bool {
	i := w.primary
	return p.RunID != "" && i.infoAt != 0 && i.runID != p.RunID && i.role == rolePrimary && w.m.same(i.addr, p.Addr) &&
		!slices.Contains(p.Lineages, i.replID)
}

// withheld tells whether the primary's new history does not count yet: its replicas may have more than it came back
// with. What nobody has copied need not be known.
func (w *watched) withheld(p *ledger.Primary) bool {
	copied := func(r *instance) bool { return r.replID == w.primary.replID }
	return w.restarted(p) && (w.reborn() || !slices.ContainsFunc(w.replicas, copied))
}

// reborn tells whether the primary has come back with less than a replica has that could take its place. It says itself
// up to where it has its earlier history, and that it has nothing or began with nothing. A data file that names
// no history was saved while the primary had no replicas: before those came that were linked until a moment ago.
func (w *watched) reborn() bool {
	p, i := w.agreed(), w.primary
	if p == nil || !w.restarted(p) || i.loading {
		return false
	}
	held, known := uint64(0), i.keys == 0 || i.begunEmpty && !i.aof
	if i.secondEnd > 0 && slices.Contains(p.Lineages, i.replID2) {
		held, known = uint64(i.secondEnd-1), true
	}
	unplaced := i.durable && !i.begunEmpty && !i.aof && i.secondEnd <= 0
	return slices.ContainsFunc(w.replicas, func(r *instance) bool {
		asked := r.infoAt != 0 && r.infoAsked >= w.bornAt && !r.down() && r.link.ready()
		able := r.role == roleReplica && r.priority > 0 && !r.loading && slices.Index(p.Lineages, r.replID) == 0
		seeded := unplaced && !r.unlinked && r.linkDown <= linkedLately
		return asked && able && (r.keepsData || (known || seeded) && r.keys > 0 && r.offset > held)
	})
}

const (
	syncedSettle = 200 * time.Millisecond // for which the copies are the same before the group is told
	redialQuick  = 100 * time.Millisecond // between tries to reach a server that may be back any moment
	redialFor    = 10 * time.Minute       // after which one that was deposed is tried as rarely as others
	linkedLately = time.Minute            // far less than a primary without replicas keeps its history: repl-backlog-ttl
	lostWait     = time.Second            // for silent copies, before one that has lost its history's name is taken
)
