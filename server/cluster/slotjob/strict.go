package slotjob

import (
	"slices"

	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
)

// This file has what differs in a strict cluster. The CLUSTER SYNCSLOTS subcommands are the same, but before each of
// the last three the sender records a change in its slot map, and waits until its whole in-sync set has fsynced that
// record. No timeout and no epoch decides ownership, so a job may fail at any moment: slotmap.Rules settles whatever it
// leaves undecided.

// Shard is the state of the server's shard in a strict cluster.
type Shard struct {
	Map *slotmap.Map
	// PrimaryTerm identifies the server's term as primary; see slotmap.Now. A job ends with the term in which it began.
	PrimaryTerm uint64
	// MayRecord is set if the server may change the map: it leads an in-sync set, may write, and is not comparing its map
	// with other shards'.
	MayRecord bool
	// Synced is set once the whole in-sync set has fsynced the map's last record; see slotmap.Rules.Synced.
	Synced bool
	// Lagging is the address of a server that keeps Synced false, if one is known.
	Lagging string
	// Kept holds the slots that still have keys here although another shard has a newer version of them (superseded
	// slots).
	Kept *slot.Set
}

// lingerMs is how long a source keeps the connection open after GrantFailover, so that the target can read it and hang
// up.
const lingerMs = 1000

// grantLateMs is how long a target waits in silence for GrantFailover before it also asks for the source's map, on
// another connection. It is above the usual time of a failover, so that the question goes to a living primary.
const grantLateMs = 1200

// targetSilentMs is how long a source holds writers for a target that says nothing. A target that is merely slow sends
// an Ack within ackPeriodMs and a tick.
const targetSilentMs = ackPeriodMs + 2*TickMs

// defaultPauseMs is Now.PauseMs in a strict cluster, with the default cluster-manual-failover-timeout.
const defaultPauseMs = 2000

// mayBeginInShard refuses a job on a server that could not record its outcome.
func mayBeginInShard(s *Shard) error {
	switch {
	case s.Map == nil:
		return errNoMap
	case s.PrimaryTerm == 0:
		return errOnReplica
	case !s.MayRecord:
		return errNotLeading
	}
	return nil
}

// offer checks the target of export j, and sets j.record to the slot map change that will give the slots away.
func (js *Jobs) offer(j *Job) error {
	s, target := js.now.Shard, js.now.View.Node(j.Target)
	if target.Replica || target.ShardID == s.Map.Shard || !slotmap.IsShardID(target.ShardID) {
		return errTargetNoPrimary
	}
	offer, owned := s.Map.Offer(slot.SetOf(j.Ranges...), target.ShardID)
	if !owned {
		return errNotMine
	}
	j.record, j.primaryTerm = offer, s.PrimaryTerm
	j.hasPeerLed = true
	return nil
}

// accept checks the slots that the migration's source offers in j.record. It replaces that offer with the slot map
// change that will mark those slots as prepared for import.
func (js *Jobs) accept(j *Job) error {
	s, slots := js.now.Shard, slot.SetOf(j.Ranges...)
	switch {
	case *j.record.Slots(slotmap.Given) != *slots:
		return errNoOffer
	case len(js.overlapping(j.Ranges)) > 0:
		return errImporting
	case js.named(j.Name) != nil:
		return errNameInUse
	case slots.Meets(s.Kept):
		return errKeepsKeys
	}
	prepared, err := s.Map.Prepare(j.record)
	if err != nil {
		return err
	}
	j.record, j.primaryTerm = prepared, s.PrimaryTerm
	source := js.now.View.Node(j.Source)
	j.hasPeerLed = source != nil && !source.Replica
	// Clear the Superseded state (stale keys kept hidden), as the keys that arrive from now on belong to the job.
	if slots.Meets(s.Map.Superseded) {
		js.act(Action{Verb: Write, Job: j, Record: s.Map.Vacate(slots)})
	}
	return nil
}

// recordAndSay writes record to the slot map, and sends the SYNCSLOTS subcommand w once the in-sync set has fsynced the
// record. It waits at most forMs for that. It fails the job if the server may not write.
func (js *Jobs) recordAndSay(j *Job, record slotmap.Record, w Word, forMs int64) {
	if !js.now.Shard.MayRecord {
		js.fail(j, whyYielding)
		return
	}
	j.withheld = withheld{word: w, untilMs: js.now.Ms.AddMs(forMs)}
	js.act(Action{Verb: Write, Job: j, Record: record})
}

// trySourceDisks delays an export's pause until the in-sync set has fsynced an empty slot map record. A server whose
// disk is full thus fails the move early. Once the slots have been given away, a full disk would leave them unserved.
func (js *Jobs) trySourceDisks(j *Job) {
	if js.now.Shard != nil {
		j.heardMs = js.now.Ms // The target has just asked for the pause.
		js.recordAndSay(j, slotmap.Record{Shard: j.record.Shard}, Paused, js.now.TimeoutMs)
	}
}

// holdsInVain reports whether j holds writers for a target that has gone silent. Only a strict cluster can call a move
// off at that point without risk. An operator who allows a longer pause wants moves to outlast a target's stalls.
func (js *Jobs) holdsInVain(j *Job) bool {
	return js.now.Shard != nil && js.now.PauseMs <= defaultPauseMs && j.State == FailoverPaused &&
		js.now.Ms.MsSince(j.heardMs) >= targetSilentMs
}

// targetHeardInShard handles the SYNCSLOTS subcommand w on the migration's target, in a strict cluster. The first slot
// map record that it writes is empty, and only makes the in-sync set fsync the imported keys before the source pauses
// writes.
func (js *Jobs) targetHeardInShard(j *Job, w Word) bool {
	switch {
	case w == SnapshotEOF && j.State == ReceivingSnapshot:
		js.enter(j, WaitingForPaused)
		js.recordAndSay(j, slotmap.Record{Shard: j.record.Shard}, RequestPause, js.now.TimeoutMs)
	case w == Paused && j.State == WaitingForPaused:
		js.enter(j, FailoverRequested)
		js.recordAndSay(j, j.record, RequestFailover, js.now.PauseMs/2)
	case w == GrantFailover && j.State == FailoverRequested && j.deciding():
		js.enter(j, FailoverGranted)
		js.tryTakeOver(j)
	default:
		return false
	}
	return true
}

// complete makes the migration's target the owner of the slots. It does not wait for that slot map change to be
// fsynced: if the change is lost, the source's map still has the outcome.
func (js *Jobs) complete(j *Job) {
	if s := js.now.Shard; !s.MayRecord || !s.Map.Has(j.record) {
		js.fail(j, whyYielding)
		return
	}
	js.end(j, Success, "")
	js.act(Action{Verb: Write, Job: j, Record: j.record.Completion()})
}

// give commits an export, by recording in the slot map that the slots are given away. Paused writers are redirected at
// once, and wait at the target until it gets GrantFailover.
func (js *Jobs) give(j *Job) {
	if s := js.now.Shard; !s.MayRecord || !s.Map.MayGive(j.record) {
		js.fail(j, whyYielding)
		return
	}
	js.enter(j, FailoverGranted)
	j.heldUntilMs = 0
	js.recordAndSay(j, j.record, GrantFailover, js.now.TimeoutMs)
}

// releaseInShard is the strict-cluster case of release: it sends j's delayed SYNCSLOTS subcommand once the in-sync set
// has fsynced the slot map change, or fails j if that takes too long.
func (js *Jobs) releaseInShard(j *Job) {
	s, w := js.now.Shard, j.withheld
	switch {
	case s.PrimaryTerm != j.primaryTerm:
	case s.Synced && s.MayRecord && w.word == Paused:
		j.withheld = withheld{}
		js.tryPause(j)
	case s.Synced && (j.granted() || s.MayRecord):
		j.withheld, j.heardMs = withheld{}, js.now.Ms
		js.send(j, w.word)
	case js.now.Ms < w.untilMs:
	case j.granted():
		js.end(j, Failed, whyUnconfirmed)
	case s.Synced:
		js.fail(j, whyYielding)
	default:
		js.fail(j, whyNotSynced(s.Lagging))
	}
}

// tryFinish ends an export in a strict cluster that has sent GrantFailover, once the target has hung up or lingerMs has
// passed.
func (js *Jobs) tryFinish(j *Job, hungUp bool) {
	if js.now.Shard != nil && j.withheld.word == "" && (hungUp || js.now.Ms-j.heardMs >= lingerMs) {
		js.end(j, Success, "")
	}
}

// reviewInShard ends j if the server's term as primary has ended, or the other end's, or if j's slots have changed in
// the map.
func (js *Jobs) reviewInShard(j *Job) {
	switch s := js.now.Shard; {
	case j.Tracked:
		if s.MayRecord {
			js.fail(j, whyPromoted)
		}
	case j.granted():
		if s.PrimaryTerm != j.primaryTerm && j.withheld.word != "" {
			js.end(j, Failed, whyUnconfirmed)
		}
	case s.PrimaryTerm != j.primaryTerm:
		js.fail(j, whyYielding)
	case js.isPeerReplaced(j):
		js.fail(j, whyPeerReplaced)
	case j.Export && !s.Map.MayGive(j.record):
		js.fail(j, whyNotMine)
	case !j.Export && j.State == FailoverRequested && !s.Map.Has(j.record):
		js.fail(j, whyNotSources)
	}
}

// isPeerReplaced reports whether the other end of j has ceased to be its shard's primary. If that server is frozen or
// cut off, its connection stays open, and the slots' writers would wait for it.
func (js *Jobs) isPeerReplaced(j *Job) bool {
	peer := js.now.View.Node(j.peer())
	if peer == nil {
		return false
	}
	j.hasPeerLed = j.hasPeerLed || !peer.Replica // The bus may have yet to show a new primary as one.
	return j.hasPeerLed && peer.Replica
}

// Withdraw fails the exports to shard that include any of slots and are not committed yet. That shard is about to be
// told that it was not given those slots, which must stay true.
func (js *Jobs) Withdraw(now Now, shard string, slots *slot.Set) []Action {
	js.now = now
	for _, j := range slices.Clone(js.running) {
		if j.Export && !j.granted() && j.record.Runs[0].Peer == shard && j.Slots.Meets(slots) {
			js.fail(j, whyTargetLost)
		}
	}
	return js.take()
}

// Importing returns the slots of the imports whose outcome is still expected on their connection.
func (js *Jobs) Importing() *slot.Set {
	slots := new(slot.Set)
	for _, j := range js.running {
		isLate := j.State == FailoverRequested && j.deciding() && js.now.Ms.MsSince(j.heardMs) >= grantLateMs
		if !j.Export && !j.Tracked && !isLate {
			slots.Join(j.Slots)
		}
	}
	return slots
}

// Moving reports whether a running job includes any of slots.
func (js *Jobs) Moving(slots *slot.Set) bool {
	return slices.ContainsFunc(js.running, func(j *Job) bool { return j.Slots.Meets(slots) })
}

// Request returns the command with which a source begins a job at its target.
func (j *Job) Request() []string {
	if j.record.Shard == "" {
		return j.Announcement()
	}
	return append(j.Announcement(), "OFFER", j.record.String())
}

// Unclaimed returns the slots of an import whose keys may be deleted with the job: those that this node does not own,
// and that its slot map does not list as Prepared or Superseded.
func (j *Job) Unclaimed(now Now) *slot.Set {
	kept := now.View.Myself.Slots
	if s := now.Shard; s != nil && s.Map != nil {
		kept = *s.Map.Owned
		kept.Join(s.Map.Prepared)
		kept.Join(s.Map.Superseded)
	}
	slots := *j.Slots
	for n := range kept.All() {
		slots.Remove(n)
	}
	return &slots
}
