package place

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// writeDraft fills, syncs and closes a file. Syncing each part keeps a large object from piling up in the page cache,
// where it would delay the syncs of a server on the same disk.
func writeDraft(ctx context.Context, draft *os.File, content *io.SectionReader) error {
	for _, part := range split(content, partBytesMin) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if _, err := io.CopyN(draft, part, part.Size()); err != nil {
			return err
		}
		if err := draft.Sync(); err != nil {
			return err
		}
	}
	return draft.Close()
}

// discardDraft leaves what it cannot remove to removeStaleDrafts.
func discardDraft(draft *os.File) {
	draft.Close()
	_ = os.Remove(draft.Name())
}

// removeStaleDrafts removes what it can. If a wrong clock makes it take a live draft, that Put fails and is repeated.
func removeStaleDrafts(folder string) {
	drafts, _ := os.ReadDir(folder)
	for _, draft := range drafts {
		if info, err := draft.Info(); err == nil && time.Since(info.ModTime()) > draftAgeMax {
			_ = os.Remove(filepath.Join(folder, draft.Name()))
		}
	}
}

// nameOnce gives a file a new name, or fails with fs.ErrExist. The old name may remain. NFS has only links for this,
// CIFS may have only the exclusive rename, and some FUSE file systems have no atomic way at all.
func nameOnce(from, to string) error {
	err := unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_NOREPLACE)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := os.Link(from, to); !isUnsupported(err) && !errors.Is(err, unix.EPERM) {
		return err
	}
	_, err = os.Lstat(to)
	switch {
	case err == nil:
		return fs.ErrExist
	case errors.Is(err, fs.ErrNotExist):
		return os.Rename(from, to)
	}
	return err
}

func isUnsupported(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.EINVAL)
}

func checkSize(path string, bytes int64) error {
	info, err := os.Stat(path)
	if err == nil && (info.IsDir() || info.Size() != bytes) {
		return fmt.Errorf("cannot store %s: %w", path, errOtherContent)
	}
	return err
}

// makeFolders durably creates a folder and its parents below root, but never root itself.
func makeFolders(root, folder string) error {
	if _, err := os.Stat(folder); folder == root || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(folder)
	if err := makeFolders(root, parent); err != nil {
		return err
	}
	if err := os.Mkdir(folder, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncFolder(parent)
}

// syncFolder makes a folder's entries durable. Network file systems that refuse this leave it to their server.
func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	if err := folder.Sync(); !isUnsupported(err) {
		return err
	}
	return nil
}

func removeIfEmpty(folder string) (isGone bool) {
	err := unix.Rmdir(folder)
	return err == nil || errors.Is(err, fs.ErrNotExist)
}
