package setaside

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/server/aof"
)

const (
	// FolderName is the name of the folder in a server's dir that holds the items.
	FolderName = "set-aside"
	// unfinishedNote is the name of an item's description file while the item is being made or deleted.
	unfinishedNote = "note.unfinished"
	noteBytesMax   = 64 << 10
	nameLayout     = "20060102T150405Z"
)

// ErrNoItem means that no item or file has the requested name.
var ErrNoItem = errors.New("nothing of that name is set aside")

// Folder stores data that one server would otherwise have destroyed, although it may hold acknowledged writes. Its
// methods do blocking I/O. Two calls of Add with the same Note.Reason must not overlap.
type Folder struct {
	FS vfs.FS
	// Dir is the server's dir, the parent of FolderName.
	Dir string
	// LogFolder is the folder of the server's AOF.
	LogFolder string
}

// Item is one piece of set-aside data: a whole data set, or only its last writes.
type Item struct {
	Name string
	// Path is the folder that holds the item's files.
	Path string
	Note
	Files []File
}

// File is a file of an item.
type File struct {
	Name  string
	Bytes int64
}

// Bytes is the size of all files.
func (it Item) Bytes() (n int64) {
	for _, f := range it.Files {
		n += f.Bytes
	}
	return n
}

func (f Folder) path(names ...string) string {
	return path.Join(f.Dir, FolderName, path.Join(names...))
}

func (f Folder) has(name, file string) bool {
	_, err := f.FS.Stat(f.path(name, file))
	return err == nil
}

// names lists the item folders that contain a file of the given name.
func (f Folder) names(file string) ([]string, error) {
	names, err := f.FS.ReadDir(f.path())
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return slices.DeleteFunc(names, func(name string) bool { return !f.has(name, file) }), err
}

// List returns the items, the oldest first.
func (f Folder) List() (items []Item, err error) {
	names, err := f.names(NoteFile)
	for _, name := range names {
		// An item is listed even if the file that describes it is unreadable.
		text, _ := vfs.ReadFile(f.FS, f.path(name, NoteFile), noteBytesMax)
		items = append(items, Item{name, f.path(name), parseNote(string(text)), f.files(f.path(name))})
	}
	return items, err
}

func (f Folder) files(folder string) (files []File) {
	names, _ := f.FS.ReadDir(folder) // The item may just have been deleted.
	for _, name := range names {
		if info, err := f.FS.Stat(path.Join(folder, name)); err == nil && !info.IsDir() {
			files = append(files, File{name, info.Size()})
		}
	}
	return files
}

// find returns the item of the given name, among those of ListAll and Replaced.
func (f Folder) find(name string) (Item, error) {
	items, err := f.ListAll()
	if isReplaced(name) {
		items, err = f.replacedNamed(name)
	}
	if i := slices.IndexFunc(items, func(it Item) bool { return it.Name == name }); i >= 0 {
		return items[i], nil
	}
	return Item{}, cmp.Or(err, ErrNoItem)
}

// Add creates an item atomically and durably. fill must put the item's files into folder, and fsync them.
func (f Folder) Add(note Note, fill func(folder string) error) (name string, err error) {
	first := note.Time.UTC().Format(nameLayout) + "-" + string(note.Reason)
	name = first
	for n := 2; f.has(name, ""); n++ {
		name = fmt.Sprintf("%s-%d", first, n)
	}
	folder := f.path(name)
	if err := f.FS.MkdirAll(folder, 0o700); err != nil {
		return "", err
	}
	steps := []func() error{
		func() error { return WriteFile(f.FS, f.path(name, unfinishedNote), []byte(note.String())) },
		func() error { return f.FS.SyncDir(folder) },
		func() error { return fill(folder) },
		func() error { return errors.Join(f.FS.SyncDir(folder), f.FS.SyncDir(f.path()), f.FS.SyncDir(f.Dir)) },
		func() error { return f.publish(name) },
		func() error { return f.FS.SyncDir(folder) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			_ = f.withdraw(name) // This fails unless the item was already published.
			_ = f.remove(name)   // The next Sweep removes any leftovers.
			return "", err
		}
	}
	return name, nil
}

// publish makes an item appear in the list.
func (f Folder) publish(item string) error {
	return datafile.Rename(f.FS, f.path(item, unfinishedNote), f.path(item, NoteFile), f.unlisted(item))
}

// withdraw takes an item off the list, which turns its files into leftovers.
func (f Folder) withdraw(item string) error {
	return datafile.Rename(f.FS, f.path(item, NoteFile), f.path(item, unfinishedNote), datafile.Ordered)
}

// unlisted returns the warrant for the files of an item that is being made or deleted.
func (f Folder) unlisted(item string) datafile.Warrant {
	return func(string) error {
		_, err := f.FS.Stat(f.path(item, NoteFile))
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return cmp.Or(err, datafile.ErrUnwarranted)
	}
}

// WriteFile makes a new file of an item, and syncs it.
func WriteFile(fsys vfs.FS, name string, content []byte) error {
	out, err := datafile.Create(fsys, name, 0o600, datafile.Vacant(fsys))
	if err != nil {
		return err
	}
	_, err = out.Write(content)
	return errors.Join(err, out.Sync(), out.Close())
}

// Delete removes an item.
func (f Folder) Delete(name string) error {
	switch it, err := f.find(name); {
	case err != nil:
		return err
	case name == DiscardedFile:
		return datafile.Remove(f.FS, f.discarded(), datafile.Ordered)
	case isReplaced(name):
		return aof.RemoveReplaced(f.FS, it.Path)
	}
	if err := f.withdraw(name); err != nil {
		return err
	}
	if err := f.FS.SyncDir(f.path(name)); err != nil {
		return err
	}
	return f.remove(name)
}

// Sweep removes what a crash has left of items that were being made or deleted.
func (f Folder) Sweep() error {
	names, err := f.names(unfinishedNote)
	for _, name := range names {
		if !f.has(name, NoteFile) {
			err = errors.Join(err, f.remove(name))
		}
	}
	return err
}

// remove deletes an item's folder. The file unfinishedNote goes last, since it marks the other files as leftovers for
// Sweep.
func (f Folder) remove(name string) error {
	w := f.unlisted(name)
	files, err := f.FS.ReadDir(f.path(name))
	for _, file := range files {
		if file != unfinishedNote {
			err = errors.Join(err, datafile.Remove(f.FS, f.path(name, file), w))
		}
	}
	if err = errors.Join(err, f.FS.SyncDir(f.path(name))); err != nil {
		return err
	}
	// If the file stays, removing the folder fails and reports that.
	_ = datafile.Remove(f.FS, f.path(name, unfinishedNote), w)
	return datafile.Remove(f.FS, f.path(name), w)
}

// Read returns up to n bytes of an item's file, starting at offset. It accepts only names that are listed, so a
// client cannot read other files.
func (f Folder) Read(name, file string, offset int64, n int) ([]byte, error) {
	it, err := f.find(name)
	if !slices.ContainsFunc(it.Files, func(f File) bool { return f.Name == file }) {
		return nil, cmp.Or(err, ErrNoItem)
	}
	in, err := f.FS.Open(path.Join(it.Path, file))
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }() // The file was only read.
	part := make([]byte, n)
	n, err = in.ReadAt(part, offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return part[:n], err
}
