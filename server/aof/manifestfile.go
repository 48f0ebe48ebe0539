package aof

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"syscall"

	"valkey/internal/vfs"
)

func (l *Log) manifestName() string { return l.o.Name + ".manifest" }

// tempIncrement is where effects go while the first base of a log that was off is being made.
func (l *Log) tempIncrement() string { return "temp-" + l.o.Name + ".incr" }

// TempBase is the name under which a base is written until it is whole. There is one at a time, so the next start finds
// what a crash has left.
func (l *Log) TempBase() string { return "temp-" + l.o.Name + ".base" }

func (l *Log) path(name string) string { return path.Join(l.o.Folder, name) }

// ReadManifest reads the manifest in a log's folder; one that is not there is empty.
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

// writeManifest puts a manifest on the disk, in place of the old one and whole. When it fails, a crash may find either:
// the caller keeps both loadable until it has gone well.
func (l *Log) writeManifest(m *Manifest) error {
	temp := l.path("temp-" + l.manifestName())
	f, err := l.o.FS.Create(temp, 0o666)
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
		err = l.o.FS.Rename(temp, l.path(l.manifestName()))
	}
	if err == nil {
		err = l.o.FS.SyncDir(l.o.Folder)
	}
	if err != nil {
		return fmt.Errorf("write the manifest: %w", err)
	}
	return nil
}

// makeFolder makes the log's folder, so that it survives a crash.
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

// Probe creates a folder for the log of a name and, for a moment, a file in it, and reads the manifest there. Its error
// is the reason why a rewrite would fail there: the client that turns the log on gets it at once.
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
	_ = fsys.Remove(l.path(probe)) // one that stays is empty, and the next probe takes it
	return f.Close()
}

// openEmpty opens a part for appending that holds nothing.
func (l *Log) openEmpty(name string) (vfs.File, error) {
	f, err := l.o.FS.OpenAppend(l.path(name), 0o666)
	if err == nil {
		if err = f.Truncate(0); err == nil {
			return f, nil
		}
		_ = f.Close() // nothing was written
	}
	return nil, err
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

// RemoveHistory removes the parts that have been replaced, first from the folder and then from the manifest: a crash
// between leaves names of nothing, which the next call forgives. The caller sees to it that nothing else changes the
// manifest meanwhile.
func (l *Log) RemoveHistory() error {
	l.mu.Lock()
	m := l.mu.manifest.Clone()
	l.mu.Unlock()
	if len(m.History) == 0 {
		return nil
	}
	for _, p := range m.History {
		l.o.Log(false, fmt.Sprintf("Deleting %s, which a rewrite has replaced", p.Name))
		if err := l.o.FS.Remove(l.path(p.Name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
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
