package monitor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// watched is a watched primary with its replicas and the other sentinels that watch it.
type watched struct {
	m    *Monitor
	name string
	slot slot
	wake time.Duration // while run: the next time that something is due

	quorum          int
	downAfter       time.Duration
	failoverTimeout time.Duration
	parallelSyncs   int
	rebootDownAfter time.Duration
	maxLagBytes     uint64
	notification    string
	reconfig        string
	user, pass      string
	rename          map[string]string

	primary   *instance
	probe     *instance   // whatever is at the agreed address, while this sentinel has another one
	was       ledger.Addr // the primary before the last switch
	filed     ledger.Addr // the latest address of the primary that the file may have
	replicas  []*instance
	sentinels []*instance
	heard     string // the primary's replication id, if it was heard since the group has last agreed on one

	incarnation uint64        // of the name in the ledger, when this sentinel last followed it; 0: it has not yet
	toldUntil   time.Duration // the address of MONITOR holds against a newer epoch

	configEpoch ledger.Epoch
	leader      string // who was voted for, or drives
	leaderEpoch ledger.Epoch

	pending         bool          // a proposal is under way
	asking          bool          // an operator's failover is
	changes         int           // of what is agreed about it
	refused         int           // proposals in a row
	retryAt         time.Duration // no proposal before
	syncedSince     time.Duration // the copies are others than the group remembers
	bornAt          time.Duration // the primary's process was first heard
	movedAt         time.Duration // the address changed here
	newsSince       time.Duration // the primary was heard to have a history that is not agreed
	verdictSince    time.Duration // the reports have amounted to something that somebody should propose
	driverlessSince time.Duration // the failover has needed another driver
	askSince        time.Duration // what replicas were asked before does not count for a choice
	startAfter      time.Duration // no automatic failover before
	fruitless       int           // failovers in a row that ended without a promotion
	triedAt         time.Duration // the last of them ended
	tried           string        // whom a choice would have fallen on then
	downAgreed      time.Duration // when odown was applied here; 0: it is not agreed
	failoverAt      time.Duration // when the failover was
	stateSince      time.Duration // when its state was reached here
	deferred        bool          // this driver's view has the old primary still, until the failover ends
	step            stepState
	lookAt          time.Duration      // the next look for what an operator should know
	sayings         map[string]*saying // what is told, by topic
	remarks         []Remark
	unresolved      string // a replica's name that is not looked up
	twin            string // where another sentinel says that it has this one's id
	twinSince       time.Duration
	usurper         string // this sentinel's address, which another one announces too
	usurperAt       time.Duration
	twinHeardAt     time.Duration
	followStart     time.Duration
}

// watch begins to watch a primary.
func (m *Monitor) watch(s Settings) *watched {
	w := &watched{
		m: m, name: s.Name, quorum: s.Quorum, downAfter: s.DownAfter, failoverTimeout: s.FailoverTimeout,
		parallelSyncs: s.ParallelSyncs, rebootDownAfter: s.RebootDownAfter, maxLagBytes: s.MaxLagBytes,
		notification: s.Notification, reconfig: s.Reconfig, user: s.User, pass: s.Pass, rename: map[string]string{},
		configEpoch: s.ConfigEpoch, leaderEpoch: s.LeaderEpoch, filed: s.Addr,
	}
	if w.downAfter == 0 {
		w.downAfter = m.timings.DefaultDownAfter
	}
	if w.failoverTimeout == 0 {
		w.failoverTimeout = m.timings.DefaultFailoverTimeout
	}
	w.parallelSyncs = max(1, w.parallelSyncs)
	maps.Copy(w.rename, s.Renamed)
	w.slot = slot{order: m.next(), run: w.run}
	m.primaries[w.name] = w
	m.epoch = max(m.epoch, s.ConfigEpoch)
	w.primary = w.newInstance(Primary, s.Addr, "")
	for _, a := range s.Replicas {
		if w.replica(a) == nil && a != s.Addr {
			w.addReplica(a)
		}
	}
	for _, k := range s.Sentinels {
		if k.ID != m.id && w.sentinel(k.ID) == nil {
			w.sentinels = append(w.sentinels, w.newInstance(Sentinel, k.Addr, k.ID))
		}
	}
	w.follow("")
	w.touch()
	return w
}

// touch has the primary looked at in this Step, unless it is watched no more.
func (w *watched) touch() { w.later(0) }

// later has the primary looked at after a while, if not before.
func (w *watched) later(d time.Duration) {
	if w.m.primaries[w.name] == w {
		w.m.due.set(&w.slot, w.m.now+d)
	}
}

// at asks for the primary to be looked at then.
func (w *watched) at(t time.Duration) { w.wake = min(w.wake, t) }

// run looks at everything that may be due: first what is watched, then what is said and done about it.
func (w *watched) run() {
	w.wake = w.m.now + time.Hour
	for i := range w.everyone {
		i.watch()
	}
	w.followOthers()
	w.probeAgreed()
	w.join()
	w.report()
	w.drive()
	w.reinstate()
	w.tellObstacles()
	w.m.due.set(&w.slot, max(w.wake, w.m.now+wakeMin))
}

// everyone yields all instances.
func (w *watched) everyone(yield func(*instance) bool) {
	if !yield(w.primary) {
		return
	}
	for _, list := range [][]*instance{w.replicas, w.sentinels} {
		for _, i := range list {
			if !yield(i) {
				return
			}
		}
	}
}

// agreed is what the group has agreed about this primary: nil while this sentinel is no watcher in the ledger,
// dissents, or knows of a newer configuration than the ledger does, which may lag behind the file after a start.
func (w *watched) agreed() *ledger.Primary {
	p := w.m.agreed[w.name]
	if w.m.leaving[w.name] != nil || !w.m.watchedByMe(w.name) || p.ConfigEpoch < w.configEpoch || w.dissents() {
		return nil
	}
	return p
}

// failover is the one that is agreed to go on, nil for none.
func (w *watched) failover() *ledger.Failover {
	if p := w.agreed(); p != nil {
		return p.Failover
	}
	return nil
}

// driving is the failover that this sentinel drives, nil for none.
func (w *watched) driving() *ledger.Failover {
	if f := w.failover(); f != nil && f.Driver == w.m.id {
		return f
	}
	return nil
}

// agreedDown tells whether the primary is agreed to be down.
func (w *watched) agreedDown() bool {
	p := w.agreed()
	return p != nil && p.Down != nil
}

// current is the instance at the address that answers for the name: in a driver's view, the promoted one.
func (w *watched) current() *instance {
	if w.deferred {
		for _, i := range w.replicas {
			if i.promoted {
				return i
			}
		}
	}
	return w.primary
}

func (w *watched) replica(a ledger.Addr) *instance {
	for _, i := range w.replicas {
		if w.m.same(i.addr, a) {
			return i
		}
	}
	return nil
}

func (w *watched) addReplica(a ledger.Addr) *instance {
	i := w.newInstance(Replica, a, "")
	w.replicas = append(w.replicas, i)
	return i
}

// sentinel finds another sentinel by its id, among those that share its link.
func (w *watched) sentinel(id string) *instance {
	if l := w.m.peers[id]; l != nil {
		for _, i := range l.owners {
			if i.watched == w {
				return i
			}
		}
	}
	return nil
}

// drop lets everything go.
func (w *watched) drop() {
	for i := range w.everyone {
		i.drop()
	}
	w.dropProbe()
	w.m.due.drop(&w.slot)
	delete(w.m.primaries, w.name)
}

// join makes this sentinel a watcher in the ledger. Until then it watches for itself and fails nothing over.
func (w *watched) join() {
	if w.incarnation == 0 {
		w.follow("") // it may have stopped dissenting before it has left
	}
	s := w.m.standing
	if !s.Formed || !s.InContact || w.pending || w.m.leaving[w.name] != nil || w.agreed() != nil {
		return
	}
	if w.retryAt > w.m.now {
		w.at(w.retryAt)
		return
	}
	if w.dissents() {
		w.dissent()
		return
	}
	w.toldUntil = 0 // a failover that comes between is news to the operator, too
	if p := w.m.agreed[w.name]; w.orphaned(p) {
		w.offer(&ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, w.watchRecord())
		return
	}
	w.offer(w.watchRecord())
}

// orphaned reports whether the ledger has a failover that no driver will end, as an outside one has overtaken it.
// The ledger adopts nothing meanwhile, so the name has to be opened again.
func (w *watched) orphaned(p *ledger.Primary) bool {
	if p == nil || p.Failover == nil || !p.Watches(w.m.id) || w.refused < refusedNote {
		return false
	}
	return p.Failover.Driver == w.m.id || !w.contact(p.Failover.Driver)
}

func (w *watched) watchRecord() *ledger.Watch {
	return &ledger.Watch{Name: w.name, Addr: w.primary.addr, ConfigEpoch: w.configEpoch}
}

// offer proposes records, one entry at a time, and has the primary looked at when the outcome is known.
func (w *watched) offer(records ...ledger.Record) {
	w.pending = true
	changes := w.changes
	w.m.propose(func(err error) {
		w.pending = false
		switch {
		case err != nil:
			w.retryAt = w.m.now + proposeRetry
		case changes == w.changes: // refused: things are not as they seemed
			w.retryAt = w.m.now + min(proposeRetry<<min(w.refused, 8), retryDelayMax)
			if w.refused++; w.refused == refusedNote {
				w.m.do(Note{Warning, "the group refuses what this sentinel proposes about " + w.primary.label() +
					"; loglevel debug says why"})
			}
		}
		w.touch()
	}, records...)
}

// follow brings the view to the agreed address. by is the sentinel whose entry moved it, if one did. Where nothing is
// agreed any more, a driver will not hear of the end of its failover: what it has answered since the promotion stays.
func (w *watched) follow(by string) {
	p := w.agreed()
	if p == nil {
		if w.deferred {
			w.switchTo(w.current().addr)
		}
		return
	}
	if w.nameless(p) {
		w.m.hosts[p.Addr.Host] = w.primary.addr.Host
	}
	unrelated := w.unrelated(p)
	if host := w.primary.addr.Host; w.incarnation == 0 && hosts.IsName(host) && w.m.same(w.primary.addr, p.Addr) {
		w.m.given[p.Addr] = host
	}
	w.incarnation = p.Incarnation
	w.recall(p)
	f := p.Failover
	w.deferred = w.deferred && f != nil && f.Driver == w.m.id && f.State == ledger.Following
	if w.configEpoch < p.ConfigEpoch {
		w.configEpoch = p.ConfigEpoch
		w.m.do(Save{})
	}
	switch {
	case w.deferred:
		return
	case w.primary.addr == p.Addr:
		if len(p.Lineages) == 0 {
			w.hear(w.primary) // what it said before this was agreed
		}
		return
	case w.m.same(w.primary.addr, p.Addr):
		w.primary.addr, w.primary.link.addr = p.Addr, p.Addr // another name for the same place
		return
	}
	if s := w.sentinel(by); s != nil {
		w.m.event(Warning, "+config-update-from", s, "")
	}
	if w.switchTo(p.Addr); unrelated {
		w.leaveFleet(p)
	}
	w.runReconfig("observer", w.was, p.Addr)
}

// switchTo makes the instance at an address the primary, and the old primary a replica. The links stay.
func (w *watched) switchTo(to ledger.Addr) {
	m, old := w.m, w.primary
	w.was = old.addr
	from, shown := m.shown(old.addr), m.shown(to)
	m.tell(Warning, "+switch-master", w,
		fmt.Sprintf("%s %s %d %s %d", w.name, from.Host, from.Port, shown.Host, shown.Port))
	next := w.replica(to)
	if next == nil {
		next = w.newInstance(Primary, to, "")
	}
	w.replicas = slices.DeleteFunc(w.replicas, func(i *instance) bool { return i == next })
	w.primary, next.kind, old.kind, w.deferred, w.heard = next, Primary, Replica, false, ""
	next.addr, next.hidden, w.movedAt = to, false, m.now
	w.replicas = append(w.replicas, old)
	for i := range w.everyone {
		if i.kind == Sentinel {
			continue
		}
		i.promoted, i.reconf, i.downSince, i.rebootSince, i.scriptKilled = false, reconfNone, 0, 0, false
		i.roleSince, i.upSince, i.publishAt = m.now, m.now, m.now
		if i.kind == Replica {
			m.event(Notice, "+slave", i, "")
		}
	}
	next.link.renew()
	old.link.touch()
	w.hear(next)
	m.do(Save{})
}

// runReconfig runs the script that reconfigures clients.
func (w *watched) runReconfig(as string, from, to ledger.Addr) {
	if w.reconfig == "" {
		return
	}
	f, t := w.m.shown(from), w.m.shown(to)
	w.m.do(Script{Reconfig: true, Path: w.reconfig, Args: []string{
		w.name, as, "start", f.Host, itoa(f.Port), t.Host, itoa(t.Port),
	}})
}

// helloNow has everyone told at once.
func (w *watched) helloNow() {
	for i := range w.everyone {
		i.publishAt = w.m.now
	}
	w.touch()
}

// address is what answers for the name: what is agreed, or before there is a group what this sentinel believes.
func (w *watched) address() ledger.Addr {
	if p := w.agreed(); p != nil {
		return p.Addr
	}
	return w.primary.addr
}

// byName puts instances in an order that can be relied on.
func byName(list []*instance) []*instance {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b *instance) int { return strings.Compare(a.name(), b.name()) })
	return list
}
