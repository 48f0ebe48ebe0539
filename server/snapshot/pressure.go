package snapshot

import (
	"fmt"
	"slices"
	"time"

	"valkey/store"
)

// pressure tracks how far writes have added old values faster than the job can write or spill them. The engine lock
// guards it.
type pressure struct {
	// debt is how many bytes were added above limits.slowFrom that no writer has waited for yet.
	debt int
	// overdraft is how many bytes were added since the job's memory was last below limits.slowFrom.
	overdraft int64
}

// inMemory returns the bytes that are in memory only for the job: queued drafts, orphans and kept pieces.
func (j *Job) inMemory() int64 { return j.queue.bytes.Load() + j.queue.kept.bytes.Load() }

// Pace implements store.Pacer. A pinned value that was deleted costs nothing until writes need its memory, so writers
// are throttled as the store grows.
func (j *Job) Pace(grown int) {
	if grown > 0 {
		j.press(grown)
	}
	j.unpin()
}

// changing keeps a copy of the bytes between from and to of a pinned value, which a write is about to change. It is a
// store.Changing.
func (j *Job) changing(p *store.Pinned, from, to int) {
	k := &j.queue.kept
	k.follow(p)
	for number := from / keptBytes; number*keptBytes < to && j.failed.Load() == nil; number++ {
		if added := k.keep(pieceID{p, number}); added > 0 {
			j.press(added)
		}
	}
}

// pushKeys queues the draft of whole keys. Each of its pinned values counts as an old value once its key is deleted or
// overwritten.
func (j *Job) pushKeys() {
	pins := slices.Clone(j.draft.Pins()) // Clone the list, since the goroutines may reuse the draft at once.
	c := j.queue.push(j.draft, j.draftKeys, nil, false)
	for _, p := range pins {
		p.WhenOrphaned(func() {
			j.queue.kept.follow(p)
			j.queue.orphan(c, p)
			j.press(0)
		})
	}
}

// press is called after a write has added the given number of bytes to the job's memory. As old values pile up, it
// first starts spilling them, then slows the writer, and finally fails the job.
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
	case added > 0 && j.o.Room != nil && !j.o.Room(2*added): // Leave a margin, since the next write may be as large.
		j.fail(j.behind(ErrNoRoom))
	}
}

// behind adds the reason to err if the spill file could not be created.
func (j *Job) behind(err error) error {
	if why := j.spiller.unusable.Load(); why != nil {
		return fmt.Errorf("%w: %w", err, *why)
	}
	return err
}

// awaitSpiller waits for up to limit, without releasing the engine lock, until the spiller has caught up or has nothing
// left to move.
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
