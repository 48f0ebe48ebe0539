package core

import (
	"slices"
	"time"

	"valkey/quorum/core/wire"
)

// Disk says how the disks keep up, as far as a member can tell. All but the last value are about its own.
type Disk uint8

// The states of a disk, from good to bad.
const (
	DiskOK    Disk = iota
	DiskSlow       // a sync takes more than half a second: decisions come, each later by a sync or two
	DiskStuck      // a write has not ended for ten seconds: this member neither votes nor leads
	// DiskOthersStuck says that a majority answers, but has stored no entry for ten seconds. Heartbeats need no disk.
	DiskOthersStuck
)

// diskQueue orders a member's writes. One is under way at a time, and all that come meanwhile go into the next, so a
// slow disk makes larger writes and no backlog.
//
// A batch that changes only the commit index is lazy: nothing waits for it, since a leader repeats that index. It goes
// with the next write, or alone after a tick.
type diskQueue struct {
	writing []write
	waiting []write
	since   time.Duration // when the write under way began, or the last one ended
	took    time.Duration // by the last write, at most diskStuck
	ticked  bool          // since the last write began
}

// write is a batch and what is to be done when it is durable.
type write struct {
	batch wire.Batch
	then  []func()
	lazy  bool
}

func (q *diskQueue) put(w write) {
	if last := len(q.waiting) - 1; w.lazy && last >= 0 && q.waiting[last].lazy {
		q.waiting = q.waiting[:last]
	}
	q.waiting = append(q.waiting, w)
}

// afterDurable calls f when all batches but the lazy ones are durable, which may be at once.
func (q *diskQueue) afterDurable(f func()) {
	for _, list := range [][]write{q.waiting, q.writing} {
		for i, w := range slices.Backward(list) {
			if !w.lazy {
				list[i].then = append(w.then, f)
				return
			}
		}
	}
	f()
}

// next begins a write if one is due. On a slow disk a lazy batch stays out of the way of entries that may follow, and
// an empty batch is written now and then to see whether the disk has recovered.
func (q *diskQueue) next(now time.Duration) (batches []wire.Batch) {
	if len(q.writing) > 0 {
		return nil
	}
	idle := now - q.since
	if len(q.waiting) == 0 && q.took > diskSlow && idle >= diskProbeEvery {
		q.put(write{})
	}
	urgent := slices.ContainsFunc(q.waiting, func(w write) bool { return !w.lazy })
	if lazyDue := len(q.waiting) > 0 && q.ticked && idle >= 2*q.took; !urgent && !lazyDue {
		return nil
	}
	q.writing = q.waiting
	q.waiting = nil
	q.since = now
	q.ticked = false
	for _, w := range q.writing {
		batches = append(batches, w.batch)
	}
	return batches
}

// written ends the write under way. Its duration says nothing about the disk if the process was paused meanwhile.
func (q *diskQueue) written(now time.Duration, paused bool) {
	q.took = min(q.age(now), diskStuck)
	if paused {
		q.took = 0
	}
	done := q.writing
	q.writing, q.since = nil, now
	for _, w := range done {
		for _, f := range w.then {
			f()
		}
	}
}

// age is how long the write under way has taken so far; 0 without one.
func (q *diskQueue) age(now time.Duration) time.Duration {
	if len(q.writing) == 0 {
		return 0
	}
	return now - q.since
}

func (q *diskQueue) health(now time.Duration) Disk {
	switch age := q.age(now); {
	case age > diskStuck:
		return DiskStuck
	case max(age, q.took) > diskSlow:
		return DiskSlow
	}
	return DiskOK
}

// diskRace compares a leader's disk with the group's, one entry at a time. Handing over helps only where the other
// voters commit much sooner without this disk: on a shared slow volume it would only add elections.
type diskRace struct {
	index     uint64 // the entry being timed; 0 if there is no such entry
	began     time.Duration
	committed time.Duration // when the others had committed it; 0 is not yet
}

// lost takes the end of the leader's log and how much of it is durable and committed. It reports whether the others
// are quicker by diskRatio.
func (r *diskRace) lost(now time.Duration, last, durable, commit uint64) bool {
	if durable >= r.index {
		*r = diskRace{}
		if durable < last {
			r.index, r.began = last, now
		}
	}
	if r.index != 0 && r.committed == 0 && commit >= r.index {
		r.committed = now
	}
	return r.committed != 0 && now-r.began > diskRatio*(r.committed-r.began)
}
