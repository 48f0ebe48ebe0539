package scripts

import (
	"fmt"
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// Job is a script in the queue. Only the queue changes it.
type Job struct {
	monitor.Script
	Running bool
	// PID is 0 while the script has no process.
	PID int
	// At is when the script started or, if it is not running, when it is due.
	At time.Duration
	// Tries counts the attempts started so far.
	Tries  int
	killed bool
}

// lane holds the scripts of one kind.
type lane struct {
	// jobs is ordered oldest first, and includes the running ones.
	jobs    []*Job
	running int
}

// Queue holds a sentinel's waiting and running scripts. All times are the monitor's: durations since its start.
type Queue struct {
	// lanes holds the client reconfiguration scripts at index 0, and the notification scripts at index 1.
	lanes   [2]lane
	timings monitor.Timings
	report  func(monitor.Emit)
}

// New makes an empty queue. Its methods call report with the events that Valkey has for scripts.
func New(report func(monitor.Emit)) *Queue {
	return &Queue{timings: monitor.DefaultTimings(), report: report}
}

// SetTimings changes how long a script may run, and the delay before its second try.
func (q *Queue) SetTimings(t monitor.Timings) { q.timings = t }

func (q *Queue) lane(s monitor.Script) *lane {
	if s.Reconfig {
		return &q.lanes[0]
	}
	return &q.lanes[1]
}

// Add queues a script. It returns the one that was dropped to make room, or nil.
func (q *Queue) Add(s monitor.Script, now time.Duration) (dropped *Job) {
	l := q.lane(s)
	if len(l.jobs) == queueMax {
		dropped = l.jobs[slices.IndexFunc(l.jobs, func(j *Job) bool { return !j.Running })]
		l.remove(dropped)
	}
	l.jobs = append(l.jobs, &Job{Script: s, At: now})
	return dropped
}

func (l *lane) remove(j *Job) {
	i := slices.Index(l.jobs, j)
	l.jobs = slices.Delete(l.jobs, i, i+1)
}

// Next returns a script to start now, or nil. The owner answers with Started, with Postpone, or with Ended if the
// program cannot be run.
func (q *Queue) Next(now time.Duration) *Job {
	for i := range q.lanes {
		l := &q.lanes[i]
		if l.running == RunningMax {
			continue
		}
		if k := slices.IndexFunc(l.jobs, func(j *Job) bool { return !j.Running && j.At <= now }); k >= 0 {
			j := l.jobs[k]
			j.Running, j.At = true, now
			j.Tries++
			l.running++
			return j
		}
	}
	return nil
}

// Started records a script's process.
func (q *Queue) Started(j *Job, pid int) {
	j.PID = pid
	q.emit(monitor.Debug, "+script-child", "%d", pid)
}

// Postpone records that the system lacked the resources to start the script's process. That counts as a try.
func (q *Queue) Postpone(j *Job, now time.Duration) {
	q.emit(monitor.Warning, "-script-error", "%s 99 0", j.Path)
	q.release(j, j.Tries < triesMax, now+forkDelay)
}

// Ended records a script's exit code, or the signal that ended it.
func (q *Queue) Ended(j *Job, code, signal int, now time.Duration) {
	if j.PID != 0 {
		q.emit(monitor.Debug, "-script-child", "%d %d %d", j.PID, code, signal)
	}
	retry := (signal != 0 || code == 1) && j.Tries < triesMax
	if !retry && (signal != 0 || code != 0) {
		q.emit(monitor.Warning, "-script-error", "%s %d %d", j.Path, signal, code)
	}
	q.release(j, retry, now+q.timings.ScriptRetryDelay<<(j.Tries-1))
}

// release marks j as no longer running. If retry is set, j is due again at the time at; otherwise it leaves the queue.
func (q *Queue) release(j *Job, retry bool, at time.Duration) {
	l := q.lane(j.Script)
	l.running--
	j.Running = false
	j.killed = false
	j.PID = 0
	j.At = at
	if !retry {
		l.remove(j)
	}
}

// Overdue returns the scripts that have run too long, which the owner must kill. Each is returned only once.
func (q *Queue) Overdue(now time.Duration) (late []*Job) {
	for _, l := range q.lanes {
		for _, j := range l.jobs {
			if j.Running && !j.killed && now >= j.At+q.timings.ScriptMaxRuntime {
				q.emit(monitor.Warning, "-script-timeout", "%s %d", j.Path, j.PID)
				j.killed = true
				late = append(late, j)
			}
		}
	}
	return late
}

// Deadline returns the next time at which a script becomes due or overdue. ok is false if nothing can happen before the
// next Add or Ended.
func (q *Queue) Deadline() (at time.Duration, ok bool) {
	for _, l := range q.lanes {
		for _, j := range l.jobs {
			due := j.At
			switch {
			case j.killed, !j.Running && l.running == RunningMax:
				continue
			case j.Running:
				due += q.timings.ScriptMaxRuntime
			}
			if !ok || due < at {
				at, ok = due, true
			}
		}
	}
	return at, ok
}

// Counts returns how many scripts run, and how many there are in all.
func (q *Queue) Counts() (running, all int) {
	return q.lanes[0].running + q.lanes[1].running, len(q.lanes[0].jobs) + len(q.lanes[1].jobs)
}

// Jobs returns all scripts: the reconfigurations, then the notifications, oldest first.
func (q *Queue) Jobs() []*Job { return slices.Concat(q.lanes[0].jobs, q.lanes[1].jobs) }

func (q *Queue) emit(level monitor.Level, name, format string, args ...any) {
	q.report(monitor.Emit{Level: level, Name: name, Payload: fmt.Sprintf(format, args...)})
}
