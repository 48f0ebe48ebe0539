package vfs

import (
	"errors"
	"io/fs"
	"path"
)

// Replace atomically replaces the content of the file name with data: it writes a new file, fsyncs it, renames it and
// fsyncs the folder. With keepMode, the file gets exactly mode, whatever the umask.
func Replace(fsys FS, name string, data []byte, mode fs.FileMode, keepMode bool) (err error) {
	temporary := name + ".rewrite"
	f, err := fsys.Create(temporary, mode)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = fsys.Remove(temporary) // Best effort: the original error is the one to report.
		}
	}()
	_, err = f.Write(data)
	if err == nil && keepMode {
		err = f.Chmod(mode)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err = fsys.Rename(temporary, name); err != nil {
		return err
	}
	return fsys.SyncDir(path.Dir(name))
}
