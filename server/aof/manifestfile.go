package aof

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

func (l *Log) manifestName() string { return l.o.Name + ".manifest" }

// tempIncrement is the name of the file that takes writes while a log that was off waits for its first base.
func (l *Log) tempIncrement() string { return "temp-" + l.o.Name + ".incr" }

// TempBase is the name under which a base is written until it is complete. The name is fixed, so the next start can
// find and remove what a crash has left.
func (l *Log) TempBase() string { return "temp-" + l.o.Name + ".base" }

func (l *Log) path(name string) string { return path.Join(l.o.Folder, name) }

// ReadManifest reads the named manifest. A missing file counts as an empty manifest.
func ReadManifest(fsys vfs.FS, name string) (Manifest, error) {
	data, err := vfs.ReadFile(fsys, name, manifestMax)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Manifest{}, nil
	case err != nil:
		return Manifest{}, err
	}
	return ParseManifest(data)
}

// writeManifest replaces the manifest on disk atomically. After an error, a crash may find either the old or the new
// one, so the caller must keep the parts of both until a write succeeds.
func (l *Log) writeManifest(m *Manifest) error {
	temp := l.path("temp-" + l.manifestName())
	f, err := datafile.Create(l.o.FS, temp, 0o666, datafile.Temporary)
	if err != nil {
		return fmt.Errorf("create the manifest: %w", err)
	}
	_, err = f.Write(m.Append(nil))
	if err == nil {
		err = f.Sync()
	}
	closeErr := f.Close()
	if err == nil {
		err = closeErr
	}
	if err == nil {
		err = datafile.Rename(l.o.FS, temp, l.path(l.manifestName()), l.succeededBy(m))
	}
	if err == nil {
		err = l.o.FS.SyncDir(l.o.Folder)
	}
	if err != nil {
		return fmt.Errorf("write the manifest: %w", err)
	}
	return nil
}

// succeededBy returns the warrant for replacing the manifest by next, which must name all present parts, if only as
// history. A part that it forgot would never be loaded again.
func (l *Log) succeededBy(next *Manifest) datafile.Warrant {
	return func(string) error {
		named := slices.Concat(next.Parts(), next.History)
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, p := range l.mu.manifest.Parts() {
			if !slices.ContainsFunc(named, func(q Part) bool { return q.Name == p.Name }) {
				return datafile.ErrUnwarranted
			}
		}
		return nil
	}
}

// makeFolder creates the log's folder, durably.
func (l *Log) makeFolder() error {
	if _, err := l.o.FS.Stat(l.o.Folder); err == nil {
		return nil
	}
	if err := l.o.FS.MkdirAll(l.o.Folder, 0o755); err != nil {
		return err
	}
	if err := l.o.FS.SyncDir(path.Dir(l.o.Folder)); err != nil {
		return err
	}
	return nil
}

// Probe checks that a log with the given name could be written in folder. It creates the folder, reads any manifest
// there, and briefly creates a file. So a client that turns the log on gets the error at once, instead of from a failed
// rewrite.
func Probe(fsys vfs.FS, folder, name string) error {
	l := &Log{o: Options{FS: fsys, Folder: folder, Name: name}}
	if err := l.makeFolder(); err != nil {
		return err
	}
	if _, err := ReadManifest(fsys, l.path(l.manifestName())); err != nil {
		return err
	}
	const probe = "temp-probe"
	f, err := l.openEmpty(probe)
	if err != nil {
		return err
	}
	_ = datafile.Remove(fsys, l.path(probe), datafile.Temporary) // A leftover is empty, and the next probe reuses it.
	return f.Close()
}

// Unlisted is the warrant for a file in the log's folder that the manifest does not name as a part: a newer base
// continues it, or it never was complete.
func (l *Log) Unlisted(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return datafile.If(!slices.ContainsFunc(l.mu.manifest.Parts(), func(p Part) bool { return l.path(p.Name) == name }))
}

// openEmpty opens a new part for appending. A leftover of that name is unlinked rather than truncated, since it may be
// kept under another name.
func (l *Log) openEmpty(name string) (vfs.File, error) {
	if info, err := l.o.FS.Stat(l.path(name)); err == nil && !info.IsDir() {
		if err := datafile.Remove(l.o.FS, l.path(name), l.Unlisted); err != nil {
			return nil, err
		}
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return l.o.FS.OpenAppend(l.path(name), 0o666)
}

func (l *Log) exists(name string) bool {
	_, err := l.o.FS.Stat(name)
	return err == nil
}

// size is a part's size on the disk.
func (l *Log) size(name string) (int64, error) {
	info, err := l.o.FS.Stat(l.path(name))
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// RemoveHistory deletes the AOF files that a rewrite has replaced, first from the folder and then from the manifest. A
// crash in between leaves entries without files, which the next call tolerates. The caller must ensure that nothing
// else changes the manifest meanwhile.
func (l *Log) RemoveHistory() error {
	l.mu.Lock()
	m := l.mu.manifest.Clone()
	l.mu.Unlock()
	if len(m.History) == 0 {
		return nil
	}
	for _, p := range m.History {
		l.o.Log(false, fmt.Sprintf("Deleting %s, which a rewrite has replaced", p.Name))
		if err := datafile.Remove(l.o.FS, l.path(p.Name), l.Unlisted); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	m.History = nil
	if err := l.writeManifest(&m); err != nil {
		return err
	}
	l.mu.Lock()
	l.mu.manifest = m
	l.mu.Unlock()
	return nil
}

// reason is the text of an error as the operating system words it, without the names of files.
func reason(err error) string {
	errno, ok := errors.AsType[syscall.Errno](err)
	if !ok {
		return err.Error()
	}
	text := errno.Error()
	return strings.ToUpper(text[:1]) + text[1:]
}
