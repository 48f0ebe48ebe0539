package ledger

import (
	"slices"
	"strings"
)

// TaskStep is the event that a Task record reports.
type TaskStep uint8

// The steps of a task.
const (
	TaskHolds    TaskStep = iota // The holder takes the lease, or renews it.
	TaskEnds                     // The holder gives up the lease.
	TaskBackedUp                 // A backup has succeeded, which needs no lease.
)

// The values of [Decision.What] that Task records add to a primary's history.
const (
	WhatTask    = "task"
	WhatTaskEnd = "task-end"
	WhatBackup  = "backup"
)

// Task records a step of an operator's task, such as a fleet upgrade. A primary has one task lease, so that tasks run
// one after the other.
//
// The record needs no raised format version (level), because the task that upgrades a fleet must not
// rule out a downgrade. Members of older releases skip it. That is safe because it changes only the decision history,
// whose format they know and on which no other record depends. Because they skip it, it must be alone in its log entry,
// and it enters the ledger's hash chain as a refused entry does. A member that got its snapshot from an older member
// learns of a lease at the next renewal.
type Task struct {
	Ref
	Step TaskStep
	// Holder identifies one run of a task.
	Holder string
	// Outcome describes the result, for TaskEnds and TaskBackedUp.
	Outcome string
	// Lapsed, for TaskHolds, names the current holder if the proposer has heard no renewal from it for a whole lease term.
	// Holder may then take the lease over.
	Lapsed string
}

func (r *Task) code(c *codec) {
	c.ref(&r.Ref)
	small(c, &r.Step, TaskBackedUp+1)
	c.text(&r.Holder)
	c.text(&r.Outcome)
	c.text(&r.Lapsed)
}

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
		l.forgetDecision(r.Name, WhatBackup) // Scheduled backups must not crowd out the failovers.
		note(WhatBackup, r.Holder+": "+r.Outcome)
	case holder == r.Holder && r.Step == TaskEnds:
		note(WhatTaskEnd, r.Holder+": "+r.Outcome)
	case holder == r.Holder: // A renewal adds nothing to the history.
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

// TaskEnded reports whether holder has had the task lease (the exclusive right to change the fleet) and lost it or
// given it up. Such a holder never gets the lease again, since another task may have run meanwhile.
func (l *Ledger) TaskEnded(name, holder string) bool {
	prefix := holder + ": "
	return slices.ContainsFunc(l.history[name], func(d Decision) bool {
		return d.What == WhatTaskEnd && strings.HasPrefix(d.Detail, prefix)
	})
}
