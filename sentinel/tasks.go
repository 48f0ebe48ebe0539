package sentinel

import (
	"maps"
	"time"

	"valkey/frontend/command"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// taskTerm is how long a task's lease lasts after its last renewal. Another task may then take it.
const taskTerm = 10 * time.Second

var taskSub = sub("task", -5, "9.1.0", "Holds the lease of an operator's task, or records its outcome.", task,
	primaryName,
	command.OneOf("step", command.Token("hold", "HOLD"), command.Token("end", "END"), command.Token("backup", "BACKUP")),
	command.Str("holder"), command.Str("outcome").Opt())

// renewals records when the leases of operators' tasks were last renewed, on this sentinel's monotonic clock.
type renewals struct {
	// since is when the ledger was last restored, or contact with a majority regained. Renewals before then may have been
	// missed, so no lease lapses until taskTerm later.
	since time.Time
	// last holds the time of the last renewal, by the name of the primary.
	last map[string]time.Time
}

func (r *renewals) note(name string, now time.Time) {
	if _, known := r.last[name]; !known {
		maps.DeleteFunc(r.last, func(name string, _ time.Time) bool { return r.lapsed(name, now) })
	}
	r.last[name] = now
}

func (r *renewals) lapsed(name string, now time.Time) bool {
	return min(now.Sub(r.since), now.Sub(r.last[name])) > taskTerm
}

// task answers SENTINEL TASK once the Raft group has agreed to it.
func task(c *call) error {
	record, err := parseTask(c)
	if err != nil {
		return err
	}
	s := c.s
	holds := record.Step == ledger.TaskHolds
	if holder := s.ledger.TaskHolder(record.Name); holds && holder != "" && holder != record.Holder {
		if !s.renewals.lapsed(record.Name, time.Now()) {
			return s.checkLease(record)
		}
		record.Lapsed = holder
	}
	req, a, ok := s.ask(func(req uint64) monitor.Event { return monitor.RecordTask{Req: req, Task: record} })
	if ok {
		return answer(c.Reply, a)
	}
	s.wishes[req] = c.wait()
	if holds {
		s.wishes[req].verify = func() error { return s.checkLease(record) }
	}
	return nil
}

func parseTask(c *call) (ledger.Task, error) {
	record := ledger.Task{Ref: ledger.Ref{Name: string(c.Argv[2])}, Holder: string(c.Argv[4])}
	switch n := len(c.Argv); {
	case n == 5 && c.Is(3, "hold"):
		record.Step = ledger.TaskHolds
	case n == 6 && c.Is(3, "end"):
		record.Step, record.Outcome = ledger.TaskEnds, string(c.Argv[5])
	case n == 6 && c.Is(3, "backup"):
		record.Step, record.Outcome = ledger.TaskBackedUp, string(c.Argv[5])
	default:
		return record, errTaskUsage
	}
	if record.Holder == "" || max(len(record.Holder), len(record.Outcome)) > ledger.ReasonBytesMax {
		return record, errTaskText
	}
	return record, clean(c, 4, "SENTINEL TASK")
}

// checkLease returns nil if t.Holder holds the lease, and otherwise an error that says why not.
func (s *Sentinel) checkLease(t ledger.Task) error {
	switch holder := s.ledger.TaskHolder(t.Name); {
	case holder == t.Holder:
		return nil
	case s.ledger.TaskEnded(t.Name, t.Holder):
		return errTaskEnded
	default:
		return explained(errTaskRuns, holder)
	}
}
