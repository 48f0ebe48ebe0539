//go:build cgo

package modhost

import (
	"errors"
	"io/fs"
	"syscall"

	"valkey/server/engine"
	"valkey/server/persist"
)

// RDBStream is the file to which a module saves the whole data set, or from which it loads one.
type RDBStream struct {
	handle
	path string
}

func apiRdbStreamCreateFromFile(path string) *RDBStream {
	s := &RDBStream{path: path}
	s.handle = newHandle(s)
	return s
}

func apiRdbStreamFree(s *RDBStream) { s.release() }

func apiRdbSave(_ *Context, s *RDBStream, flags int) error {
	if s == nil || flags != 0 {
		return syscall.EINVAL
	}
	if host.frozen() {
		return syscall.ENOTSUP
	}
	err := host.engine.Storage.(persist.Commands).Storage.Saver.SaveTo(s.path)
	if err != nil && !errors.As(err, new(syscall.Errno)) {
		return syscall.EIO
	}
	return withErrno(err)
}

func apiRdbLoad(_ *Context, s *RDBStream, flags int) error {
	if s == nil || flags != 0 {
		return syscall.EINVAL
	}
	if host.frozen() {
		return syscall.ENOTSUP
	}
	err := engine.Feature[*persist.Uploads](&host.engine.Parts).LoadFile(s.path)
	if c := host.access.Innermost(); c != nil {
		c.DataReplaced()
	}
	switch {
	case err == nil:
		return withErrno(nil)
	case errors.Is(err, fs.ErrNotExist):
		return syscall.ENOENT
	case errors.Is(err, errors.ErrUnsupported):
		return syscall.ENOTSUP
	}
	return syscall.EIO
}
