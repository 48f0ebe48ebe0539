package vfs

import (
	"errors"
	"io/fs"
	"path"
	"sync"
	"syscall"
)

// IsFull reports whether err means that the disk or the quota is used up.
func IsFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// Yielding is a file system on which dispensable files give way: an operation that finds the disk full calls MakeRoom,
// and is repeated. Sync is not, since the kernel may have dropped the pages of a failed one.
type Yielding struct {
	FS
	// MakeRoom deletes something from the disk that holds folder, and reports whether it has. bytes is how much
	// the operation has yet to write, or 1 if it is no write. Calls do not overlap.
	MakeRoom func(folder string, bytes int64) bool

	full sync.Mutex
}

// retry repeats op, which has ended with err, for as long as it finds the disk full and room can be made.
func (y *Yielding) retry(name string, err error, op func() (left int, err error)) error {
	if !IsFull(err) {
		return err
	}
	y.full.Lock()
	defer y.full.Unlock()
	for { // The first try needs no deletion if another writer has just made room.
		if left, err := op(); !IsFull(err) || !y.MakeRoom(path.Dir(name), int64(left)) {
			return err
		}
	}
}

func (y *Yielding) try(name string, op func() error) error {
	return y.retry(name, op(), func() (int, error) { return 1, op() })
}

// Create implements FS.
func (y *Yielding) Create(name string, perm fs.FileMode) (File, error) {
	return y.open(y.FS.Create, name, perm)
}

// OpenAppend implements FS.
func (y *Yielding) OpenAppend(name string, perm fs.FileMode) (File, error) {
	return y.open(y.FS.OpenAppend, name, perm)
}

func (y *Yielding) open(open func(string, fs.FileMode) (File, error), name string, perm fs.FileMode) (File, error) {
	f := &yieldingFile{fs: y, name: name}
	err := y.try(name, func() (err error) {
		f.File, err = open(name, perm)
		return err
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Rename implements FS.
func (y *Yielding) Rename(oldname, newname string) error {
	return y.try(newname, func() error { return y.FS.Rename(oldname, newname) })
}

// MkdirAll implements FS.
func (y *Yielding) MkdirAll(name string, perm fs.FileMode) error {
	return y.try(name, func() error { return y.FS.MkdirAll(name, perm) })
}

type yieldingFile struct {
	File
	fs   *Yielding
	name string
}

func (f *yieldingFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	if err == nil {
		return n, nil
	}
	err = f.fs.retry(f.name, err, func() (int, error) {
		more, err := f.File.Write(p[n:])
		n += more
		return len(p) - n, err
	})
	return n, err
}
