package snapshot

import (
	"fmt"
	"slices"
	"time"

	"valkey/store"
)

// pressure is what a job knows of the writes that add old values faster than they leave. The engine lock guards it.
type pressure struct {
	debt      int   // bytes that were added above limits.slowFrom, and not waited for yet
	overdraft int64 // all bytes that were added since the job was last below it
}

// inMemory returns the bytes that the job keeps in memory and no key has.
func (j *Job) inMemory() int64 { return j.queue.bytes.Load() + j.queue.kept.bytes.Load() }

// Pace implements store.Pacer. A pinned value that was deleted costs nothing until writes need its room, so they pay
// for it as they take more.
func (j *Job) Pace(grown int) {
	if grown > 0 {
		j.press(grown)
	}
	j.unpin()
}

// changing keeps the pieces of a pinned value that a write is about to change: store.Changing.
func (j *Job) changing(p *store.Pinned, from, to int) {
	k := &j.queue.kept
	k.follow(p)
	for number := from / keptBytes; number*keptBytes < to && j.failed.Load() == nil; number++ {
		if added := k.keep(pieceID{p, number}); added > 0 {
			j.press(added)
		}
	}
}

// pushKeys queues the draft of whole keys. Its pinned values count as old values from when their keys give them up.
func (j *Job) pushKeys() {
	pins := slices.Clone(j.draft.Pins()) // the goroutines may reuse the draft at once
	c := j.queue.push(j.draft, j.draftKeys, nil, false)
	for _, p := range pins {
		p.WhenOrphaned(func() {
			j.queue.kept.follow(p)
			j.queue.orphan(c, p)
			j.press(0)
		})
	}
}

// press follows every write that adds some bytes to memory. As old values pile up, it has them spilled, then slows the
// writer, and at last gives the job up.
func (j *Job) press(added int) {
	l, p := &j.o.limits, &j.pressure
	if j.walking || j.failed.Load() != nil {
		return
	}
	if j.inMemory() <= l.spillFrom {
		*p = pressure{}
		return
	}
	j.spiller.ask()
	if j.inMemory() > l.slowFrom {
		p.debt += added
		p.overdraft += int64(added)
	}
	if int64(p.debt) >= l.draft {
		j.awaitSpiller(min(time.Duration(p.debt)*waitPerByte, waitMax))
		p.debt = 0
	}
	if j.inMemory() <= l.slowFrom {
		*p = pressure{}
	}
	switch {
	case min(p.overdraft, j.inMemory()-j.queue.opaque.Load()) > l.memory:
		j.fail(j.behind(ErrBehind))
	case added > 0 && j.o.Room != nil && !j.o.Room(2*added): // the next write may be as large
		j.fail(j.behind(ErrNoRoom))
	}
}

// behind adds to an error why nothing is spilled, if that is so.
func (j *Job) behind(err error) error {
	if why := j.spiller.unusable.Load(); why != nil {
		return fmt.Errorf("%w: %w", err, *why)
	}
	return err
}

// awaitSpiller keeps the engine lock for a limited time, until the spiller has caught up or has nothing left to move.
func (j *Job) awaitSpiller(limit time.Duration) {
	start, timer := time.Now(), time.NewTimer(limit)
	defer timer.Stop()
	for waits := true; waits && j.inMemory() > j.o.limits.slowFrom && j.spiller.busy(); {
		select {
		case <-j.spiller.progress:
		case <-j.quit:
			waits = false
		case <-timer.C:
			waits = false
		}
	}
	j.result.LongestStall = max(j.result.LongestStall, time.Since(start))
}
