package aof

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// The formats of a base, which are also the suffixes of its file name.
const (
	FormatRDB      = ".rdb"
	FormatCommands = ".aof"
)

// Rewrite replaces the files of the AOF (its parts) by a new base and a new increment (incremental file):
//
//  1. [Log.Begin] creates the new increment's file. Nothing else has changed yet.
//  2. [Rewrite.Switch] directs appends to it, under the engine lock and at the very moment that the snapshot begins.
//  3. The next writer completes the old increment, fsyncs it, adds the new one to the manifest, and only then writes to
//     that. So an increment in the manifest never follows one with a torn end. Replies wait for this step, but Begin
//     has already fsynced most of the old increment.
//  4. The caller saves the base as [Rewrite.BaseName] in the log's folder.
//  5. [Rewrite.Finish] puts the base in the manifest in place of all parts from before step 2, and removes those. They
//     held the data's replication position, so the note that begins the new increment is fsynced first.
//
// A crash at any point finds a manifest whose parts all exist, and together hold every write that was promised to be
// durable. A rewrite that fails leaves the log one increment longer. At most one runs at a time.
type Rewrite struct {
	log    *Log
	format string
	base   string
	// movedFrom is where AddBase has taken the base from. It is empty once the manifest on disk may name the base.
	movedFrom string
	// next is the new incremental file, or nil if the AOF is off and stays off.
	next vfs.File
	// name is the file name of next.
	name string
	// starts is true, until Finish succeeds, if this rewrite turns the AOF on.
	starts bool
	// on is true once Switch has been called.
	on bool
	// mark is the replication offset at Switch, up to which the base has the data.
	mark int64
	// noted is the count of appended bytes at the end of the note with the base's position, or 0 if it has no position.
	noted int64
	// snapshotAt is when Switch was called, the moment that the base's snapshot shows.
	snapshotAt time.Time
}

// change is a pending switch to a new incremental file: step 3 of a [Rewrite].
type change struct {
	next vfs.File
	// manifest is the new manifest, which includes next.
	manifest Manifest
	name     string
	// tail holds the unwritten bytes that belong to the old incremental file.
	tail blocks
	// synced is true once the old incremental file is complete and fsynced.
	synced bool
}

// Begin prepares a rewrite whose base file has the given format. If starts is true, the rewrite also turns the AOF on
// if it is off. Begin may block.
func (l *Log) Begin(format string, starts bool) (*Rewrite, error) {
	if err := l.awaitNewIncrement(); err != nil { // The previous rewrite may have failed before its switch was complete.
		return nil, err
	}
	if err := l.makeFolder(); err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.presync()
	m := l.mu.manifest.Clone()
	off := l.mu.file == nil
	l.mu.Unlock()
	w := &Rewrite{log: l, format: format, starts: starts && off}
	switch {
	case w.starts:
		w.name = l.tempIncrement()
	case !off:
		w.name = m.newIncrement(l.o.Name).Name
	}
	w.base = m.newBase(l.o.Name, format).Name
	if w.name == "" {
		return w, nil
	}
	next, err := l.openEmpty(w.name)
	if err != nil {
		return nil, err
	}
	w.next = next
	return w, nil
}

// presync makes the background goroutine fsync what has been written, and waits for that. An error shows in Status, as
// for every fsync. The lock is held, and released during the wait.
func (l *Log) presync() {
	m := &l.mu
	if m.file == nil || m.synced >= m.written {
		return
	}
	m.lastSync, m.wantSync = l.o.Now(), true
	l.wake()
	for m.wantSync || m.syncing {
		l.done.Wait()
	}
}

// BaseName is what the new base is to be called.
func (w *Rewrite) BaseName() string { return w.base }

// AddBase moves the existing snapshot file at path from into the AOF's folder, as the new base. It is an alternative to
// step 4 of a [Rewrite]. The file must not keep its old name, since a write to that path would overwrite the base.
func (w *Rewrite) AddBase(from string) error {
	l := w.log
	l.remove(w.base) // A failed or crashed rewrite may have left a file of this name.
	err := datafile.Rename(l.o.FS, from, l.path(w.base), l.Unlisted)
	if err == nil {
		w.movedFrom = from
		err = errors.Join(l.o.FS.SyncDir(l.o.Folder), l.o.FS.SyncDir(path.Dir(from)))
	}
	if err != nil {
		return fmt.Errorf("make the copy the base of the AOF: %w", err)
	}
	return nil
}

// returnBase undoes AddBase, unless the manifest may name the base or a save has taken its former place.
func (w *Rewrite) returnBase() {
	if w.movedFrom == "" {
		return
	}
	l := w.log
	err := datafile.Rename(l.o.FS, l.path(w.base), w.movedFrom, datafile.Vacant(l.o.FS))
	if err == nil {
		err = errors.Join(l.o.FS.SyncDir(path.Dir(w.movedFrom)), l.o.FS.SyncDir(l.o.Folder))
	}
	if err != nil {
		l.o.Log(true, fmt.Sprintf("Cannot move %s back to %s: %s", w.base, w.movedFrom, reason(err)))
	}
}

// Switch directs appends to the new incremental file. at is the replication position of the base file's snapshot. The
// engine lock is held. Switch does not block.
func (w *Rewrite) Switch(at Position) {
	l := w.log
	w.on = true
	l.mu.Lock()
	w.mark = l.markOf(at.Offset)
	l.mu.Unlock()
	w.snapshotAt = l.o.Now()
	if w.next == nil {
		return
	}
	l.Mark(at)
	l.db = -1
	l.o.Log(false, fmt.Sprintf("Appending to %s from the start of the rewrite", w.name))
	l.mu.Lock()
	defer l.mu.Unlock()
	m := &l.mu
	if w.starts {
		m.file = w.next
		m.waiting = true
		m.lastSync = l.o.Now()
	} else {
		if l.unchecked() > 0 {
			l.noteSum()
		}
		manifest := m.manifest.Clone()
		manifest.newIncrement(l.o.Name)
		m.change = &change{next: w.next, manifest: manifest, name: w.name, tail: m.take()}
		l.wake()
	}
	l.beginNotes() // The new incremental file starts at the base file's replication offset.
	if at.ID != "" {
		// An fsync now has little to write. At Finish it could have all the writes of a long rewrite.
		w.noted, m.insistTo = m.appended, m.appended
	}
}

// syncPosition waits until the base's replication position is on disk. An error shows in Status, and does not fail the
// rewrite, which may be what frees a full disk.
func (w *Rewrite) syncPosition() {
	l := w.log
	if l.flushTo(w.noted) != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.synced < w.noted {
		l.presync()
	}
}

// exchange switches to the new incremental file on disk: step 3 of a [Rewrite]. After a failure the next writer tries
// again, and until then nothing is written and Status shows the error. The caller has set busy and holds the lock,
// which is released during the I/O.
func (l *Log) exchange(told *event) bool {
	m := &l.mu
	for m.syncing { // The running fsync uses the old file.
		l.done.Wait()
	}
	c := m.change
	file := m.file
	size := m.size
	always := m.policy == Always
	l.mu.Unlock()
	n, err := write(file, c.tail, size)
	syncFailed := false
	if err == nil && !c.synced {
		err = file.Sync()
		syncFailed = err != nil
	}
	if err == nil {
		c.synced = true
		err = l.writeManifest(&c.manifest)
	}
	if err != nil && always {
		l.die(err, nil)
	}
	l.mu.Lock()
	m.written += int64(n)
	m.size += int64(n)
	c.tail = c.tail.skip(n)
	if syncFailed {
		l.doubt(file)
	}
	if err != nil {
		l.writeFailed(err, told)
		return false
	}
	m.synced = m.written
	_ = file.Close() // The file is already fsynced.
	m.older += m.size
	m.file = c.next
	m.size = 0
	m.manifest = c.manifest
	m.change = nil
	m.writeErr, m.postponed = nil, time.Time{}
	return true
}

// awaitNewIncrement completes any pending switch to a new incremental file (step 3 of a [Rewrite]), or waits for it.
func (l *Log) awaitNewIncrement() error {
	var told event
	var err error
	l.mu.Lock()
	for err == nil && l.mu.change != nil {
		if l.mu.busy { // Another writer may make the switch, and the log may never be idle afterwards.
			l.done.Wait()
		} else if !l.writeOnce(&told) {
			err = fmt.Errorf("exchange the increments: %w", l.mu.writeErr)
		}
	}
	l.mu.Unlock()
	l.tell(&told)
	return err
}

// Finish installs the new base file (step 5 of a [Rewrite]), which must be complete and fsynced in the AOF's folder. It
// may block. After an error the AOF continues as if there had been no rewrite, but with one more incremental file.
func (w *Rewrite) Finish(keepHistory bool) error {
	l := w.log
	if err := l.awaitNewIncrement(); err != nil {
		return err
	}
	w.syncPosition()
	l.mu.Lock()
	m, open := l.mu.manifest.Clone(), l.mu.file != nil
	l.mu.Unlock()
	base := m.newBase(l.o.Name, w.format)
	baseSize, err := l.size(base.Name)
	if err != nil {
		return err
	}
	kept := 0
	if open {
		kept = 1
	}
	if w.starts {
		p := m.newIncrement(l.o.Name)
		if err := datafile.Rename(l.o.FS, l.path(w.name), l.path(p.Name), l.Unlisted); err != nil {
			return err
		}
		l.o.Log(false, fmt.Sprintf("The temporary file %s joins the AOF as %s", w.name, p.Name))
	}
	m.replace(kept)
	w.movedFrom = ""
	if err := l.writeManifest(&m); err != nil {
		return err // Leave the base and the increment in the folder, since the manifest on disk may name them.
	}
	l.mu.Lock()
	l.mu.manifest = m
	l.mu.older = baseSize
	l.mu.baseSize = baseSize + l.mu.size
	l.mu.unnotedBase = baseSize
	w.starts, l.mu.waiting = false, false
	l.mu.markSynced = max(l.mu.markSynced, w.mark)
	l.mu.markTrusted = max(l.mu.markTrusted, w.mark)
	// The new base replaces every incremental file but the current one, so a failed fsync of those no longer matters.
	if l.mu.doubted != l.mu.file {
		l.mu.doubted = nil
	}
	l.mu.Unlock()
	l.o.Synced()
	if keepHistory {
		return nil
	}
	if err := l.RemoveHistory(); err != nil { // The next rewrite or start tries again.
		l.o.Log(true, fmt.Sprintf("Cannot remove replaced parts of the AOF: %s", reason(err)))
	}
	return nil
}

// Abort ends an unfinished rewrite. If the rewrite was to turn the AOF on, the AOF is closed and its temporary
// incremental file removed, so the caller must have stopped appending.
func (w *Rewrite) Abort() {
	l := w.log
	w.returnBase()
	if w.next == nil {
		return
	}
	switch {
	case w.starts:
		if w.on {
			_ = l.Stop() // Nothing in this file was promised to be durable.
		} else {
			_ = w.next.Close() // Nothing was written.
		}
		// Matched by Valkey's tests: "Removing the temp incr aof file".
		l.o.Log(false, fmt.Sprintf("Removing the temp incr aof file %s", w.name))
		l.remove(w.name)
	case !w.on:
		_ = w.next.Close() // Nothing was written.
		l.remove(w.name)
	}
}

// remove deletes a file that is in no manifest. A failure is only logged, since the next use of the name replaces the
// file.
func (l *Log) remove(name string) {
	if err := datafile.Remove(l.o.FS, l.path(name), l.Unlisted); err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.o.Log(true, fmt.Sprintf("Cannot remove %s: %s", name, reason(err)))
	}
}
