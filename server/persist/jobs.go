package persist

import (
	"slices"
	"sync/atomic"
	"time"

	"valkey/internal/clock"
	"valkey/server/engine/observe"
	"valkey/server/snapshot"
)

// Kind says what a snapshot is for.
type Kind uint8

// The kinds.
const (
	Save    Kind = iota // a file: BGSAVE
	Sync                // replicas
	Rewrite             // the base of the append-only file
	Export              // the keys of slots that move to another node
)

// among reports whether it is one of some kinds. None stands for all but Export, which nothing waits for.
func (k Kind) among(kinds []Kind) bool {
	return len(kinds) == 0 && k != Export || slices.Contains(kinds, k)
}

// Jobs are the snapshots that are being made, and how they have kept others waiting. Guarded by the engine lock.
type Jobs struct {
	*server
	running []runningJob
	next    int // whose turn it is

	sliceEnd  time.Time // of the latest slice
	commands  uint64    // that clients had had executed at the last look
	busyUntil time.Time // for as long as slices keep apart, unless more commands come

	count        int64 // since the start
	ended        int64 // of them
	latestStall  time.Duration
	oldBytesPeak int64

	files     int          // temporary ones until now
	bornEmpty bool         // there was no data at the start, and none was copied since: the head of a snapshot says so
	unplaced  int64        // see snapshot.UnplacedStart; 0 for none
	keyDelay  atomic.Int64 // rdb-key-save-delay, for the goroutines
}

type runningJob struct {
	kind  Kind
	job   *snapshot.Job
	done  func(snapshot.Result)
	began time.Time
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

// Start starts a snapshot of now and has it stepped to its end. Then done is called, under the engine lock.
func (j *Jobs) Start(kind Kind, o snapshot.Options, done func(snapshot.Result)) (*snapshot.Job, error) {
	job, err := snapshot.Start(o)
	if err != nil {
		return nil, err
	}
	j.count++
	j.running = append(j.running, runningJob{kind, job, done, time.Now()})
	j.wake()
	if kind == Save || kind == Sync { // a rewrite is announced when the log has switched to its new file
		j.announce(observe.BackgroundSave, nil)
	}
	return job, nil
}

// Ended counts the snapshots that are over: who waited for one looks again when it has grown.
func (j *Jobs) Ended() int64 { return j.ended }

// reap removes a job if it is over, and reports its result.
func (j *Jobs) reap(job runningJob) {
	r, over := job.job.Done()
	if !over {
		return
	}
	j.running = slices.DeleteFunc(j.running, func(o runningJob) bool { return o.job == job.job })
	j.latestStall = r.LongestStall
	j.ended++
	j.oldBytesPeak = max(j.oldBytesPeak, r.OldBytes)
	j.engine.Metrics.LatencyEvent("fork", r.LongestStall) // in Valkey, the fork is what stalls clients
	if job.kind != Export {
		j.announce(observe.BackgroundEnded, r.Err)
	}
	job.done(r)
}

func (j *Jobs) runs(kinds []Kind) bool {
	return slices.ContainsFunc(j.running, func(r runningJob) bool { return r.kind.among(kinds) })
}

// Step walks: one slice for the job whose turn it is. It runs when replies have been sent, in the first loop's tick
// alone. While clients have work of their own, slices keep apart.
func (j *Jobs) Step(nowMs clock.Instant) (nextMs clock.Instant, more bool) {
	if len(j.running) == 0 {
		return 0, false
	}
	slice, busy := j.slice(time.Now(), j.engine.Stats.Commands)
	if slice == 0 {
		return nowMs + 1, false
	}
	for tries := len(j.running); tries > 0 && !more && len(j.running) > 0; tries-- {
		j.next = (j.next + 1) % len(j.running)
		r := j.running[j.next]
		more = r.job.Step(slice)
		j.reap(r)
	}
	j.sliceEnd = time.Now()
	if busy && more {
		return nowMs + 1, false
	}
	return 0, more
}

// slice says how long a slice may take now, 0 for none yet, and whether clients have work of their own. commands is how
// many they have had executed.
func (j *Jobs) slice(now time.Time, commands uint64) (d time.Duration, busy bool) {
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
func (j *Jobs) Abort(err error, kinds ...Kind) bool {
	found := false
	for _, r := range slices.Clone(j.running) {
		if r.kind.among(kinds) {
			r.job.Abort(err)
			found = true
		}
	}
	return found
}

// End gives up all snapshots at the end of the server and waits until they are gone.
func (j *Jobs) End() {
	j.engine.Lock()
	defer j.engine.Unlock()
	for len(j.running) > 0 {
		r := j.running[0]
		r.job.Abort(ErrUnwanted)
		r.job.Drain()
		j.reap(r)
	}
}
