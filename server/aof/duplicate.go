package aof

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// Files is a log on the disk, as its manifest describes it.
type Files struct {
	// manifest is the path of the manifest.
	manifest string
	parts    Manifest

	// Bytes is the total size of all parts.
	Bytes int64
	// LastBytes is the size of the last part.
	LastBytes int64
	// First is the path of the base, or of the oldest increment in a log without a base. It is "" for an empty log.
	First string
	// Modified is when a part was last written.
	Modified time.Time
}

// FindFiles reads a manifest, and measures the parts that it names.
func FindFiles(fsys vfs.FS, manifest string) (*Files, error) {
	m, err := ReadManifest(fsys, manifest)
	if err != nil {
		return nil, err
	}
	return measure(fsys, manifest, m)
}

// FindStrays is like FindFiles for a log whose manifest is missing or wrong. It goes by the names in the folder: the
// newest base, and all increments.
func FindStrays(fsys vfs.FS, manifest string) (*Files, error) {
	names, err := fsys.ReadDir(path.Dir(manifest))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var m Manifest
	for _, name := range names {
		rest, ours := strings.CutPrefix(name, strings.TrimSuffix(path.Base(manifest), "manifest"))
		number, kind, _ := strings.Cut(rest, ".")
		switch seq, err := strconv.ParseInt(number, 10, 64); {
		case !ours || err != nil:
		case kind == "incr.aof":
			m.Increments = append(m.Increments, Part{name, seq, Increment})
		case (kind == "base"+FormatRDB || kind == "base"+FormatCommands) && (m.Base == nil || seq > m.Base.Seq):
			m.Base = &Part{name, seq, Base}
		}
	}
	slices.SortFunc(m.Increments, func(a, b Part) int { return cmp.Compare(a.Seq, b.Seq) })
	return measure(fsys, manifest, m)
}

func measure(fsys vfs.FS, manifest string, m Manifest) (*Files, error) {
	m.History = nil
	f := &Files{manifest: manifest, parts: m}
	for _, p := range m.Parts() {
		name := path.Join(path.Dir(manifest), p.Name)
		info, err := fsys.Stat(name)
		if err != nil {
			return nil, err
		}
		f.Bytes += info.Size()
		f.LastBytes = info.Size()
		f.First = cmp.Or(f.First, name)
		if info.ModTime().After(f.Modified) {
			f.Modified = info.ModTime()
		}
	}
	return f, nil
}

// Files calls FindFiles for this log. The caller must be the only user of the log's files.
func (l *Log) Files() (*Files, error) { return FindFiles(l.o.FS, l.path(l.manifestName())) }

// Paths returns the paths of the log's parts.
func (f *Files) Paths() (paths []string) {
	for _, p := range f.parts.Parts() {
		paths = append(paths, path.Join(path.Dir(f.manifest), p.Name))
	}
	return paths
}

// CanSpare reports whether the disk of folder can spare the room for a copy of the given size, where a hard link would
// do. Twice as much must stay free, for a save and a rewrite.
func CanSpare(fsys vfs.FS, folder string, bytes int64) bool {
	const copies = 3
	free, _, known := vfs.Space(fsys, folder)
	return !known || free >= copies*bytes
}

// Duplicate recreates the log in another folder, by hard links where the file system has them, and fsyncs the files.
// It writes through fsys. With copyLast the last part is copied, so that the original can be truncated. That
// original stays in place, where an operator may overwrite it, so the other parts are copied too if there is room.
func (f *Files) Duplicate(fsys vfs.FS, folder string, copyLast bool) error {
	parts := f.parts.Parts()
	copyAll := copyLast && CanSpare(fsys, folder, f.Bytes)
	for i, p := range parts {
		duplicate := LinkSynced
		if copyAll || copyLast && i == len(parts)-1 {
			duplicate = copyFile
		}
		if err := duplicate(fsys, path.Join(path.Dir(f.manifest), p.Name), path.Join(folder, p.Name)); err != nil {
			return err
		}
	}
	manifest := path.Join(folder, path.Base(f.manifest))
	return datafile.Write(fsys, manifest, f.parts.Append(nil), 0o666, datafile.Vacant(fsys))
}

// RemoveParts deletes the log's parts, which Duplicate must have put into the folder duplicate.
func (f *Files) RemoveParts(fsys vfs.FS, duplicate string) (err error) {
	for _, p := range f.parts.Parts() {
		w := datafile.CopiedTo(fsys, path.Join(duplicate, p.Name))
		err = errors.Join(err, datafile.Remove(fsys, path.Join(path.Dir(f.manifest), p.Name), w))
	}
	return err
}

// LinkSynced hard-links a file, or copies it where that is impossible, and fsyncs it.
func LinkSynced(fsys vfs.FS, from, to string) error {
	if err := linkOrCopy(fsys, from, to); err != nil {
		return err
	}
	f, err := fsys.Open(to)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // The file is only opened for the fsync.
	return f.Sync()
}
