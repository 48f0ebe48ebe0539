package quorum

import (
	"errors"
	"io/fs"
	"sync/atomic"

	"valkey/internal/vfs"
)

// hung is a file system whose syncs can be made to block.
type hung struct {
	vfs.FS
	release atomic.Pointer[chan struct{}]
}

type hungFile struct {
	vfs.File
	fs *hung
}

func (h *hung) Create(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := h.FS.Create(name, perm)
	return &hungFile{f, h}, err
}

func (f *hungFile) Sync() error {
	if release := f.fs.release.Load(); release != nil {
		<-*release
	}
	return f.File.Sync()
}

// full is a file system that is out of space while its flag full is set.
type full struct {
	vfs.FS
	full atomic.Bool
}

type fullFile struct {
	vfs.File
	fs *full
}

func (h *full) Create(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := h.FS.Create(name, perm)
	return &fullFile{f, h}, err
}

func (f *fullFile) Write(p []byte) (int, error) {
	if f.fs.full.Load() {
		n, _ := f.File.Write(p[:len(p)/2])
		return n, errNoRoom
	}
	return f.File.Write(p)
}

var errNoRoom = errors.New("no room")
