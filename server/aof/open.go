package aof

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// Open reads the manifest of a closed log. An old single-file AOF beside the folder is moved into it and becomes its
// base. If such an upgrade was interrupted, Open completes it.
func (l *Log) Open() error {
	m, err := ReadManifest(l.o.FS, l.path(l.manifestName()))
	if err != nil {
		return err
	}
	if l.wantsUpgrade(&m) {
		if m, err = l.upgrade(); err != nil {
			return err
		}
	}
	l.mu.Lock()
	l.mu.manifest = m
	l.mu.Unlock()
	return nil
}

// old returns the path of an old single-file AOF.
func (l *Log) old() string { return path.Join(path.Dir(l.o.Folder), l.o.Name) }

// Reread reads the manifest again while the log may be open, for DEBUG LOADAOF.
func (l *Log) Reread() error {
	if err := l.awaitNewIncrement(); err != nil {
		return err
	}
	m, err := ReadManifest(l.o.FS, l.path(l.manifestName()))
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.mu.manifest = m
	l.mu.Unlock()
	return nil
}

// Move points a closed log at another folder, where its next rewrite replaces any existing parts. The old parts stay
// where they are. The caller must be the only user of the log's files.
func (l *Log) Move(folder string) error {
	m, err := ReadManifest(l.o.FS, path.Join(folder, l.manifestName()))
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.o.Folder, l.mu.manifest = folder, m
	return nil
}

// wantsUpgrade reports whether there is an old single-file AOF, and no newer parts.
func (l *Log) wantsUpgrade(m *Manifest) bool {
	if !l.exists(l.old()) || len(m.Increments) > 0 {
		return false
	}
	return m.Base == nil || m.Base.Name == l.o.Name && !l.exists(l.path(l.o.Name))
}

// upgrade makes the old single-file AOF the base. The manifest is written first, so that the next start can finish the
// upgrade if a crash leaves the file in its old place, or in both.
func (l *Log) upgrade() (Manifest, error) {
	var m Manifest
	m.baseSeq = 1
	m.Base = &Part{Name: l.o.Name, Seq: 1, Kind: Base}
	if err := l.makeFolder(); err != nil {
		return m, err
	}
	if err := l.writeManifest(&m); err != nil {
		return m, err
	}
	if err := l.move(l.old(), l.path(l.o.Name)); err != nil {
		return m, fmt.Errorf("move the old AOF into its folder: %w", err)
	}
	l.o.Log(false, fmt.Sprintf("Moved the single-file AOF %s into the folder %s",
		l.o.Name, path.Base(l.o.Folder)))
	return m, nil
}

// move moves a file between folders by linking and then unlinking it, so that a crash cannot leave it in neither.
// Without hard links it falls back to a rename.
func (l *Log) move(from, to string) error {
	fsys := l.o.FS
	if err := fsys.Link(from, to); err != nil {
		if err := datafile.Rename(fsys, from, to, datafile.Vacant(fsys)); err != nil {
			return err
		}
	} else {
		if err := fsys.SyncDir(path.Dir(to)); err != nil {
			return err
		}
		if err := datafile.Remove(fsys, from, datafile.CopiedTo(fsys, to)); err != nil {
			return err
		}
	}
	return errors.Join(fsys.SyncDir(path.Dir(to)), fsys.SyncDir(path.Dir(from)))
}

// Sized is a part with its size on the disk.
type Sized struct {
	Part
	Size int64
}

// Parts returns the parts to load, in order and with their sizes. A missing part is an error.
func (l *Log) Parts() ([]Sized, error) {
	l.mu.Lock()
	m := l.mu.manifest.Clone()
	l.mu.Unlock()
	var out []Sized
	for _, p := range m.Parts() {
		size, err := l.size(p.Name)
		if err != nil {
			return nil, err
		}
		out = append(out, Sized{p, size})
	}
	return out, nil
}

// Path returns the path of a part.
func (l *Log) Path(p Part) string { return l.path(p.Name) }

// Truncate shortens a part to size bytes, durably.
func (l *Log) Truncate(p Part, size int64, w datafile.Warrant) error {
	return datafile.Truncate(l.o.FS, l.path(p.Name), size, w)
}

// spoiler is the text that marks an AOF file as damaged: a checksum that never matches, and a position annotation
// without a position. That annotation overrides the earlier ones, which understate what the log once had.
const spoiler = checksumPrefix + "writes were cut off here\r\n" + notePrefix + "none\r\n"

// Spoil marks a part of a closed log, so that every later start finds it damaged.
func (l *Log) Spoil(p Part) error { return spoil(l.o.FS, l.path(p.Name)) }

func spoil(fsys vfs.FS, name string) error {
	f, err := fsys.OpenAppend(name, 0o666)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, spoiler)
	return errors.Join(err, f.Sync(), f.Close())
}

// CutTail moves the bytes of part p from offset at onward into a separate file, and returns that file's name. The
// next call replaces that file, so those bytes need a warrant.
func (l *Log) CutTail(p Part, at int64, w datafile.Warrant) (name string, err error) {
	name = p.Name + ".tail"
	size, err := l.size(p.Name)
	if err != nil {
		return "", err
	}
	from, err := l.o.FS.Open(l.path(p.Name))
	if err != nil {
		return "", err
	}
	defer func() { _ = from.Close() }() // The file was only read.
	to, err := datafile.Create(l.o.FS, l.path(name), 0o666, l.Unlisted)
	if err != nil {
		return "", err
	}
	_, err = io.Copy(to, io.NewSectionReader(from, at, size-at))
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err == nil {
		err = l.o.FS.SyncDir(l.o.Folder)
	}
	if err != nil {
		return "", err
	}
	return name, l.Truncate(p, at, w)
}

// Start opens the log for appending, after its content has been loaded. A log without any parts first gets a base with
// the data in memory, which saveBase must write atomically under the given name.
func (l *Log) Start(format string, saveBase func(folder, name string) error) error {
	l.mu.Lock()
	m := l.mu.manifest.Clone()
	l.mu.Unlock()
	if err := l.makeFolder(); err != nil {
		return err
	}
	l.removeLeftovers()
	changed := false
	if m.Base == nil && len(m.Increments) == 0 {
		base := m.newBase(l.o.Name, format)
		if err := saveBase(l.o.Folder, base.Name); err != nil {
			return err
		}
		changed = true
		l.o.Log(false, fmt.Sprintf("Starting a new AOF with the base file %s", base.Name))
	}
	verb := "Opening"
	if len(m.Increments) == 0 {
		m.newIncrement(l.o.Name)
		verb, changed = "Creating", true
	}
	last := m.Increments[len(m.Increments)-1]
	older, base, err := l.sizes(&m)
	if err != nil {
		return err
	}
	f, err := l.o.FS.OpenAppend(l.path(last.Name), 0o666)
	if err != nil {
		return err
	}
	if changed {
		err = l.writeManifest(&m)
	}
	info, statErr := f.Stat()
	if err = errors.Join(err, statErr); err != nil {
		_ = f.Close() // Nothing was written.
		return err
	}
	l.o.Log(false, fmt.Sprintf("%s %s to append writes", verb, last.Name))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.file, l.mu.manifest = f, m
	l.mu.size = info.Size()
	l.mu.older = older
	l.mu.baseSize, l.mu.unnotedBase = base, base
	l.mu.origin = l.mu.appended - info.Size()
	l.beginSums(info.Size() > 0 || l.mu.meaningNote != "")
	return nil
}

// sizes returns the total size of all the AOF's files except the last incremental one, and the size of the base file.
func (l *Log) sizes(m *Manifest) (older, base int64, err error) {
	parts := m.Parts()
	for _, p := range parts[:len(parts)-1] {
		n, err := l.size(p.Name)
		if err != nil {
			return 0, 0, err
		}
		older += n
		if p.Kind == Base {
			base = n
		}
	}
	return older, base, nil
}

// removeLeftovers removes the temporary files that a crash may have left. They do no harm, so a failure is only logged.
func (l *Log) removeLeftovers() {
	for _, name := range []string{"temp-" + l.manifestName(), l.tempIncrement(), l.TempBase()} {
		if err := datafile.Remove(l.o.FS, l.path(name), datafile.Temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.o.Log(true, fmt.Sprintf("Cannot remove the leftover %s: %s", name, reason(err)))
		}
	}
}

// Stop writes and fsyncs what has been appended, and closes the file. What cannot be written is dropped, with an error.
// The caller must have stopped appending.
func (l *Log) Stop() error {
	var told event
	l.mu.Lock()
	err := l.drain(&told)
	l.mu.Unlock()
	l.tell(&told)
	if err != nil {
		return fmt.Errorf("close the AOF: %w", err)
	}
	return nil
}

// drain does the work of Stop. The lock is held, and released during the I/O.
func (l *Log) drain(told *event) error {
	m := &l.mu
	l.waitIdle()
	if m.file == nil {
		return nil
	}
	var err error
	for err == nil && (m.change != nil || !m.empty()) {
		if !l.writeOnce(told) {
			err = m.writeErr
		}
		l.waitIdle()
	}
	file, change := m.file, m.change
	var last []byte
	if err == nil && l.unchecked() > 0 {
		last = m.sums.sum.appendNote(nil)
	}
	size := m.size
	m.busy = true
	l.mu.Unlock()
	_, _ = write(file, blocks{last}, size) // The log is complete without this last checksum, so an error is ignored.
	err = errors.Join(err, file.Sync(), file.Close())
	if change != nil {
		_ = change.next.Close() // Nothing was written.
	}
	l.mu.Lock()
	m.busy = false
	m.file, m.change = nil, nil
	m.queue = queue{}
	m.wantSync, m.waiting = false, false
	m.written, m.synced = m.appended, m.appended
	m.writeErr = nil
	m.syncErr = nil
	m.doubted = nil
	m.postponed = time.Time{}
	m.size, m.older = 0, 0
	// The log may be reopened for another replication history, with other offsets.
	m.markAppended = 0
	m.markWritten = 0
	m.markSynced = 0
	l.done.Broadcast()
	return err
}

// waitIdle waits until no write or fsync is running.
func (l *Log) waitIdle() {
	for l.mu.busy || l.mu.syncing {
		l.done.Wait()
	}
}

// Close stops the log permanently: it calls Stop, and ends the background goroutine.
func (l *Log) Close() error {
	err := l.Stop()
	l.mu.Lock()
	l.mu.closed = true
	l.mu.Unlock()
	l.wake()
	<-l.ended
	return err
}
