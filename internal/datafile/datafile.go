// Package datafile is the file gate: the only code that deletes, truncates or replaces a dump or a file of an AOF, in
// the server, the check tools and the tasks. tools/tidy enforces that.
//
// Every operation takes a [Warrant], which says why the file's present content may go, and is asked just before the
// operation. Content may go if other data provably continues it, or on an order that names it. A server's warrant for
// any other file sets that file aside first; see server/persist.
package datafile

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"

	"valkey/internal/vfs"
)

// Warrant returns an error unless the content of the named file may be destroyed now. A nil Warrant refuses.
type Warrant func(name string) error

// ErrUnwarranted is the error of an operation whose warrant does not cover the file.
var ErrUnwarranted = errors.New("the file may hold the only copy of data")

// Ordered is the warrant for a file that an operator or a module has named. Such an order holds whatever the file
// contains, so nothing is left to check here. Instead, tools/tidy lists each use with its order, and refuses others.
func Ordered(string) error { return nil }

// CopiedTo returns the warrant for a file that has been linked or copied to the name duplicate. It refuses if that is
// missing or shorter. It compares no content, which could take minutes.
func CopiedTo(fsys vfs.FS, duplicate string) Warrant {
	return func(name string) error {
		original, err := fsys.Stat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		}
		copied, err := fsys.Stat(duplicate)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return If(err == nil && copied.Size() >= original.Size() && path.Clean(name) != path.Clean(duplicate))
	}
}

// Temporary is the warrant for a file that is still being made. It covers only the names that such files have.
func Temporary(name string) error {
	extension := path.Ext(name)
	return If(strings.HasPrefix(path.Base(name), "temp-") || extension == ".tmp" || extension == ".partial")
}

// Vacant returns the warrant for a name under which there is no file, or an empty one.
func Vacant(fsys vfs.FS) Warrant {
	return func(name string) error {
		info, err := fsys.Stat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		}
		return If(info.Size() == 0 || info.IsDir()) // The system itself refuses to remove a folder that has files.
	}
}

// If turns a condition into the result of a [Warrant].
func If(covered bool) error {
	if covered {
		return nil
	}
	return ErrUnwarranted
}

func (w Warrant) check(op, name string) error {
	err := ErrUnwarranted
	if w != nil {
		err = w(name)
	}
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// Create opens an empty file for writing, in place of any file of that name.
func Create(fsys vfs.FS, name string, perm fs.FileMode, w Warrant) (vfs.File, error) {
	if err := w.check("create", name); err != nil {
		return nil, err
	}
	return fsys.Create(name, perm)
}

// Write replaces the content of a small file, atomically and durably.
func Write(fsys vfs.FS, name string, content []byte, perm fs.FileMode, w Warrant) error {
	if err := w.check("write", name); err != nil {
		return err
	}
	return vfs.Replace(fsys, name, content, perm, false)
}

// Rename moves a file. The warrant is for the file that it replaces.
func Rename(fsys vfs.FS, from, to string, w Warrant) error {
	if err := w.check("replace", to); err != nil {
		return err
	}
	return fsys.Rename(from, to)
}

// Remove deletes a file or an empty folder.
func Remove(fsys vfs.FS, name string, w Warrant) error {
	if err := w.check("remove", name); err != nil {
		return err
	}
	return fsys.Remove(name)
}

// RemoveAll deletes a folder of this machine, with all that it holds.
func RemoveAll(name string, w Warrant) error {
	if err := w.check("remove", name); err != nil {
		return err
	}
	return os.RemoveAll(name)
}

// Truncate shortens a file to size bytes, durably. The warrant is for the bytes that go.
func Truncate(fsys vfs.FS, name string, size int64, w Warrant) error {
	if err := w.check("truncate", name); err != nil {
		return err
	}
	f, err := fsys.OpenAppend(name, 0o666)
	if err != nil {
		return err
	}
	if err = f.Truncate(size); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// TakeBack cuts off what the caller has itself written to f beyond size, and either still has or no longer needs.
func TakeBack(f vfs.File, size int64) error { return f.Truncate(size) }
