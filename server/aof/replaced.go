package aof

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// The AOF files that a rewrite has replaced are kept, with a manifest, in a folder named "replaced/<time of the
// rewrite's snapshot>-<number of the new base>". Each such folder is a complete AOF. The current AOF's manifest does
// not name these folders, so programs that do not know of them leave them alone.
const (
	replacedFolder = "replaced"
	replacedLayout = "20060102T150405Z"
)

// RestoredMarker is an empty file in the folder of a replaced AOF whose successor began with a restore, and so does not
// continue it.
const RestoredMarker = "replaced-by-restore"

// Replaced is a folder with the AOF files that one rewrite has replaced.
type Replaced struct {
	Folder string
	// Until is when the replacing rewrite began its snapshot, or the AOF was switched off. The folder holds the writes up
	// to that time.
	Until time.Time
	seq   int64
}

// ListReplaced lists the former AOFs that rewrites have left under an AOF's folder, the oldest first.
func ListReplaced(fsys vfs.FS, folder string) (list []Replaced, err error) {
	names, err := fsys.ReadDir(path.Join(folder, replacedFolder))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	for _, name := range names {
		when, number, _ := strings.Cut(name, "-")
		until, timeErr := time.Parse(replacedLayout, when)
		seq, seqErr := strconv.ParseInt(number, 10, 64)
		if timeErr == nil && seqErr == nil {
			list = append(list, Replaced{path.Join(folder, replacedFolder, name), until, seq})
		}
	}
	slices.SortFunc(list, func(a, b Replaced) int {
		if a.Until.Equal(b.Until) {
			return int(a.seq - b.seq)
		}
		return a.Until.Compare(b.Until)
	})
	return list, err
}

// Ending says how the AOF that a rewrite replaces has ended.
type Ending struct {
	// At is when the files stopped taking writes, or zero if they have all up to the rewrite.
	At time.Time
	// Restored adds the [RestoredMarker].
	Restored bool
	// Continued is true if a replay of the files gives exactly the data of the new base, which allows a [Join].
	Continued bool
}

// KeepReplaced hard-links the AOF files that Finish is going to remove into a folder under "replaced". Call it before
// Finish. It may block.
func (w *Rewrite) KeepReplaced(fsys vfs.FS, how Ending) error {
	l := w.log
	if err := l.awaitNewIncrement(); err != nil {
		return err
	}
	l.mu.Lock()
	m := l.mu.manifest.Clone()
	l.mu.Unlock()
	m.History, m.Increments = nil, slices.DeleteFunc(m.Increments, func(p Part) bool { return p.Name == w.name })
	if len(m.Parts()) == 0 {
		return nil
	}
	parent := l.path(replacedFolder)
	ended := cmp.Or(how.At, w.snapshotAt)
	folder := path.Join(parent, fmt.Sprintf("%s-%d", ended.UTC().Format(replacedLayout), m.baseSeq+1))
	err := fsys.MkdirAll(folder, 0o755)
	if err == nil && how.Restored {
		err = datafile.Write(fsys, path.Join(folder, RestoredMarker), nil, 0o666, datafile.Vacant(fsys))
	}
	if err == nil && how.Continued {
		next := []byte(FingerprintOf(fsys, l.path(w.base)))
		err = datafile.Write(fsys, path.Join(folder, continuedMarker), next, 0o666, datafile.Vacant(fsys))
	}
	for _, p := range m.Parts() {
		if err == nil {
			err = linkOrCopy(fsys, l.path(p.Name), path.Join(folder, p.Name))
		}
	}
	if err == nil {
		err = errors.Join(fsys.SyncDir(folder), fsys.SyncDir(parent), fsys.SyncDir(l.o.Folder))
	}
	if err == nil { // The manifest comes last, since it marks the folder as complete.
		err = datafile.Write(fsys, path.Join(folder, l.manifestName()), m.Append(nil), 0o666, datafile.Vacant(fsys))
	}
	if err != nil {
		_ = RemoveReplaced(fsys, folder) // Any leftovers are deleted when they are due.
	}
	return err
}

// linkOrCopy hard-links a file, or copies it on a file system without hard links.
func linkOrCopy(fsys vfs.FS, from, to string) error {
	err := fsys.Link(from, to)
	if err == nil || errors.Is(err, fs.ErrExist) { // Do not copy over an existing file, which may be a link to the source.
		return err
	}
	return copyFile(fsys, from, to)
}

// copyFile copies a file, and syncs the copy.
func copyFile(fsys vfs.FS, from, to string) error {
	in, err := fsys.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // The file was only read.
	out, err := datafile.Create(fsys, to, 0o666, datafile.Vacant(fsys))
	if err != nil {
		return err
	}
	if _, err = io.Copy(out, in); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// amongReplaced is the warrant for the files of a replaced AOF. It does not cover the current one's.
func amongReplaced(name string) error {
	return datafile.If(path.Base(path.Dir(path.Dir(name))) == replacedFolder)
}

// RemoveReplaced removes the folder of an AOF that a rewrite has replaced. The manifest goes first, so that a partly
// removed folder is not taken for a complete AOF.
func RemoveReplaced(fsys vfs.FS, folder string) error {
	names, err := fsys.ReadDir(folder)
	if n := slices.IndexFunc(names, isManifestName); n > 0 {
		names[0], names[n] = names[n], names[0]
	}
	for _, name := range names {
		if err == nil {
			err = datafile.Remove(fsys, path.Join(folder, name), amongReplaced)
		}
	}
	if err != nil {
		return err
	}
	err = datafile.Remove(fsys, folder, datafile.Vacant(fsys))
	_ = datafile.Remove(fsys, path.Dir(folder), datafile.Vacant(fsys)) // This fails, harmlessly, if it holds another AOF.
	return err
}

func isManifestName(name string) bool {
	return strings.HasSuffix(name, ".manifest") && !strings.HasPrefix(name, "temp-")
}

// IsBookkeeping reports whether the named file in an AOF's folder is a manifest or a marker, and so holds no data.
func IsBookkeeping(name string) bool {
	return isManifestName(name) || name == RestoredMarker || name == continuedMarker
}
