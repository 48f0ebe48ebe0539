package slotjob

import (
	"slices"

	"valkey/internal/slot"
)

// Import starts the job that receives slots from another node. args are the arguments of that node's CLUSTER SYNCSLOTS
// ESTABLISH.
func (js *Jobs) Import(now Now, args [][]byte) (*Job, []Action, error) {
	js.now = now
	if err := now.mayBegin(); err != nil {
		return nil, nil, err
	}
	j, err := parseImport(args)
	if err == nil {
		err = js.checkImport(j)
	}
	if err != nil {
		return nil, nil, err
	}
	j.Target, j.State = now.View.Myself.ID, WaitingForAck
	js.add(j)
	js.note("Importing slots: %s", j)
	js.act(Action{Verb: DropKeys, Job: j}) // Leftovers of an abandoned key-by-key migration would mix with the import.
	js.act(Action{Verb: Announce, Job: j})
	return j, js.take(), nil
}

func (js *Jobs) checkImport(j *Job) error {
	v := js.now.View
	source := v.Node(j.Source)
	switch {
	case j.Source == "":
		return errSyntax
	case js.now.Shard != nil:
		return js.accept(j)
	case j.record.Shard != "":
		return errSyntax
	case source == nil:
		return errUnknownSource
	case source == v.Myself:
		return errSourceIsMyself
	case js.named(j.Name) != nil && len(js.overlapping(j.Ranges)) == 0:
		return errNameInUse
	case len(js.overlapping(j.Ranges)) > 0:
		return errImporting
	}
	owner, err := commonOwner(v, j.Ranges)
	if err == nil && owner != source {
		return errOtherOwner
	}
	return err
}

// targetHeard handles w on the target. It reports false if the import does not expect w in its current state.
func (js *Jobs) targetHeard(j *Job, w Word) bool {
	switch {
	case js.now.Shard != nil:
		return js.targetHeardInShard(j, w)
	case w == SnapshotEOF && j.State == ReceivingSnapshot:
		js.enter(j, WaitingForPaused)
		js.withhold(j, RequestPause, js.now.TimeoutMs)
	case w == Paused && j.State == WaitingForPaused:
		js.enter(j, FailoverRequested)
		// Wait for the replicas for only half of the source's pause, so that the target, which knows the reason, times out
		// first.
		js.withhold(j, RequestFailover, js.now.PauseMs/2)
	case w == GrantFailover && j.State == FailoverRequested && j.deciding():
		js.enter(j, FailoverGranted)
		js.tryTakeOver(j)
	default:
		return false
	}
	return true
}

func (js *Jobs) tryTakeOver(j *Job) {
	switch {
	case j.Export || j.State != FailoverGranted || js.now.PreventFailover:
	case js.now.Shard != nil:
		js.complete(j)
	default:
		js.act(Action{Verb: TakeOver, Job: j})
		js.end(j, Success, "")
	}
}

func (js *Jobs) reviewImport(j *Job) {
	me := js.now.View.Myself
	switch {
	case j.Tracked && me.Replica:
	case j.Tracked:
		js.fail(j, whyPromoted)
	case me.Replica:
		js.abandon(j)
	default:
		if owner := ownerOf(js.now.View, j.Slots); owner == me {
			js.fail(j, whyMine)
		} else if owner == nil || owner.ID != j.Source {
			js.fail(j, whyNotSources)
		}
	}
}

// abandon closes an import's connection on a server that is no longer allowed to delete the imported keys, and from
// then on only tracks the job. The next primary deletes the keys and ends the job, or sends a full sync.
func (js *Jobs) abandon(j *Job) {
	j.Tracked, j.withheld = true, withheld{}
	js.enter(j, OccurringOnPrimary)
	js.act(Action{Verb: HangUp, Job: j})
}

// Track records an import that an ESTABLISH in the replication stream or the AOF announces. The topology may have
// changed since it was written, so nothing is checked against it.
func (js *Jobs) Track(now Now, args [][]byte) ([]Action, error) {
	js.now = now
	j, err := parseImport(args)
	if err != nil {
		return nil, err
	}
	js.track(j.Name, j.Ranges)
	return js.take(), nil
}

func (js *Jobs) track(name string, ranges []slot.Range) {
	js.untrack(js.overlapping(ranges), Failed, whySuperseded)
	j := &Job{Name: name, Ranges: ranges, State: OccurringOnPrimary, Tracked: true}
	js.add(j)
	js.note("Importing slots: %s", j)
}

// untrack ends jobs in state s without deleting their keys, which the replication stream or the loaded file takes care
// of.
func (js *Jobs) untrack(jobs []*Job, s State, why string) {
	for _, j := range jobs {
		js.enter(j, s)
		j.Message = why
		js.running = slices.DeleteFunc(js.running, func(other *Job) bool { return other == j })
		js.act(Action{Verb: HangUp, Job: j})
	}
}

// Finish handles CLUSTER SYNCSLOTS FINISH, which ends an import recorded by [Jobs.Track]. It takes effect only if
// replayed from the primary or the AOF. An unknown job is then no error, since loading a snapshot has already ended it.
func (js *Jobs) Finish(now Now, args [][]byte, replayed bool) ([]Action, error) {
	js.now = now
	f, err := parseFinish(args)
	if err != nil {
		return nil, err
	}
	switch j := js.named(f.name); {
	case j == nil && !replayed:
		return nil, errNoSuchJob
	case !replayed:
		return nil, errNotPrimarysWord
	case j != nil && j.Tracked:
		js.untrack([]*Job{j}, f.state, f.message)
	}
	return js.take(), nil
}

// Stored is a running import, as recorded in a snapshot.
type Stored struct {
	Name   string
	Ranges []slot.Range
}

// Loaded replaces the running imports with those of a snapshot that was just loaded.
func (js *Jobs) Loaded(now Now, imports []Stored) []Action {
	js.now = now
	js.untrack(js.Imports(), Failed, whyLoaded)
	for _, stored := range imports {
		js.track(stored.Name, stored.Ranges)
	}
	return js.take()
}

func (js *Jobs) named(name string) *Job {
	for _, j := range js.running {
		if j.Name == name {
			return j
		}
	}
	return nil
}

// overlapping returns the running imports that have a slot in ranges.
func (js *Jobs) overlapping(ranges []slot.Range) []*Job {
	slots := slot.SetOf(ranges...)
	return slices.DeleteFunc(js.Imports(), func(j *Job) bool { return !j.Slots.Meets(slots) })
}
