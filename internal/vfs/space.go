package vfs

import (
	"os"
	"syscall"
)

// Space returns the bytes available to the process on the file system that holds folder, and its total size. known is
// false if the file system does not report them.
func Space(fsys FS, folder string) (free, total int64, known bool) {
	f, err := fsys.Open(folder)
	if err != nil {
		return 0, 0, false
	}
	defer func() { _ = f.Close() }() // Nothing was written, so Close cannot lose data.
	var stat syscall.Statfs_t
	file, isReal := f.(*os.File)
	if !isReal || syscall.Fstatfs(int(file.Fd()), &stat) != nil || stat.Blocks == 0 {
		return 0, 0, false
	}
	return int64(stat.Bavail) * stat.Bsize, int64(stat.Blocks) * stat.Bsize, true
}
