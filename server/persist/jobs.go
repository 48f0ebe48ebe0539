package persist

import (
	"slices"
	"time"

	"valkey/server/snapshot"
)

// Kind says what a snapshot is for.
type Kind uint8

// The kinds.
const (
	Save    Kind = iota // a file: BGSAVE
	Sync                // replicas
	Rewrite             // the base of the append-only file
)

// jobs are the snapshots that are being made, and how they have kept others waiting. Guarded by the engine lock.
type jobs struct {
	running []runningJob
	next    int // whose turn it is

	sliceEnd  time.Time // of the latest slice
	commands  uint64    // that clients had had executed at the last look
	busyUntil time.Time // for as long as slices keep apart, unless more commands come

	count        int64 // since the start
	ended        int64 // of them
	latestStall  time.Duration
	oldBytesPeak int64
}

type runningJob struct {
	kind Kind
	job  *snapshot.Job
	done func(snapshot.Result)
}

const (
	// jobSlice is how long a slice of a walk takes at most: a client waits that much longer.
	jobSlice = 300 * time.Microsecond
	// clientShare is the part of the time that slices take while clients have work of their own: one in so many. It holds
	// back the encoding goroutine as well, which gets a draft or two per slice and rests in between: so a save leaves a
	// core of a small machine to those who are waiting for a reply.
	clientShare = 4
	// busyFor is how long after a command its client is expected to send more.
	busyFor = 20 * time.Millisecond
)

// StartJob starts a snapshot of now and has it stepped to its end. Then done is called, under the engine lock.
func (s *Storage) StartJob(kind Kind, o snapshot.Options, done func(snapshot.Result)) (*snapshot.Job, error) {
	job, err := snapshot.Start(o)
	if err != nil {
		return nil, err
	}
	s.jobs.count++
	s.jobs.running = append(s.jobs.running, runningJob{kind, job, done})
	s.wake()
	return job, nil
}

// Ended counts the snapshots that are over: who waited for one looks again when it has grown.
func (s *Storage) Ended() int64 { return s.jobs.ended }

// reap removes a job if it is over, and reports its result.
func (s *Storage) reap(job runningJob) {
	r, over := job.job.Done()
	if !over {
		return
	}
	j := &s.jobs
	j.running = slices.DeleteFunc(j.running, func(o runningJob) bool { return o.job == job.job })
	j.latestStall = r.LongestStall
	j.ended++
	j.oldBytesPeak = max(j.oldBytesPeak, r.OldBytes)
	s.engine.LatencyEvent("fork", r.LongestStall) // what a fork is to Valkey: the time that a snapshot holds everybody up
	job.done(r)
}

// Running reports whether a snapshot of one of some kinds is being made; without a kind, whether any is.
func (s *Storage) Running(kinds ...Kind) bool {
	if s.schedule.Log.Rewriting && (len(kinds) == 0 || slices.Contains(kinds, Rewrite)) {
		return true // also before its snapshot begins, and while its files take their places
	}
	return slices.ContainsFunc(s.jobs.running, func(r runningJob) bool {
		return len(kinds) == 0 || slices.Contains(kinds, r.kind)
	})
}

// Step walks: one slice for the job whose turn it is. It runs when replies have been sent, in the first loop's tick
// alone. While clients have work of their own, slices keep apart.
func (s *Storage) Step(nowMs int64) (nextMs int64, more bool) {
	j := &s.jobs
	if len(j.running) == 0 {
		return 0, false
	}
	slice, busy := j.slice(time.Now(), s.engine.Stats.Commands)
	if slice == 0 {
		return nowMs + 1, false
	}
	for tries := len(j.running); tries > 0 && !more && len(j.running) > 0; tries-- {
		j.next = (j.next + 1) % len(j.running)
		r := j.running[j.next]
		more = r.job.Step(slice)
		s.reap(r)
	}
	j.sliceEnd = time.Now()
	if busy && more {
		return nowMs + 1, false
	}
	return 0, more
}

// slice says how long a slice may take now, 0 for none yet, and whether clients have work of their own. commands is how
// many they have had executed.
func (j *jobs) slice(now time.Time, commands uint64) (d time.Duration, busy bool) {
	if commands != j.commands {
		j.commands, j.busyUntil = commands, now.Add(busyFor)
	}
	if !now.Before(j.busyUntil) {
		return jobSlice, false
	}
	if d = min(jobSlice, now.Sub(j.sliceEnd)/clientShare); d < jobSlice/2 {
		return 0, true
	}
	return d, true
}

// Abort gives up all snapshots, or those of some kinds, and reports whether there were any.
func (s *Storage) Abort(err error, kinds ...Kind) bool {
	found := false
	for _, r := range slices.Clone(s.jobs.running) {
		if len(kinds) == 0 || slices.Contains(kinds, r.kind) {
			r.job.Abort(err)
			found = true
		}
	}
	return found
}

// EndJobs gives up all snapshots at the end of the server and waits until they are gone.
func (s *Storage) EndJobs() {
	s.engine.Lock()
	defer s.engine.Unlock()
	for len(s.jobs.running) > 0 {
		r := s.jobs.running[0]
		r.job.Abort(ErrUnwanted)
		r.job.Drain()
		s.reap(r)
	}
}
