// Package verdict decides whether the primary is down, and tells the group what this sentinel finds: its report, the
// verdict of a quorum, the start of an automatic failover, and the facts that a later failover will need. It is pure.
//
// Start reading at Judge.
package verdict

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/outside"
	"valkey/sentinel/warning"
)

const (
	// standbyDelay is how long a sentinel waits for each sentinel whose turn to propose comes before its own.
	standbyDelay = 500 * time.Millisecond
	// syncedSettle delays the log entry that lists the synced replicas, so that replicas that start together share one
	// entry.
	syncedSettle = 200 * time.Millisecond
	// epochRoom is how many epochs a new failover skips, because sentinels outside the group may have used those epochs
	// since they were last heard.
	epochRoom = 15
)

// Judge takes one primary from silence to the start of a failover.
//
//	sdown   this sentinel finds it down   Report    proposed by each watcher, and taken back by Withdraw
//	odown   a quorum of reports stands    Down      proposed by the leader, or in turn by the others; taken back by Up
//	        a failover begins             Intent    in the same entry as Down, unless it has to wait or is paused
//
// A report counts while its sentinel is in contact, as stock Sentinel's answers do. The sentinel whose Intent is
// applied is the driver, and package failover takes over.
type Judge struct {
	Fleet     *observe.Fleet
	Survey    *classify.Survey
	Owner     *insync.Owner
	Outsiders *outside.Outsiders
	Chooser   *candidate.Chooser
	Pauses    *Pauses
	Proposer  *env.Proposer

	verdict, pause, lineage, synced Turn
	stopping                        stopping
	slowDisk                        slowDisk
	lastMove                        lastMove
}

// Turn staggers the proposals that every watcher could make. The Raft leader goes first, and each other watcher half a
// second after the one before it, so a sentinel that cannot act delays the others only briefly. Two equal proposals do
// no harm: the ledger refuses the second.
type Turn struct{ since time.Duration }

// Come reports whether it is this sentinel's turn to propose. The wait starts when needed is first true, and lasts at
// least delay.
func (t *Turn) Come(f *observe.Fleet, needed bool, delay time.Duration) bool {
	if !needed {
		t.since = 0
		return false
	}
	t.since = cmp.Or(t.since, f.Now)
	p, leader := f.Agreed, f.Standing.Leader
	for _, id := range p.Watchers {
		ahead := id < f.ID && (len(p.Reports) == 0 || p.Reported(id))
		if leader != f.ID && (id == leader || ahead) {
			delay += standbyDelay
		}
	}
	return f.Timer.Due(t.since + delay)
}

// Examine sets the sdown flag of every instance.
func (j *Judge) Examine() {
	f := j.Fleet
	j.examineIllness()
	if fault := j.primaryFault(); f.Primary.Judge(fault != "", fault) && f.Primary.Down() {
		f.FreshAfter = f.Now
	}
	for _, s := range f.Replicas {
		// The sentinel that runs a failover lists the new primary as a replica until it switches over, so PrimaryFault
		// applies to replicas too.
		fault := cmp.Or(j.illness(s), j.absence(s), j.Owner.PrimaryFault(s))
		if s.Judge(fault != "", fault) && f.Primary.CrashDue() != 0 {
			// Examine the primary again: declaring it crashed may have been waiting for this replica's state to change.
			f.Timer.Touch()
		}
	}
	for _, p := range f.Peers {
		p.Judge()
	}
}

// absence returns why s counts as not running (silent or crashed), or "" if it runs.
func (j *Judge) absence(s *observe.Server) string {
	switch {
	case s.Silent():
		return "no reply"
	case j.crashed(s):
		return refusesConnections
	}
	return ""
}

// primaryFault is why the primary is down, "" if it is not.
func (j *Judge) primaryFault() string {
	f, s := j.Fleet, j.Fleet.Primary
	switch absence := j.absence(s); {
	case s.RebootSince != 0 && f.Timer.Due(s.RebootSince+f.Config.RebootDownAfter):
		return "restarting"
	case s.Role == observe.RoleReplica && f.Timer.Due(s.RoleSince+f.Config.DownAfter+j.demotionGrace()):
		return "reports to be a replica"
	case j.illness(s) != "":
		return j.illness(s)
	case absence != "":
		return absence
	case j.Survey.Reborn && !j.Owner.Situation.Promised():
		return "came back without its data"
	case j.Survey.Primary.Stranger:
		return "another fleet's replica has its address"
	}
	return j.Owner.PrimaryFault(s)
}

// demotionGrace returns the time that is added to down-after, as in stock Sentinel, before a primary that says it is a
// replica is marked down. It is 0 if an operator has swapped roles: a primary that is linked to one of its replicas
// will not recover by itself.
func (j *Judge) demotionGrace() time.Duration {
	f := j.Fleet
	s := j.Fleet.Primary
	other := j.Survey.Successor()
	swapped := f.Agreed != nil && other != nil && !other.Down() && s.LinkUp && !s.InFailover
	if swapped && (s.Down() || f.Failover() == nil && min(s.InfoAsked, other.InfoAsked) >= f.MovedAt) {
		return 0
	}
	return 2 * f.Timings.InfoPeriod
}

// Propose offers the most urgent entry that the ledger lacks.
func (j *Judge) Propose() {
	f := j.Fleet
	p := j.Fleet.Agreed
	s := j.Fleet.Current()
	if f.Failover() != nil {
		j.slowDisk.restsUntil = f.Now + illnessRest
	}
	if p == nil || !j.Proposer.Ready() || !f.Same(s.Addr, p.Addr) {
		return
	}
	switch reported := p.Reported(f.ID); {
	case reported && (f.Tilted || !s.Down()):
		j.Proposer.Offer(&ledger.Withdraw{Ref: p.Ref})
	case f.Tilted:
	case reported || !s.Down():
		j.proposeInTurn(s)
	case !s.Up() || f.Timer.Due(s.SparedUntil):
		silence := max(s.Silence(), f.Now-s.LastGood)
		j.Proposer.Offer(&ledger.Report{Ref: p.Ref, Addr: p.Addr, Reason: s.DownReason, Silence: silence})
	}
}

// proposeInTurn offers the most urgent of the entries that any watcher could propose, when it is this sentinel's turn.
// s is the current primary.
func (j *Judge) proposeInTurn(s *observe.Server) {
	f, p := j.Fleet, j.Fleet.Agreed
	if records := j.tally(s); j.verdict.Come(f, len(records) > 0, 0) || len(records) > 0 && j.skipsTurn() {
		j.Proposer.Offer(records...)
		return
	}
	if j.handOverDue(s) || j.leavesForSlowDisk(s) {
		j.Proposer.Offer(j.Intent(ledger.Coordinated))
		return
	}
	if r := j.Pauses.Due(); j.pause.Come(f, r != nil, 0) {
		j.Proposer.Offer(r)
		return
	}
	// A new primary may die before its replicas follow, so its replication id is recorded without waiting for the failover
	// to end. The delay lets the failover's own log entries and commands go first.
	healthy := !s.Down() && p.Down == nil
	calm := p.Failover == nil
	delay := time.Duration(0)
	if !calm {
		delay = syncedSettle
	}
	if j.lineage.Come(f, healthy && len(j.Survey.News) > 0 && (calm || p.Failover.State == ledger.Following), delay) {
		j.Proposer.Offer(j.lineageNews()...)
		return
	}
	// Only the Raft leader records the synced replicas, if it watches this primary. Two sentinels that see different
	// replicas would keep overwriting each other's list.
	var next *ledger.Synced
	if leader := f.Standing.Leader; healthy && calm && (leader == f.ID || !p.Watches(leader)) {
		next = j.syncedNews()
	}
	settle := syncedSettle
	if p.RunID == "" && !slices.ContainsFunc(f.Replicas, func(r *observe.Server) bool { return r.InfoAt == 0 }) {
		// There is no reason to wait: the ledger has no list yet, and all replicas have answered.
		settle = 0
	}
	if j.synced.Come(f, next != nil, settle) {
		j.Proposer.Offer(next)
	}
}

// lineageNews returns the log records that tell the group the primary's new replication id. After a restore it adds a
// record with an empty list of in-sync replicas, since no replica has the restored data yet.
func (j *Judge) lineageNews() (records []ledger.Record) {
	f, p := j.Fleet, j.Fleet.Agreed
	for _, name := range slices.Backward(j.Survey.News) {
		records = append(records, &ledger.Lineage{Ref: p.Ref, Addr: p.Addr, ID: name})
	}
	if f.AgreedLevel >= 2 && ledger.Restored(j.Survey.News, len(j.Survey.News)) {
		records = append(records, &ledger.Synced{Ref: p.Ref, Addr: p.Addr, RunID: p.RunID, Durable: p.Durable})
	}
	return records
}

// tally counts the sentinels' reports that the primary s is down, and returns the log records that follow from them:
// Down (a quorum agrees), Intent (a failover begins) or Up (the quorum is gone).
func (j *Judge) tally(s *observe.Server) (records []ledger.Record) {
	f, p := j.Fleet, j.Fleet.Agreed
	counted := slices.DeleteFunc(slices.Clone(p.Reports), func(id string) bool { return f.InContact(id) == 0 })
	if p.Down != nil && p.Failover == nil && len(counted) < p.Down.Quorum {
		return []ledger.Record{&ledger.Up{Ref: p.Ref}}
	}
	witnesses := j.Outsiders.Reports()
	if !s.Down() || len(counted)+witnesses < f.Config.Quorum {
		return nil
	}
	if p.Down == nil {
		records = append(records, &ledger.Down{Ref: p.Ref, Quorum: max(1, f.Config.Quorum-witnesses), Counted: counted})
	}
	if p.Failover == nil && j.mayStart() {
		records = append(records, j.Intent(ledger.Automatic))
	}
	return records
}

// mayStart reports whether an automatic failover may begin now. A sentinel that knows no candidate, as after RESET,
// lets all the others try first.
func (j *Judge) mayStart() bool {
	f := j.Fleet
	if j.Pauses.Hold() || f.FollowsOld() {
		return false
	}
	at, hasCandidate := j.Chooser.NextAttempt()
	if !hasCandidate {
		at = max(at, f.Primary.DownSince) + time.Duration(len(f.Agreed.Watchers))*standbyDelay
	}
	if f.AgreedLevel < 2 {
		// At level 1 the ledger would not list the deposed primary, and restarted sentinels would let it take writes.
		at = max(at, f.LevelDue)
	}
	if grace := j.Owner.Grace(); grace != 0 && !f.Timer.Due(f.Primary.DownSince+grace) {
		if f.Now < f.Primary.DownSince+time.Second { // Later it may be a new process that is about to answer.
			f.LogRarely(warning.FailoverWaits.With(f.Primary.Label(), strconv.Itoa(int(grace/time.Second))))
		}
		return false
	}
	return f.Timer.Due(max(at, j.mayRecoverUntil())) && !j.Outsiders.Defers()
}

// Intent returns the record that begins a failover of the given kind.
//
// Its epoch is above every epoch that a server has obeyed, even from a group that no longer exists, since the server
// would refuse a lower one. It also skips epochRoom epochs if other sentinels may be using them: stock sentinels, those
// still in this group's predecessor, or those that FORCE has passed over. If both sides act, those sentinels then
// follow this group's higher epoch.
func (j *Judge) Intent(kind ledger.Kind) *ledger.Intent {
	f, seen := j.Fleet, j.Fleet.Epoch
	for s := range f.Servers {
		// An epoch from EpochMax on is ignored: no group has issued it, and none could exceed it.
		if s.RoleEpoch < observe.EpochMax {
			seen = max(seen, s.RoleEpoch)
		}
	}
	replaces := f.Standing.Successor || j.Owner.Situation.Agreed.Set.Forced() || kind == ledger.Forced
	leftBehind := replaces && slices.ContainsFunc(f.Peers, func(p *observe.Peer) bool { return !p.Member() })
	if leftBehind || j.Outsiders.HasStock() {
		seen += epochRoom
	}
	return &ledger.Intent{Ref: f.Agreed.Ref, Kind: kind, EpochSeen: seen}
}

// syncedNews returns the Synced record that brings the ledger's list of synced replicas up to date. It returns nil if
// the list is current, or cannot be determined. After a power cut, a RESET or the loss of a configuration file, that
// list is all that is known of the replicas. A replica that is down stays on it; one that no longer follows the primary
// or has an unknown replication id is removed.
func (j *Judge) syncedNews() *ledger.Synced {
	f := j.Fleet
	p := j.Fleet.Agreed
	s := j.Fleet.Primary
	if f.AgreedLevel < 2 || s.Role != observe.RolePrimary || s.RunID == "" || j.Survey.Unproven {
		return nil
	}
	list := make([]ledger.Copy, 0, ledger.SyncedMax)
	for _, r := range j.Survey.Replicas {
		// An old server is listed once so that it ceases to be deposed, or it would be demoted after the end of the move.
		if r.Synced || r.IsOld() && r.RunID != "" && f.HasDeposed(r.Server) {
			list = append(list, ledger.Copy{Addr: r.Addr, RunID: r.RunID})
		}
	}
	for _, c := range p.Synced {
		if r := f.Replica(c.Addr); r == nil || !j.Survey.Of(r).Synced && !j.Survey.Of(r).Strayed {
			list = append(list, c)
		}
	}
	list = slices.DeleteFunc(list, func(c ledger.Copy) bool { return f.Same(c.Addr, p.Addr) })
	list = list[:min(len(list), ledger.SyncedMax)]
	slices.SortFunc(list, func(a, b ledger.Copy) int { return a.Addr.Compare(b.Addr) })
	list = slices.CompactFunc(list, func(a, b ledger.Copy) bool { return a.Addr == b.Addr })
	if s.RunID == p.RunID && s.Durable == p.Durable && slices.Equal(list, p.Synced) {
		return nil
	}
	return &ledger.Synced{Ref: p.Ref, Addr: p.Addr, RunID: s.RunID, Durable: s.Durable, Replicas: slices.Clone(list)}
}

// Disown proposes to remove from the ledger's list of synced replicas each of the given servers that has unrelated data
// or follows an unwatched primary. It reports whether any of those is still listed. Such a server must not be
// reconfigured yet, or it would pass for a replica with the primary's data.
func (j *Judge) Disown(servers ...*classify.Server) bool {
	f, p := j.Fleet, j.Fleet.Agreed
	rest := slices.DeleteFunc(slices.Clone(p.Synced), func(c ledger.Copy) bool {
		return slices.ContainsFunc(servers, func(s *classify.Server) bool { return s.Foreign && f.Same(s.Addr, c.Addr) })
	})
	found := len(rest) < len(p.Synced)
	if found && !j.Proposer.Pending() {
		j.Proposer.Offer(&ledger.Synced{Ref: p.Ref, Addr: p.Addr, RunID: p.RunID, Durable: p.Durable, Replicas: rest})
	}
	return found
}
