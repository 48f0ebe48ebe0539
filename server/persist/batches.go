package persist

import (
	"time"

	"valkey/configs"
	"valkey/internal/clock"
)

// This file ties batches of commands to the AOF: their writes are committed before their replies leave.

// Locked runs f under the engine lock, as a separate batch. Any goroutine but an event loop may call it. When it
// returns, the changes made by f are as durable as appendfsync promises.
func (a *Appender) Locked(f func()) {
	a.Lock(false)
	f()
	a.Unlock()
}

// Lock takes the engine lock and begins a batch, as Locked does. With try, it returns false instead of waiting.
func (a *Appender) Lock(try bool) bool {
	switch {
	case !try:
		a.engine.LockIdle()
	case !a.engine.Front.TryLock():
		return false
	case a.engine.Busy():
		a.engine.Unlock()
		return false
	}
	a.engine.Begin(clock.Read())
	return true
}

// Unlock ends the batch that Lock began: it releases the engine lock and commits the AOF.
func (a *Appender) Unlock() {
	a.Release()
	a.Commit()
	a.wake() // The loop's tick finishes the batch, and sends any output to clients.
}

// Release records the replication position in the AOF and releases the engine lock, and does nothing else. It replaces
// Unlock for a caller that has ended the batch of commands itself, and will call Commit.
func (a *Appender) Release() {
	a.markLog()
	a.engine.Unlock()
}

// Commit makes what a batch has changed as durable as its replies promise. It runs outside the engine lock and before
// the replies are written.
func (a *Appender) Commit() { a.aof.Commit() }

// CommitQuietly is Commit for a replica's stream, which acknowledges the fsync itself and so wakes no event loop.
func (a *Appender) CommitQuietly() { a.aof.CommitQuietly() }

// EndBatch says whether the batch's replies are held until [Storage.Vouched] covers them; see [aof.Log.EndBatch].
func (a *Appender) EndBatch(isGuarded bool) { a.aof.EndBatch(isGuarded) }

// CommitUnguarded is Commit for an event loop, which need not wait for a guarded batch.
func (a *Appender) CommitUnguarded() { a.aof.CommitUnguarded() }

// Vouched is Durable, and reports whether every write is fsynced at once, so that replies can wait for that offset.
func (a *Appender) Vouched() (offset int64, ok bool) {
	if a.config.Appendfsync != configs.FsyncAlways || !a.fed || a.schedule.Log.Waiting {
		return 0, false
	}
	return a.aof.Vouched()
}

// Overdue returns how long the disk has kept Commit waiting, or 0. It needs no lock.
func (a *Appender) Overdue() time.Duration { return a.aof.Overdue() }

// Synced returns the replication offset up to which the AOF is fsynced, or -1 if the AOF is closed. It may be called
// from any goroutine.
func (a *Appender) Synced() int64 { return a.aof.Synced() }

// Durable is Synced for WAITAOF, and needs the engine lock. For an AOF that is being turned on, it returns -1 until
// INFO shows that the first rewrite is over.
func (a *Appender) Durable() int64 {
	if l := &a.schedule.Log; !l.On || l.Waiting {
		return -1
	}
	return a.Synced()
}
