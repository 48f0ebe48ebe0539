package snapshot

import (
	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/rdb"
)

// saveAside leaves a library's value to the store's worker, which fills a line of the queue with it. The worker never
// waits for room, since the library's clients wait for the worker.
func (j *Job) saveAside(db int, e store.Entry) {
	line, first := j.queue.begin(), j.queue.empty()
	j.selectDB(first, db)
	parts := first.OpenOpaque(e, j.o.Aging, int(j.o.limits.draft), func(full *rdb.Draft) *rdb.Draft {
		j.queue.push(full, 0, line, false)
		wake.Up(j.wake)
		return j.queue.empty()
	})
	at := store.KeyRef{DB: db, Key: e.Key()}
	j.o.Store.OpaqueWorker().SaveAside(store.ModuleWriter{To: parts}, at, e.Opaque(), func() {
		j.queue.push(parts.Close(), 1, line, true)
		wake.Up(j.wake)
	})
}

// stepCut walks some entries further.
func (j *Job) stepCut(entries int) (more bool) {
	if j.draining {
		return j.cut.Step(entries)
	}
	j.o.Store.WithSavesAside(func() { more = j.cut.Step(entries) })
	return more
}

// awaitsWorker reports whether the walk has to wait for the store's worker, which then wakes it.
func (j *Job) awaitsWorker() bool {
	worker := j.o.Store.OpaqueWorker()
	switch {
	case worker == nil:
		return false
	case j.draining:
		worker.AwaitSaves()
		return false
	}
	return worker.Occupied(j.cut, j.notify)
}
