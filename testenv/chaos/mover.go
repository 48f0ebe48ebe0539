package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	// movePauseMax is the longest pause between two moves from one shard.
	movePauseMax = 300 * time.Millisecond
	// neighboursMax is how many slots on each side of a chosen slot may move with it.
	neighboursMax = 200
)

// mover keeps moving slots from each shard to the others, mostly slots that clients are using. It does not wait for a
// move to end, so moves overlap and run in opposite directions. A move may be refused or fail.
type mover struct {
	shards []*ha.Fleet
	seed   uint64
	// began is the start time of the run, on which the names of the objects depend.
	began time.Time

	// held prevents new moves while it is true.
	held             atomic.Bool
	begun, completed atomic.Int64
}

func (m *mover) run(ctx context.Context) {
	var sources sync.WaitGroup
	for i := range m.shards {
		sources.Go(func() { m.giveAway(ctx, i) }) // The goroutine ends with ctx.
	}
	sources.Wait()
}

// giveAway keeps moving slots away from the shard at index from, until ctx ends.
func (m *mover) giveAway(ctx context.Context, from int) {
	rng := rand.New(rand.NewPCG(^m.seed, uint64(from)))
	var last ha.Run // last holds the slots of the latest move, and their version when it began.
	for testenv.Pause(ctx, time.Duration(rng.Int64N(int64(movePauseMax)))) == nil {
		source, err := m.shards[from].Leading()
		if err != nil {
			continue
		}
		runs, err := ha.SlotMap(source)
		if err != nil {
			continue
		}
		if last.Version > 0 && runs.Of(last.First).Version > last.Version {
			m.completed.Add(1)
			last = ha.Run{}
		}
		owned := runs.Owned()
		to := (from + 1 + rng.IntN(len(m.shards)-1)) % len(m.shards)
		target, err := m.shards[to].Leading()
		if err != nil || len(owned) == 0 || m.held.Load() {
			continue
		}
		slots := m.choose(owned, rng)
		if ha.BeginMove(source, target, slots) == nil {
			m.begun.Add(1)
			last = ha.Run{Range: slots, Version: runs.Of(slots.First).Version}
		}
	}
}

// choose returns a range of owned slots around a slot that clients are using. One time in four, or if no such slot is
// owned, it picks a random range.
func (m *mover) choose(owned []slot.Range, rng *rand.Rand) slot.Range {
	within := owned[rng.IntN(len(owned))]
	middle := within.First + rng.IntN(within.Last-within.First+1)
	if rng.IntN(4) > 0 {
		used := m.keysInUse()
		for _, i := range rng.Perm(len(used)) {
			n := slot.Of([]byte(used[i]))
			if at := slices.IndexFunc(owned, func(r slot.Range) bool { return r.First <= n && n <= r.Last }); at >= 0 {
				within, middle = owned[at], n
				break
			}
		}
	}
	return slot.Range{
		First: max(within.First, middle-rng.IntN(neighboursMax)),
		Last:  min(within.Last, middle+rng.IntN(neighboursMax)),
	}
}

func (m *mover) keysInUse() (keys []string) {
	for part := range journalsMax {
		keys = append(keys, partKey(journalKey, part), partKey(listKey, part))
	}
	for _, k := range kinds {
		// The keys that are checked for linearizability get extra weight: there are fewer of them than journal keys, and
		// their checks are the most sensitive.
		keys = append(keys, slices.Repeat([]string{objectName(k, time.Since(m.began))}, len(kinds))...)
	}
	return keys
}
