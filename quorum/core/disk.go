package core

import (
	"slices"
	"time"

	"valkey/quorum/core/wire"
)

// Disk says how well the disks keep up, as far as a member can tell. All values but DiskOthersStuck describe the
// member's own disk.
type Disk uint8

// The states of a disk, from good to bad.
const (
	DiskOK Disk = iota
	// DiskSlow says that a sync takes more than half a second. Decisions are still made, each a sync or two later.
	DiskSlow
	// DiskStuck says that a write has been running for ten seconds. This member neither votes nor leads.
	DiskStuck
	// DiskOthersStuck says that a majority answers, but has stored no entry for ten seconds. Heartbeats need no disk.
	DiskOthersStuck
)

// diskQueue orders a member's writes. One is under way at a time, and all batches that arrive meanwhile go into the
// next, so a slow disk causes larger writes and no backlog.
//
// A batch that changes only the commit index is lazy: nothing waits for it, since the leader repeats that index. It
// goes with the next write, or alone after a tick.
type diskQueue struct {
	writing []write
	waiting []write
	// since is when the current write began, or when the last one ended.
	since time.Duration
	// took is the duration of the last write, capped at diskStuck.
	took time.Duration
	// ticked is set if a tick has passed since the last write began.
	ticked bool
}

// write is a batch, and the callbacks to run once it is durable.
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

// next begins a write if one is due, and returns its batches. On a slow disk a lazy batch is delayed, so that it does
// not hold up entries that may follow. An empty batch is written now and then, to see whether a slow disk has
// recovered.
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

// written completes the current write and runs its callbacks. If the process was paused meanwhile, the write's duration
// says nothing about the disk and is ignored.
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

// diskRace compares a leader's disk with the group's, by timing one entry at a time. Handing leadership over helps only
// if the other voters commit much sooner without this disk: on a shared slow volume it would only add elections.
type diskRace struct {
	// index is the entry being timed, or 0 for none.
	index uint64
	began time.Duration
	// committed is when the other voters had committed the entry, or 0 if they have not yet.
	committed time.Duration
}

// lost updates the race from the leader's last, last durable and last committed log indexes. It reports whether the
// other voters are more than diskRatio times as quick as this disk.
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
