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

// The purposes of a snapshot.
const (
	Save    Kind = iota // an RDB file, as for BGSAVE
	Sync                // a diskless full sync of replicas
	Rewrite             // the base of the append-only file
	Export              // the keys of slots that move to another node
)

// among reports whether k is in kinds. An empty list stands for every kind but Export, which never makes another
// snapshot wait.
func (k Kind) among(kinds []Kind) bool {
	return len(kinds) == 0 && k != Export || slices.Contains(kinds, k)
}

// Jobs runs the background snapshots, and keeps their statistics for INFO. The engine lock guards it.
type Jobs struct {
	*server
	running []runningJob
	// next is the index in running of the job that had the last time slice, for round-robin.
	next int

	// sliceEnd is when the last time slice ended.
	sliceEnd time.Time
	// commands is the server's count of executed commands at the last call of slice.
	commands uint64
	// busyUntil is until when clients count as active, so that slices are spaced out. Each new command extends it.
	busyUntil time.Time

	// count is the number of snapshots started, for INFO. CONFIG RESETSTAT clears it.
	count int64
	// ended is the number of snapshots that have ended.
	ended        int64
	latestStall  time.Duration
	oldBytesPeak int64

	// files counts the temporary files so far, to give each a unique name.
	files int
	// bornEmpty is true if the server started without data, or lost it in a failed restore, and has had no full sync or
	// restore since. Snapshots carry it as snapshot.EmptyStart, so that a replica can refuse to be wiped.
	bornEmpty bool
	// unplaced is the Unix save time of the RDB file loaded at startup, if that file had no replication position, and
	// otherwise 0. Snapshots carry it as snapshot.UnplacedStart.
	unplaced int64
	// keyDelay mirrors rdb-key-save-delay for the snapshot goroutines, which do not hold the engine lock.
	keyDelay atomic.Int64
}

type runningJob struct {
	kind  Kind
	job   *snapshot.Job
	done  func(snapshot.Result)
	began time.Time
}

const (
	// jobSlice is the longest time for which a snapshot walks the keys under the engine lock. It bounds the delay that a
	// client sees.
	jobSlice = 300 * time.Microsecond
	// clientShare limits a snapshot's slices to 1/clientShare of the time while clients are active. That also throttles
	// the encoding goroutine, which gets only a chunk or two per slice, so a save leaves clients a core even on a small
	// machine.
	clientShare = 4
	// busyFor is how long after a command its client is expected to send more.
	busyFor = 20 * time.Millisecond
)

// Start begins a snapshot of the current data, which Step then advances. When it ends, done is called under the engine
// lock.
func (j *Jobs) Start(kind Kind, o snapshot.Options, done func(snapshot.Result)) (*snapshot.Job, error) {
	job, err := snapshot.Start(o)
	if err != nil {
		return nil, err
	}
	j.count++
	j.running = append(j.running, runningJob{kind, job, done, time.Now()})
	j.wake()
	if kind == Save || kind == Sync { // A rewrite is announced later, once the AOF has switched to its new file.
		j.announce(observe.BackgroundSave, nil)
	}
	return job, nil
}

// Ended counts the snapshots that have ended. A caller that waits for a snapshot checks again when the count grows.
func (j *Jobs) Ended() int64 { return j.ended }

// reap removes job if it has ended, and passes its result to the job's callback.
func (j *Jobs) reap(job runningJob) {
	r, over := job.job.Done()
	if !over {
		return
	}
	j.running = slices.DeleteFunc(j.running, func(o runningJob) bool { return o.job == job.job })
	j.latestStall = r.LongestStall
	j.ended++
	j.oldBytesPeak = max(j.oldBytesPeak, r.OldBytes)
	// Valkey reports a snapshot's stall under this name, because its fork causes the stall.
	j.engine.Metrics.LatencyEvent("fork", r.LongestStall)
	if job.kind != Export {
		j.announce(observe.BackgroundEnded, r.Err)
	}
	job.done(r)
}

func (j *Jobs) runs(kinds []Kind) bool {
	return slices.ContainsFunc(j.running, func(r runningJob) bool { return r.kind.among(kinds) })
}

// Step gives one time slice to the next running snapshot, round-robin. Only the first loop's tick calls it, after
// replies have been sent. While clients are active, it leaves pauses between slices.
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

// slice returns how long a snapshot may run now (0 if it must wait), and whether clients are active. commands is the
// server's total of executed commands.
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

// Abort cancels the snapshots of the given kinds, and reports whether there were any. No kinds means all but Export.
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

// End cancels all snapshots when the server stops, and waits for them to finish. It takes the engine lock itself.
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
