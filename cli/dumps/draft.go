package dumps

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// Draft is a temporary file that Install renames to its final name, so that the file appears complete or not at all.
type Draft struct {
	*os.File
	// Final is the final name.
	Final     string
	Installed bool
}

// CheckDestination checks that a dump can be written to name, and returns name with symbolic links resolved.
func CheckDestination(name string) (string, error) {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	if info, err := os.Stat(name); name == "" || name == "-" || err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%q is not the name of a regular file", name)
	}
	return name, CheckWritable(filepath.Dir(name))
}

// CheckWritable fails unless this process may create files in folder.
func CheckWritable(folder string) error {
	const mayWrite = 2 // W_OK
	if err := syscall.Access(folder, mayWrite); err != nil {
		return fmt.Errorf("cannot write to the folder %s: %w", folder, err)
	}
	return nil
}

// Exists reports whether name is taken, even by a dangling link.
func Exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}

// NewDraft creates and locks the temporary file for name. The temporary name is always the same, so that each run
// removes what a killed one has left.
func NewDraft(name string) (*Draft, error) {
	temp := name + ".partial"
	if left, err := os.OpenFile(temp, os.O_RDONLY|syscall.O_NONBLOCK, 0); err == nil {
		defer left.Close()
		if errors.Is(syscall.Flock(int(left.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("another process is writing %s", temp)
		}
	}
	if err := datafile.Remove(vfs.OS{}, temp, datafile.Temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	f, err := os.OpenFile(temp, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) // Without flock, Install still detects another writer.
	return &Draft{File: f, Final: name}, nil
}

// ours reports whether the temporary name still refers to this draft's file, rather than to another process's.
func (d *Draft) ours() bool {
	open, err := d.Stat()
	named, nameErr := os.Stat(d.Name())
	return err == nil && nameErr == nil && os.SameFile(open, named)
}

// Drop closes the draft, and removes its file unless it was installed. d may be nil.
func (d *Draft) Drop() {
	if d == nil {
		return
	}
	if d.ours() {
		_ = datafile.Remove(vfs.OS{}, d.Name(), datafile.Temporary) // If this fails, the next run removes the file.
	}
	_ = d.Close() // The data is already synced, or unwanted.
}

// Install fsyncs the file, renames it to its final name, and fsyncs the folder.
func (d *Draft) Install() error {
	if err := d.Sync(); err != nil {
		return err
	}
	if !d.ours() {
		return fmt.Errorf("another process has replaced %s", d.Name())
	}
	if err := datafile.Rename(vfs.OS{}, d.Name(), d.Final, datafile.Ordered); err != nil {
		return err
	}
	d.Installed = true
	folder, err := os.Open(filepath.Dir(d.Final))
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}
