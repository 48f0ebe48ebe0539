package aof

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// continuedMarker is a file in the folder of a replaced AOF. It has the Fingerprint of the base that equals that AOF's
// end.
const continuedMarker = "continued-by"

// keptLog is a complete AOF in a folder.
type keptLog struct {
	Manifest
	folder, manifestPath string
}

func (k *keptLog) path(p Part) string { return path.Join(k.folder, p.Name) }

func readKept(fsys vfs.FS, folder string) (k keptLog, err error) {
	k.folder = folder
	if k.manifestPath, err = findLog(fsys, folder); err != nil {
		return k, err
	}
	k.Manifest, err = ReadManifest(fsys, k.manifestPath)
	if err == nil && (k.Base == nil || len(k.Increments) == 0) {
		err = fmt.Errorf("%s lacks a base or an increment", k.manifestPath)
	}
	return k, err
}

// Continues reports whether the AOF in the folder later goes on from the replaced one in earlier, without a break.
func Continues(fsys vfs.FS, earlier, later string) bool {
	const markerBytesMax = 64
	a, errA := readKept(fsys, earlier)
	b, errB := readKept(fsys, later)
	next, errMarker := vfs.ReadFile(fsys, path.Join(earlier, continuedMarker), markerBytesMax)
	if cmp.Or(errA, errB, errMarker) != nil {
		return false
	}
	_, errParts := measure(fsys, a.manifestPath, a.Manifest)
	return errParts == nil && a.precedes(b) && Fingerprint(next) == FingerprintOf(fsys, b.path(*b.Base))
}

func (k *keptLog) precedes(later keptLog) bool {
	return later.Base.Seq > k.Base.Seq && later.Increments[0].Seq == k.incrementSeq+1
}

// Join drops the base of the replaced AOF in the folder later, which [Continues] the one in earlier. The earlier parts
// take its place, and their folder goes. The result is an ordinary AOF, as if the rewrite between the two had failed.
//
// An interrupted Join leaves the earlier base in both folders, and another call completes it. Meanwhile every second
// stays within reach, unless the disk was too full for the new manifest.
func Join(fsys vfs.FS, earlier, later string) error {
	a, errA := readKept(fsys, earlier)
	b, errB := readKept(fsys, later)
	if err := cmp.Or(errA, errB); err != nil {
		return err
	}
	if a.precedes(b) {
		if err := b.prepend(fsys, a); err != nil {
			return err
		}
	}
	for _, p := range a.Parts() {
		if !slices.Contains(b.Parts(), p) || FingerprintOf(fsys, a.path(p)) != FingerprintOf(fsys, b.path(p)) {
			return fmt.Errorf("%s does not continue %s", later, earlier)
		}
	}
	if err := b.removeUnlisted(fsys); err != nil {
		return err
	}
	return RemoveReplaced(fsys, earlier)
}

// prepend puts the parts of earlier in the place of k's base.
func (k *keptLog) prepend(fsys vfs.FS, earlier keptLog) error {
	for _, p := range earlier.Parts() {
		if err := fsys.Link(earlier.path(p), k.path(p)); err != nil && !errors.Is(err, fs.ErrExist) {
			return errors.Join(err, k.removeUnlisted(fsys))
		}
	}
	if err := fsys.SyncDir(k.folder); err != nil {
		return err
	}
	needless := k.path(*k.Base)
	k.Base, k.Increments = earlier.Base, slices.Concat(earlier.Increments, k.Increments)
	err := datafile.Write(fsys, k.manifestPath, k.Append(nil), 0o666, amongReplaced)
	if vfs.IsFull(err) && datafile.Remove(fsys, needless, amongReplaced) == nil {
		_ = fsys.SyncDir(k.folder) // Some file systems reuse the blocks only after a sync.
		err = datafile.Write(fsys, k.manifestPath, k.Append(nil), 0o666, amongReplaced)
	}
	return err
}

// removeUnlisted durably removes the parts in k's folder that its manifest does not name.
func (k *keptLog) removeUnlisted(fsys vfs.FS) error {
	names, err := fsys.ReadDir(k.folder)
	parts := k.Parts()
	for _, name := range names {
		if KindOf(name) != 0 && !slices.ContainsFunc(parts, func(p Part) bool { return p.Name == name }) {
			err = errors.Join(err, datafile.Remove(fsys, path.Join(k.folder, name), amongReplaced))
		}
	}
	return errors.Join(err, fsys.SyncDir(k.folder))
}

// KindOf returns Base or Increment for a name that a rewrite gives to such a part, and otherwise 0.
func KindOf(name string) Kind {
	switch {
	case strings.HasSuffix(name, ".base"+FormatRDB), strings.HasSuffix(name, ".base"+FormatCommands):
		return Base
	case strings.HasSuffix(name, ".incr.aof"):
		return Increment
	}
	return 0
}
