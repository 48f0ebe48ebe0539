package vfs

import (
	"os"
	"syscall"
)

// keepSize is the flag of fallocate that leaves a file's size as it is.
const keepSize = 1

// Reserve asks for room on the disk for a range of a file, so that appends within it succeed when others have filled
// the disk. It is a wish: a disk that is full already, or cannot do it, is no error.
func Reserve(f File, offset, n int64) {
	file, ok := f.(*os.File)
	if !ok {
		return
	}
	if conn, err := file.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { _ = syscall.Fallocate(int(fd), keepSize, offset, n) })
	}
}
