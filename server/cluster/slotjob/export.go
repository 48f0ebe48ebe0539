package slotjob

import (
	"fmt"
	"slices"

	"valkey/internal/splitmix"
	"valkey/server/cluster/topology"
)

// claimWaitMs is the minimum time that writes stay paused after the source has granted the slots, so that the target
// can announce over the cluster bus that it owns them.
const claimWaitMs = 2000

// Export starts the jobs that the arguments of CLUSTER MIGRATESLOTS ask for. On an error it starts none.
func (js *Jobs) Export(now Now, args [][]byte) ([]Action, error) {
	js.now = now
	if err := now.mayBegin(); err != nil {
		return nil, err
	}
	jobs, err := js.parseExports(args)
	if err != nil {
		return nil, err
	}
	for _, j := range jobs {
		r := &js.random
		j.Name = fmt.Sprintf("%016x%016x%08x", splitmix.Next(r), splitmix.Next(r), uint32(splitmix.Next(r)))
		j.Export = true
		j.Source = now.View.Myself.ID
		j.State = Connecting
		js.add(j)
		js.note("Exporting slots for CLUSTER MIGRATESLOTS: %s", j)
		js.act(Action{Verb: Dial, Job: j})
	}
	return js.take(), nil
}

// Cancel is CLUSTER CANCELSLOTMIGRATIONS. An export that has granted the failover may still succeed.
func (js *Jobs) Cancel(now Now) ([]Action, error) {
	js.now = now
	if exports, _ := js.Running(); !exports {
		return nil, errNoMigrations
	}
	for _, j := range slices.Clone(js.running) {
		switch {
		case j.granted():
			j.cancelling = true
		case j.Export:
			js.end(j, Cancelled, "")
		}
	}
	return js.take(), nil
}

func (js *Jobs) advanced(j *Job, to State) {
	js.enter(j, to)
	if to == WaitingToSnapshot {
		j.pingedMs = js.now.Ms
		js.send(j, Ack) // The target starts its own acks once it gets this one.
	}
}

// trySnapshot starts the next waiting export's snapshot. Only one runs at a time, since the store supports few
// concurrent snapshots, and saves and full syncs need the others.
func (js *Jobs) trySnapshot() {
	in := func(s State) int { return slices.IndexFunc(js.running, func(j *Job) bool { return j.State == s }) }
	if next := in(WaitingToSnapshot); next >= 0 && in(Snapshotting) < 0 {
		js.enter(js.running[next], Snapshotting)
		js.act(Action{Verb: Snapshot, Job: js.running[next]})
	}
}

// sourceHeard handles the target's message w on the source of a slot migration. It reports false if the job does not
// expect w in its current state.
func (js *Jobs) sourceHeard(j *Job, w Word) bool {
	switch {
	case w == RequestPause && j.State == Replicating:
		js.enter(j, WaitingToPause)
		js.trySourceDisks(j)
		js.tryPause(j)
	case w == RequestFailover && j.State == FailoverPaused && js.now.Ms >= j.heldUntilMs:
		js.fail(j, whyUnpaused)
	case w == RequestFailover && j.State == FailoverPaused && js.now.Yielding:
		js.fail(j, whyYielding)
	case w == RequestFailover && j.State == FailoverPaused && js.now.Shard != nil:
		js.give(j)
	case w == RequestFailover && j.State == FailoverPaused:
		j.heldUntilMs = max(j.heldUntilMs, js.now.Ms+claimWaitMs)
		js.send(j, GrantFailover)
		js.enter(j, FailoverGranted)
	default:
		return false
	}
	return true
}

// tryPause pauses writes to an export's slots once its connection has caught up, so that the pause is brief.
func (js *Jobs) tryPause(j *Job) {
	lags := js.now.BacklogBytesMax >= 0 && j.BacklogBytes > js.now.BacklogBytesMax
	if j.State != WaitingToPause || j.withheld.word != "" || lags || js.now.Yielding || js.now.PreventPause {
		return
	}
	j.heldUntilMs = js.now.Ms.AddMs(js.now.PauseMs)
	js.send(j, Paused)
	// Matched by Valkey's tests: "Pausing writes (remaining_repl_size is 0) to allow slot migration".
	js.note("Pausing writes (remaining_repl_size is %d) to allow slot migration %s to complete",
		j.BacklogBytes, j)
	js.enter(j, FailoverPaused)
}

func (js *Jobs) pauseEnded(j *Job) {
	if !j.granted() {
		js.fail(j, whyStreamTooSlow)
		return
	}
	js.act(Action{Verb: Warn, Text: fmt.Sprintf("Write loss risk! The target of slot migration %s has not claimed the "+
		"slots in time. If it does so later, the writes that this node accepts from now on are lost", j)})
	if j.cancelling {
		js.end(j, Cancelled, "")
	} else {
		js.end(j, Failed, whyNoClaim)
	}
}

func (js *Jobs) reviewExport(j *Job) {
	switch owner := ownerOf(js.now.View, j.Slots); {
	case owner == js.now.View.Myself:
	case owner != nil && j.granted() && js.isTarget(j, owner):
		js.end(j, Success, "")
	default:
		js.end(j, Failed, whyNotMine)
	}
}

// isTarget reports whether n is the target of export j, or has replaced the target in a failover.
func (js *Jobs) isTarget(j *Job, n *topology.Node) bool {
	target := js.now.View.Node(j.Target)
	return target != nil && (n == target || n.ShardID == target.ShardID && n.ShardID != js.now.View.Myself.ShardID)
}
