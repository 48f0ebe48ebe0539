// Package vfs abstracts the few file system operations that durable storage needs, so that a test can simulate a power
// loss between any two of them or make any one fail.
//
//   - [OS] is the real file system.
//   - [Mem] keeps files in memory and knows what has been synced; [Mem.CrashClone] is the state after a power cut.
//   - [Yielding] wraps either, and has room made when the disk is full.
//   - Package vfstest has the wrappers that watch operations or make them fail.
//
// Callers may rely only on the following, and Mem guarantees no more: written bytes survive a crash once File.Sync has
// returned; the creation, renaming or removal of a name survives once SyncDir of its folder has returned, and not
// before, even if the file itself was synced. Later changes may survive in part.
//
// Paths are slash-separated. Errors are *fs.PathError or *os.LinkError wrapping a syscall.Errno, so errors.Is works
// with fs.ErrNotExist and the like. An FS is safe for concurrent use; a File is not, except that Sync may run during
// Write.
package vfs

import (
	"io"
	"io/fs"
)

// FS is a file system.
type FS interface {
	// Open opens a file for reading, or a folder so that it can be synced.
	Open(name string) (File, error)
	// Create creates a file for writing, or truncates an existing one; perm is subject to the umask.
	Create(name string, perm fs.FileMode) (File, error)
	// OpenAppend opens a file for reading and for writing at its end, and creates it if there is none.
	OpenAppend(name string, perm fs.FileMode) (File, error)
	// Rename moves a file, replacing any file at newname.
	Rename(oldname, newname string) error
	// Link creates a hard link to a file; newname must not exist.
	Link(oldname, newname string) error
	// Remove removes a file or an empty folder.
	Remove(name string) error
	// MkdirAll creates a folder and its parents. It succeeds if they already exist.
	MkdirAll(name string, perm fs.FileMode) error
	// ReadDir lists the names in a folder in order.
	ReadDir(name string) ([]string, error)
	// Stat describes a file or folder.
	Stat(name string) (fs.FileInfo, error)
	// SyncDir makes the names in a folder durable.
	SyncDir(name string) error
}

// File is an open file.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.Closer
	// Sync makes what has been written durable.
	Sync() error
	// Truncate cuts the file to size, or extends it with zeros.
	Truncate(size int64) error
	// Chmod sets the permission bits, whatever the umask says.
	Chmod(perm fs.FileMode) error
	// Stat describes the file.
	Stat() (fs.FileInfo, error)
}

// ReadFile reads a whole file of at most limit bytes; a longer one is an error.
func ReadFile(fsys FS, name string, limit int64) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // Nothing was written, so Close cannot lose data.
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, &fs.PathError{Op: "read", Path: name, Err: errTooLarge}
	}
	return data, nil
}
