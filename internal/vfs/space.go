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
	file, isReal := osFile(f)
	if !isReal || syscall.Fstatfs(int(file.Fd()), &stat) != nil || stat.Blocks == 0 {
		return 0, 0, false
	}
	return int64(stat.Bavail) * stat.Bsize, int64(stat.Blocks) * stat.Bsize, true
}

// SameDisk reports whether two names lie on one file system. It assumes so if it cannot tell.
func SameDisk(fsys FS, a, b string) bool {
	x, y := inode(fsys, a), inode(fsys, b)
	return x == nil || y == nil || x.Dev == y.Dev
}

// Links returns how many names a file has. It assumes 1 if it cannot tell.
func Links(fsys FS, name string) int {
	if stat := inode(fsys, name); stat != nil {
		return int(stat.Nlink)
	}
	return 1
}

// AreLinked reports whether two paths of the real file system are hard links to one file. Symlinks do not count.
func AreLinked(a, b string) bool {
	x, errX := os.Lstat(a)
	y, errY := os.Lstat(b)
	return errX == nil && errY == nil && a != b && x.Mode().IsRegular() && os.SameFile(x, y)
}

func inode(fsys FS, name string) *syscall.Stat_t {
	info, err := fsys.Stat(name)
	if err != nil {
		return nil
	}
	stat, _ := info.Sys().(*syscall.Stat_t)
	return stat
}
