package vfs

import (
	"io/fs"
	"syscall"
)

// Lock takes an exclusive flock on f until it is closed, and fails at once if another process holds it. It does nothing
// unless f is a real file, from OS.
func Lock(f File) error { return flock(f, syscall.LOCK_EX) }

// Unlock ends a [Lock]. Closing f does not, while a child that has yet to exec has a copy of its descriptor.
func Unlock(f File) error { return flock(f, syscall.LOCK_UN) }

func flock(f File, how int) error {
	file, ok := osFile(f)
	if !ok {
		return nil
	}
	conn, err := file.SyscallConn()
	if err != nil {
		return err
	}
	var result error
	err = conn.Control(func(fd uintptr) { result = syscall.Flock(int(fd), how|syscall.LOCK_NB) })
	if err != nil {
		return err
	}
	if result != nil {
		return &fs.PathError{Op: "flock", Path: file.Name(), Err: result}
	}
	return nil
}
