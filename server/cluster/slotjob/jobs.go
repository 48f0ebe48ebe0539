package slotjob

import (
	"fmt"
	"iter"
	"slices"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
)

// ackPeriodMs is the interval between the Acks by which each end shows that it is alive.
const ackPeriodMs = 1000

// Jobs are the migrations of one node. The zero value has none.
type Jobs struct {
	// running holds the jobs that have not ended, oldest first.
	running []*Job
	// log holds the jobs that CLUSTER GETSLOTMIGRATIONS lists, running or ended, oldest first.
	log []*Job

	now     Now
	actions []Action
	random  uint64
}

// New returns a Jobs without any job. Job names are drawn from seed, which must be unpredictable.
func New(seed uint64) *Jobs { return &Jobs{random: seed} }

// All yields the running jobs and the ended ones still in the log, newest first.
func (js *Jobs) All() iter.Seq2[int, *Job] { return slices.Backward(js.log) }

// Len returns how many jobs All yields.
func (js *Jobs) Len() int { return len(js.log) }

// Running reports whether there are exports, and imports, that have not ended.
func (js *Jobs) Running() (exports, imports bool) {
	for _, j := range js.running {
		exports, imports = exports || j.Export, imports || !j.Export
	}
	return exports, imports
}

// Imports returns the imports that have not ended. The keys of their slots are hidden from clients.
func (js *Jobs) Imports() []*Job {
	return slices.DeleteFunc(slices.Clone(js.running), func(j *Job) bool { return j.Export })
}

// Held returns the slots whose writes must be paused, and when the last of those pauses expires.
func (js *Jobs) Held() (slots slot.Set, untilMs clock.Instant) {
	for _, j := range js.running {
		if j.heldUntilMs != 0 {
			slots.Join(j.Slots)
			untilMs = max(untilMs, j.heldUntilMs)
		}
	}
	return slots, untilMs
}

// Grants returns the slots that targets have been told to take.
func (js *Jobs) Grants() (grants []topology.Grant) {
	for _, j := range js.running {
		if j.granted() {
			grants = append(grants, topology.Grant{To: j.Target, Slots: j.Slots})
		}
	}
	return grants
}

// Deciding reports whether a move can no longer be called off at this node, and has not ended yet.
func (js *Jobs) Deciding() bool { return slices.ContainsFunc(js.running, (*Job).deciding) }

// Step applies event to j. It does nothing if j has ended, or is an import that this node does not run itself
// ([Job.Tracked]).
func (js *Jobs) Step(now Now, j *Job, event Event) []Action {
	js.now = now
	if j.Ended() || j.Tracked {
		return nil
	}
	switch e := event.(type) {
	case Advanced:
		js.advanced(j, e.To)
	case SnapshotPostponed:
		js.enter(j, WaitingToSnapshot)
	case SnapshotSent:
		j.OldBytes = e.OldBytes
		js.enter(j, Replicating)
	case Lagging:
		j.BacklogBytes = e.Bytes
		js.tryPause(j)
	case Received:
		j.heardMs = now.Ms
	case Heard:
		js.heard(j, e.Word)
	case Closed:
		js.closed(j)
	case Broken:
		js.fail(j, e.Why)
	}
	if _, postponed := event.(SnapshotPostponed); !postponed {
		js.trySnapshot()
	}
	return js.take()
}

func (js *Jobs) heard(j *Job, w Word) {
	switch {
	case w == Capabilities:
	case w == Ack:
		j.AckedMs, j.heardMs = js.now.Wall, js.now.Ms
		if j.State == WaitingForAck {
			js.enter(j, ReceivingSnapshot)
		}
	case !w.Known():
		js.fail(j, whyUnknownWord)
	case j.Export && js.sourceHeard(j, w), !j.Export && js.targetHeard(j, w):
	default:
		js.act(Action{Verb: Warn, Text: fmt.Sprintf("Slot migration %s received %s in state %s", j, w, j.State)})
		js.fail(j, whyWrongState)
	}
}

func (js *Jobs) closed(j *Job) {
	if j.Export {
		js.fail(j, whyTargetLost)
	} else {
		js.fail(j, whySourceLost)
	}
}

// Tick sends Acks, fails the jobs that have timed out, and trims the log. It must not be called during a load.
func (js *Jobs) Tick(now Now) []Action {
	js.now = now
	for _, j := range slices.Clone(js.running) {
		switch {
		case j.Tracked && now.leads():
			js.fail(j, whyRestarted)
		case j.Tracked:
		case j.heldUntilMs != 0 && now.Ms >= j.heldUntilMs:
			js.pauseEnded(j)
		case j.granted():
			js.tryFinish(j, false)
		case now.Ms.MsSince(j.heardMs) > now.TimeoutMs, js.holdsInVain(j):
			js.fail(j, whySilent)
		default:
			js.ping(j)
			js.tryPause(j)
			js.tryTakeOver(j)
		}
	}
	js.trySnapshot()
	excess := len(js.log) - now.LogMax
	js.log = slices.DeleteFunc(js.log, func(j *Job) bool {
		if excess <= 0 || !j.Ended() {
			return false
		}
		excess--
		return true
	})
	return js.take()
}

// Idle reports whether Tick has nothing to do.
func (js *Jobs) Idle(logMax int) bool { return len(js.running) == 0 && len(js.log) <= logMax }

// ping sends an Ack if one is due. None is sent during the handshake, where the source must read the reply to ESTABLISH
// first, nor during the snapshot, which needs the connection to itself.
func (js *Jobs) ping(j *Job) {
	switch j.State {
	case Connecting, Authenticating, Establishing, Snapshotting, WaitingForAck:
	default:
		if js.now.Ms-j.pingedMs >= ackPeriodMs {
			j.pingedMs = js.now.Ms
			js.send(j, Ack)
		}
	}
}

// Review ends the jobs that a new topology has completed or made impossible.
func (js *Jobs) Review(now Now) []Action {
	js.now = now
	for _, j := range slices.Clone(js.running) {
		switch {
		case now.Shard != nil:
			js.reviewInShard(j)
		case j.Export:
			js.reviewExport(j)
		default:
			js.reviewImport(j)
		}
	}
	return js.take()
}

// AllSlots is the slot argument of Flushed for a flush of all slots.
const AllSlots = -1

// Flushed fails the jobs that move slot n, whose keys are about to be deleted. An import that this node does not run
// itself ([Job.Tracked]) is left for the primary to end.
func (js *Jobs) Flushed(now Now, n int) []Action {
	js.now = now
	for _, j := range slices.Clone(js.running) {
		if !j.Tracked && (n == AllSlots || j.Slots.Has(n)) {
			js.fail(j, whyFlushed)
		}
	}
	return js.take()
}

func (js *Jobs) add(j *Job) {
	ms, wall := js.now.Ms, js.now.Wall
	j.Slots = slot.SetOf(j.Ranges...)
	j.CreatedMs = wall
	j.UpdatedMs = wall
	j.AckedMs = wall
	j.heardMs = ms
	j.pingedMs = ms
	js.log = slices.DeleteFunc(js.log, func(old *Job) bool { return old.Name == j.Name && old.Ended() })
	js.running, js.log = append(js.running, j), append(js.log, j)
}

func (js *Jobs) enter(j *Job, s State) {
	js.note("Slot move %s passes from %s to %s", j, j.State, s)
	j.State, j.UpdatedMs = s, js.now.Wall
}

// fail ends j as failed, unless it is an export that has already allowed the target to take over the slots. The target
// may own them by now, so the paused writes must wait until it announces that, or until the pause expires.
func (js *Jobs) fail(j *Job, why string) {
	switch {
	case j.granted():
		js.act(Action{Verb: HangUp, Job: j})
		js.tryFinish(j, true)
	case !j.Export && js.now.Shard != nil && !js.now.leads():
		js.abandon(j)
	default:
		js.end(j, Failed, why)
	}
}

func (js *Jobs) end(j *Job, s State, why string) {
	j.State = s
	j.Message = why
	j.UpdatedMs = js.now.Wall
	j.heldUntilMs = 0
	j.withheld = withheld{}
	j.BacklogBytes = 0
	js.running = slices.DeleteFunc(js.running, func(other *Job) bool { return other == j })
	js.act(Action{Verb: HangUp, Job: j})
	if s == Failed {
		js.act(Action{Verb: Warn, Text: fmt.Sprintf("Slot migration %s has ended (%s): %s", j, s, why)})
	} else {
		js.note("Slot migration %s has ended (%s)", j, s)
	}
	if j.Export || !js.now.leads() {
		return
	}
	if s == Failed {
		js.act(Action{Verb: DropKeys, Job: j})
	}
	js.act(Action{Verb: Announce, Job: j})
}

func (js *Jobs) send(j *Job, w Word) { js.act(Action{Verb: Send, Job: j, Word: w}) }

func (js *Jobs) note(format string, args ...any) {
	js.act(Action{Verb: Note, Text: fmt.Sprintf(format, args...)})
}

func (js *Jobs) act(a Action) { js.actions = append(js.actions, a) }

func (js *Jobs) take() []Action {
	actions := js.actions
	js.actions = nil
	return actions
}

// moving returns the running export (or import, if export is false) that includes slot n, or nil.
func (js *Jobs) moving(export bool, n int) *Job {
	for _, j := range js.running {
		if j.Export == export && j.Slots.Has(n) {
			return j
		}
	}
	return nil
}

// ownerOf returns the node that owns all of slots, or nil if there is no single owner.
func ownerOf(v *topology.View, slots *slot.Set) (owner *topology.Node) {
	for n := range slots.All() {
		if v.Owner(n) == nil || owner != nil && v.Owner(n) != owner {
			return nil
		}
		owner = v.Owner(n)
	}
	return owner
}
