package search

import (
	"cmp"
	"context"
	"slices"

	"valkey/internal/clock"
	"valkey/server/search/plan"
)

// Turn is a command's position in an index's queue of changes. Waiting for it lets the command see all earlier writes.
// The wait ends (the turn opens) once every change made before the command has been handed to the indexing worker, and
// the backfill of existing keys has ended.
type Turn struct {
	ix *Index
	// hold runs a function under the engine lock. With [Access.Inline] the caller has the lock already, so hold just calls
	// the function.
	hold func(func())
	// pool is the index's reader semaphore. It is nil with [Access.Inline], where the read runs under the engine lock.
	pool *pool

	// nowMs is the Unix time at which the command began to wait. It waits until the keys and fields that had expired by
	// then have been removed from the index.
	nowMs clock.Wall
	// pushed is how many changes had been queued (Index.dirty.pushed) when the command began to wait. It waits until that
	// many have left the queue (Index.dirty.popped).
	pushed uint64
	// partial is true if the command does not wait for the backfill, the initial indexing of existing keys.
	partial bool
	// moves is Registry.moves as it was at the start. It is valid only if maySeeMoves is set, which needs a cluster.
	moves       uint64
	maySeeMoves bool

	opened chan struct{}
	// batch is the number of the last batch that the worker must apply before the command reads.
	// It is valid once opened is closed.
	batch    uint64
	progress Progress
	err      error
}

// Access says how a command waits for earlier writes to reach the index; see [Turn].
type Access struct {
	// Inline is for a command that cannot wait, such as one in a transaction. The pending indexing work and all later use
	// of the turn then happen synchronously, under the engine lock.
	Inline bool
	// Partial means that the turn does not wait for the backfill. It is for commands that only report on the index.
	Partial bool
}

// Enter takes a turn, with which a command reads the index once all earlier changes have reached it. The caller holds
// the engine lock.
func (ix *Index) Enter(a Access) *Turn {
	r := ix.registry
	r.followTopology()
	r.recount(ix)
	ix.readers.resize(cmp.Or(int(r.server.Config.SearchReaderThreads), r.procs))
	t := &Turn{
		ix: ix, hold: func(f func()) { f() }, nowMs: r.server.Wall(), pushed: ix.dirty.pushed, partial: a.Partial,
		moves: r.moves, maySeeMoves: r.view != nil && !a.Inline, opened: make(chan struct{}),
	}
	if !a.Inline {
		t.hold, t.pool = r.server.Workers.Hold, &ix.readers
	}
	b := &ix.backfill
	switch {
	case ix.dropped:
		t.open(ErrDropped)
		return t
	case ix.admit(t):
		return t
	case a.Inline && !a.Partial && b.active() && ix.unscanned() > inlineScanMax:
		t.open(errPartial(ix, "a transaction or script cannot wait for it"))
		return t
	}
	ix.turns = append(ix.turns, t)
	r.schedule(ix)
	for a.Inline && slices.Contains(ix.turns, t) {
		if _, err := ix.worker.read(context.Background(), ix.submitted, func(*plan.Fields) {}); err != nil {
			ix.leave(t)
			t.open(err)
			break
		}
		steps := 0
		ix.step(func() bool { steps++; return steps >= batchChanges })
	}
	return t
}

// admit ends the wait of the command t if the index has caught up with it, or with an error if the backfill is paused.
// It reports whether the wait has ended.
func (ix *Index) admit(t *Turn) bool {
	incomplete := ix.backfill.active() && !t.partial
	switch {
	case incomplete && ix.registry.paused:
		t.open(errPartial(ix, "is paused because used memory is above 'maxmemory'"))
	case incomplete, ix.dirty.popped < t.pushed, ix.docs.due(t.nowMs) != nil, !ix.submitBatch():
		return false
	default:
		t.batch, t.progress = ix.submitted, ix.Progress()
		t.open(nil)
	}
	return true
}

func (ix *Index) leave(t *Turn) {
	ix.turns = slices.DeleteFunc(ix.turns, func(o *Turn) bool { return o == t })
}

func (t *Turn) open(err error) {
	t.err = err
	close(t.opened)
}

// wait waits until the index has received all changes that precede the command, and takes the index's reader semaphore.
func (t *Turn) wait(ctx context.Context) (leave func(), err error) {
	waiting := &t.ix.registry.Counts.Waiting
	waiting.Add(1)
	defer waiting.Add(-1)
	select {
	case <-t.opened:
	case <-ctx.Done():
		return nil, t.giveUp()
	}
	if t.err != nil || t.pool == nil {
		return func() {}, t.err
	}
	return t.pool.enter(ctx)
}

// giveUp removes a timed-out turn from the index's queue. It returns ErrTimeout, or a more specific error if the turn
// was waiting for the backfill.
func (t *Turn) giveUp() error {
	var err error = ErrTimeout
	t.hold(func() {
		t.ix.leave(t)
		if t.ix.backfill.active() && !t.partial && !t.ix.dropped {
			err = errPartial(t.ix, "did not end within the timeout")
		}
	})
	return err
}

// HaveSlotsMoved reports whether this shard has gained or lost whole slots since the turn was taken. It takes the
// engine lock.
func (t *Turn) HaveSlotsMoved() (moved bool) {
	r := t.ix.registry
	if t.maySeeMoves {
		t.hold(func() {
			r.followTopology()
			moved = r.moves != t.moves
		})
	}
	return moved
}

// Report is an index's backfill progress and statistics.
type Report struct {
	Progress
	plan.Stats
}

// Report waits for the turn and returns the index's progress and statistics.
func (t *Turn) Report(ctx context.Context) (r Report, err error) {
	if err = t.Read(ctx, func(f *plan.Fields) { r.Stats = f.Stats() }); err == nil {
		r.Progress = t.progress
	}
	return r, err
}

// Read waits until the index reflects all earlier writes, and calls f with the per-field indexes, which f must not
// change or retain.
func (t *Turn) Read(ctx context.Context, f func(*plan.Fields)) error {
	leave, err := t.wait(ctx)
	if err != nil {
		return err
	}
	defer leave()
	_, err = t.ix.worker.read(ctx, t.batch, f)
	return err
}
