package ledger

import (
	"slices"
	"strings"
)

// TaskStep is what a Task says.
type TaskStep uint8

// The steps.
const (
	TaskHolds    TaskStep = iota // The holder takes the lease, or renews it.
	TaskEnds                     // The holder gives it up.
	TaskBackedUp                 // A backup has succeeded, which needs no lease.
)

// The decisions that tasks leave in a history.
const (
	WhatTask    = "task"
	WhatTaskEnd = "task-end"
	WhatBackup  = "backup"
)

// Task is a step of an operator's task. A primary has one lease, so that such tasks run one after the other.
//
// It is the only record that needs no level: the task that upgrades a fleet must not close the way back. Older members
// pass over it, which is safe because it changes nothing but the history, whose form they know and which no other
// decision reads. For the same reason it stands alone in its entry, and enters the hash chain as a refused entry does.
// A member that has its snapshot from an older one learns of a lease at the next renewal.
type Task struct {
	Ref
	Step    TaskStep
	Holder  string // This names one run of a task.
	Outcome string // TaskEnds and TaskBackedUp have one.
	Lapsed  string // The proposer of TaskHolds has heard no renewal from this holder for a whole term.
}

func (r *Task) code(c *codec) {
	c.ref(&r.Ref)
	small(c, &r.Step, TaskBackedUp+1)
	c.text(&r.Holder)
	c.text(&r.Outcome)
	c.text(&r.Lapsed)
}

func isTask(r Record) bool { return r.kind() == kindTask }

func (r *Task) apply(l *Ledger, e *entry) error {
	p, err := l.open(e, r.Ref)
	if err != nil {
		return err
	}
	note := func(what, detail string) {
		l.remember(r.Name, Decision{Index: e.index, At: e.at, By: e.by, Epoch: p.ConfigEpoch, What: what, Detail: detail})
	}
	switch holder := l.TaskHolder(r.Name); {
	case r.Holder == "" || max(len(r.Holder), len(r.Outcome)) > ReasonBytesMax:
		return refuse("a holder of %d bytes with an outcome of %d", len(r.Holder), len(r.Outcome))
	case r.Step == TaskBackedUp:
		l.forgetBackup(r.Name)
		note(WhatBackup, r.Holder+": "+r.Outcome)
	case holder == r.Holder && r.Step == TaskEnds:
		note(WhatTaskEnd, r.Holder+": "+r.Outcome)
	case holder == r.Holder: // A renewal leaves no line.
	case r.Step == TaskEnds, l.TaskEnded(r.Name, r.Holder), holder != "" && holder != r.Lapsed:
		return refuse("the lease of %q is not for %q", r.Name, r.Holder)
	default:
		if holder != "" {
			note(WhatTaskEnd, holder+": it has fallen silent")
		}
		note(WhatTask, r.Holder)
	}
	e.task = r
	return nil
}

// forgetBackup keeps scheduled backups from crowding the failovers out of a history.
func (l *Ledger) forgetBackup(name string) {
	h := l.history[name]
	if i := slices.IndexFunc(h, func(d Decision) bool { return d.What == WhatBackup }); i >= 0 {
		l.historyBytes -= h[i].size()
		l.history[name] = slices.Delete(h, i, i+1)
	}
}

// TaskHolder is the task that has a primary's lease, or "". The ledger has no clock, so the lease may have lapsed.
func (l *Ledger) TaskHolder(name string) string {
	for _, d := range slices.Backward(l.history[name]) {
		switch d.What {
		case WhatTask:
			return d.Detail
		case WhatTaskEnd:
			return ""
		}
	}
	return ""
}

// TaskEnded reports whether a holder has had the lease. It never gets it again: another task may have run since.
func (l *Ledger) TaskEnded(name, holder string) bool {
	prefix := holder + ": "
	return slices.ContainsFunc(l.history[name], func(d Decision) bool {
		return d.What == WhatTaskEnd && strings.HasPrefix(d.Detail, prefix)
	})
}
