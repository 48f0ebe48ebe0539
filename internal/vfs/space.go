package vfs

import (
	"cmp"
	"os"
	"syscall"
)

// Space returns the bytes available to the process on the file system that holds folder, and its total size. known is
// false if the file system does not report them.
func Space(fsys FS, folder string) (free, total int64, known bool) {
	s := spaceAt(fsys, folder)
	return s.available, s.total, s.total > 0
}

// space describes a file system, in bytes. unused exceeds available by what is left of the reserve for root.
type space struct{ available, unused, total int64 }

func spaceAt(fsys FS, folder string) space {
	f, err := fsys.Open(folder)
	if err != nil {
		return space{}
	}
	defer func() { _ = f.Close() }() // Nothing was written, so Close cannot lose data.
	var stat syscall.Statfs_t
	file, isReal := osFile(f)
	if !isReal || syscall.Fstatfs(int(file.Fd()), &stat) != nil || stat.Blocks == 0 {
		return space{}
	}
	return spaceOf(&stat)
}

func spaceOf(stat *syscall.Statfs_t) space {
	unit := cmp.Or(stat.Frsize, stat.Bsize) // Bsize is the best size for a transfer, which may be far larger.
	return space{int64(stat.Bavail) * unit, int64(stat.Bfree) * unit, int64(stat.Blocks) * unit}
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
