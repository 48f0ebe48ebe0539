package aof

import (
	"fmt"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/internal/wake"
)

// Commit makes everything appended so far as durable as the policy promises. Any number of goroutines call it, outside
// the engine lock and before they send replies. It is a group commit: callers that arrive during a write share the next
// write and, with Always, one fsync.
func (l *Log) Commit() {
	l.mu.Lock()
	told := l.commit(l.end())
	l.mu.Unlock()
	l.tell(&told)
}

// CommitQuietly is Commit without the call of Options.Synced, for a caller that acts on the fsync itself.
func (l *Log) CommitQuietly() {
	l.mu.Lock()
	told := l.commit(l.end())
	l.mu.Unlock()
	told.synced = false
	l.tell(&told)
}

// extent is how many of the bytes ever appended a commit must have written, and with Always fsynced.
type extent struct{ written, synced int64 }

// end returns the extent of everything appended so far. The lock is held.
func (l *Log) end() extent { return extent{l.mu.appended, l.mu.effects} }

// commit does the work of Commit. The lock is held, and released during the I/O.
func (l *Log) commit(want extent) (told event) {
	m := &l.mu
	for l.behind(want) {
		if m.syncing && m.policy == Everysec && l.postpone(&told) {
			break
		}
		if m.busy {
			l.done.Wait()
			continue
		}
		if !l.writeOnce(&told) {
			break // The bytes stay buffered for the next Commit, which comes with the next tick at the latest.
		}
	}
	l.askForSync()
	return told
}

// Flush writes everything appended so far, even during an fsync, so that the file can be read.
func (l *Log) Flush() error {
	l.mu.Lock()
	want := l.mu.appended
	l.mu.Unlock()
	return l.flushTo(want)
}

// flushTo is Flush for at least the first want bytes ever appended.
func (l *Log) flushTo(want int64) error {
	l.mu.Lock()
	m := &l.mu
	var told event
	var err error
	for m.file != nil && m.written < want && err == nil {
		if m.busy {
			l.done.Wait()
		} else if !l.writeOnce(&told) {
			err = m.writeErr
		}
	}
	l.mu.Unlock()
	l.tell(&told)
	return err
}

// behind reports whether the bytes up to want still need a write or an fsync before a reply may be sent.
func (l *Log) behind(want extent) bool {
	m := &l.mu
	if m.file == nil {
		return false
	}
	return m.written < want.written || m.policy == Always && !m.quiet && m.synced < want.synced
}

// postpone reports whether a write should be put off until the running fsync ends, since the kernel would block it
// anyway. The background goroutine then does the write. It reports false after postponeMax, or at bufferMax.
func (l *Log) postpone(told *event) bool {
	m := &l.mu
	now := l.o.Now()
	if m.postponed.IsZero() {
		m.postponed = now
	}
	if now.Sub(m.postponed) < postponeMax && m.appended-m.written < bufferMax {
		l.wake()
		return true
	}
	m.delayed++
	told.add(false, "The AOF's background fsync is overdue. Writes continue beside it and may block on the slow disk.")
	return false
}

// writeOnce writes the buffer and fsyncs it if the policy says so, or else carries out a pending switch to a new
// incremental file. It reports whether it succeeded. The caller holds the lock, which is released during the I/O.
func (l *Log) writeOnce(told *event) bool {
	l.mu.busy = true
	var ok bool
	if l.mu.change != nil {
		ok = l.exchange(told)
	} else {
		f := l.takeFlight()
		ok = l.writeFlight(&f, told)
	}
	l.endWrite(told)
	return ok
}

// endWrite lets the next writer in.
func (l *Log) endWrite(told *event) {
	m := &l.mu
	told.synced = told.synced || m.overlap.isWanted
	m.busy, m.overlap.isWanted = false, false
	l.done.Broadcast()
}

// flight is the content of one write, taken from the buffer.
type flight struct {
	blocks blocks
	// mark is the replication offset that the blocks reach; see Mark.
	mark int64
	// always is set under Always, and sync if the write must be fsynced.
	always, sync bool
}

// takeFlight empties the buffer. The caller holds the lock, and has set busy.
func (l *Log) takeFlight() flight {
	m := &l.mu
	l.sumBuffer()
	always := m.policy == Always
	return flight{blocks: m.take(), mark: m.markAppended, always: always, sync: always && !m.quiet && m.synced < m.effects}
}

// writeFlight writes f, and reports whether it succeeded. The lock is held, and released during the I/O.
func (l *Log) writeFlight(f *flight, told *event) bool {
	m, p := &l.mu, f.blocks
	file, size := m.file, m.size
	duringSync := m.syncing
	pause := m.pause
	l.mu.Unlock()

	l.due.begin(p.bytes())
	if pause > 0 && p.bytes() > 0 {
		time.Sleep(pause)
	}
	start := l.o.Now()
	n, err := write(file, p, size)
	wrote := l.o.Now()
	var syncErr error
	if err == nil && f.sync {
		syncErr = file.Sync()
	}
	synced := l.o.Now()
	l.due.end()
	if f.always && (err != nil || syncErr != nil) {
		l.die(err, syncErr)
	}

	l.mu.Lock()
	l.measure(duringSync, wrote.Sub(start), synced.Sub(wrote), f.sync)
	if f.sync {
		m.delays.add(pause + synced.Sub(start))
	}
	m.size += int64(n)
	m.written += int64(n)
	m.postponed = time.Time{}
	if err != nil {
		m.putBack(p.skip(n))
		l.writeFailed(err, told)
		return false
	}
	m.recycle(p)
	if m.writeErr != nil {
		m.writeErr = nil
		told.add(false, "The AOF is writable again, so clients' writes are accepted.")
	}
	m.markWritten = f.mark
	if f.sync {
		l.syncedUpTo(m.written, f.mark, told)
		m.lastSync, m.wantSync = synced, false // The background goroutine may get no turn between two writes.
	}
	return true
}

// write appends p to a file that has size bytes. After an error it truncates the file back, so that no partial command
// stays in it. n is the number of bytes that remain written.
func write(file vfs.File, p blocks, size int64) (n int, err error) {
	for _, rest := range p {
		for len(rest) > 0 && err == nil {
			var wrote int
			wrote, err = file.Write(rest)
			rest = rest[wrote:]
			n += wrote
		}
	}
	if err != nil && n > 0 && datafile.TakeBack(file, size) == nil {
		n = 0
	}
	return n, err
}

// die ends the process when Always cannot be kept: the writes are in memory, where other clients may have seen them,
// but cannot be made durable.
func (l *Log) die(writeErr, syncErr error) {
	if writeErr != nil {
		l.o.Log(true, fmt.Sprintf("Cannot append to the AOF: %s", reason(writeErr)))
		l.o.Log(true, "Exiting: with appendfsync always, a write that is not on disk must not be acknowledged.")
		l.o.Fatal(writeErr)
	}
	l.o.Log(true, fmt.Sprintf("Exiting: appendfsync is always, and the AOF cannot be synced: %s",
		reason(syncErr)))
	l.o.Fatal(syncErr)
	panic("BUG: aof: the process continues without its log")
}

func (l *Log) writeFailed(err error, told *event) {
	m := &l.mu
	m.writeErr = err
	if now := l.o.Now(); now.Sub(m.toldErr) > errorPeriod {
		m.toldErr = now
		told.add(true, fmt.Sprintf("Cannot append to the AOF: %s", reason(err)))
	}
}

// syncedUpTo records a successful fsync. position is how far the appended bytes are now synced, and mark is the
// corresponding replication offset.
func (l *Log) syncedUpTo(position, mark int64, told *event) {
	m := &l.mu
	m.synced = max(m.synced, position)
	if mark > m.markSynced {
		m.markSynced = mark
	}
	m.syncErr = nil
	told.synced = true
}

// Hurry asks for everything appended so far to be fsynced as soon as it is written, rather than at Everysec's next
// second.
func (l *Log) Hurry() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.hurryTo = l.mu.appended
}

// Insist asks for everything appended so far to be fsynced as soon as it is written. Unlike [Log.Hurry], it works under
// every fsync policy, and even while SetQuiet has suspended fsyncs.
func (l *Log) Insist() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.insistTo = l.mu.appended
}

// askForSync tells the background goroutine to fsync, if an fsync is due.
func (l *Log) askForSync() {
	m := &l.mu
	if m.file == nil || m.syncing || m.wantSync || m.synced >= m.written {
		return
	}
	if m.synced < m.insistTo && m.written >= m.insistTo {
		m.insistTo, m.wantSync = 0, true
		l.wake()
		return
	}
	if m.policy != Everysec || m.quiet {
		return
	}
	hurried := m.synced < m.hurryTo && m.written >= m.hurryTo
	if now := l.o.Now(); hurried || now.Sub(m.lastSync) >= syncPeriod {
		m.lastSync, m.wantSync = now, true
		if hurried {
			m.hurryTo = 0 // If this fsync fails, it is retried at the usual pace.
		}
		l.wake()
	}
}

func (l *Log) wake() {
	wake.Up(l.kick)
}

// background is the goroutine that runs fsyncs, postponed writes and switches to a new incremental file, until the log
// is closed.
func (l *Log) background() {
	defer close(l.ended)
	for range l.kick {
		var told event
		l.mu.Lock()
		for l.mu.busy {
			l.done.Wait()
		}
		// With Always, the callers of Commit do all the writing themselves.
		waits := l.mu.policy != Always
		if l.mu.change != nil && waits {
			l.writeOnce(&told)
		}
		if l.mu.wantSync {
			l.syncNow(&told)
		}
		if !l.mu.busy && l.mu.file != nil && !l.mu.empty() && waits {
			l.writeOnce(&told) // Write what was postponed during the fsync.
		}
		if l.mu.insistTo > 0 && !l.mu.closed {
			l.askForSync()
		}
		closed := l.mu.closed
		l.mu.Unlock()
		l.tell(&told)
		if closed {
			return
		}
	}
}

// syncNow fsyncs the file without blocking writers. The lock is held, and released during the I/O.
func (l *Log) syncNow(told *event) {
	m := &l.mu
	m.wantSync = false
	if m.file == nil {
		return
	}
	file, size := m.file, m.size
	position := m.written
	mark := m.markWritten
	m.syncing = true
	l.mu.Unlock()
	err := file.Sync()
	if err == nil {
		vfs.DropCache(file, size-size%uncachedBytes)
	}
	l.mu.Lock()
	m.syncing = false
	l.done.Broadcast()
	if err == nil {
		l.syncedUpTo(position, mark, told)
		return
	}
	if m.syncErr == nil {
		told.add(true, fmt.Sprintf("Cannot sync the AOF: %s", reason(err)))
	}
	m.syncErr = err
	l.doubt(file)
}

// doubt records that an fsync of an increment has failed. Linux reports that once and marks the pages clean, so a later
// fsync succeeds without writing them. Nothing more counts as synced until a rewrite has replaced the increment.
func (l *Log) doubt(increment vfs.File) {
	m := &l.mu
	if m.doubted == nil {
		m.markTrusted = m.markSynced
	}
	m.doubted = increment
}

func (l *Log) measure(duringSync bool, write, sync time.Duration, synced bool) {
	l.mu.writeTime += write + sync
	s := &l.mu.slow
	s.Write = max(s.Write, write)
	if duringSync {
		s.WriteDuringSync = max(s.WriteDuringSync, write)
	}
	if synced {
		s.SyncAlways = max(s.SyncAlways, sync)
	}
}

// event collects log lines and news of an fsync under the lock, so that tell can run the callbacks after unlocking.
type event struct {
	lines  []line
	synced bool
}

type line struct {
	warn bool
	text string
}

func (e *event) add(warn bool, text string) { e.lines = append(e.lines, line{warn, text}) }

func (l *Log) tell(e *event) {
	for _, s := range e.lines {
		l.o.Log(s.warn, s.text)
	}
	if e.synced {
		l.o.Synced()
	}
}
