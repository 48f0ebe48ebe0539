package snapshot

import (
	"errors"
	"path"
	"sync"

	"valkey/internal/vfs"
)

// File is a snapshot's file in the making: what is written goes to a temporary file, which takes the name of the real
// one once it is whole and on the disk. Whenever the machine stops, the name leads to the old file or to the new one.
type File struct {
	FS   vfs.FS
	Temp string // path of the temporary file
	Name string // path of the file; in the same folder
	// Incremental has the disk begin before the end, so that the sync at the end is short.
	Incremental bool

	file    vfs.File
	written int64
	synced  int64 // where the next incremental sync begins

	outcome sync.Once // the rename or Cancel, whichever comes first
	err     error     // of the outcome
}

// Open makes the temporary file.
func (f *File) Open() (err error) {
	f.file, err = f.FS.Create(f.Temp, 0o666)
	return err
}

// Write adds to it.
func (f *File) Write(p []byte) (int, error) {
	n, err := f.file.Write(p)
	f.written += int64(n)
	if err != nil {
		return n, err
	}
	if f.Incremental && f.written-f.synced >= syncBytes {
		if err := f.writeBack(); err != nil {
			return n, err
		}
	}
	return n, nil
}

// writeBack starts writing what came since the last call to the disk, and waits for what the last one started.
func (f *File) writeBack() error {
	start, before := f.synced, max(f.synced-syncBytes, 0)
	f.synced = f.written
	if err := vfs.StartSync(f.file, start, f.written-start); err != nil {
		return err
	}
	if start == 0 {
		return nil
	}
	return vfs.WaitSync(f.file, before, start-before)
}

// Finish makes the file take its name, or removes it if the snapshot was given up.
func (f *File) Finish(err error) error {
	if err == nil {
		err = f.commit()
	}
	if err != nil {
		f.discard()
	}
	return err
}

func (f *File) commit() error {
	err := f.file.Sync()
	if err != nil {
		return err
	}
	err = f.file.Close()
	f.file = nil
	if err != nil {
		return err
	}
	if err := f.rename(); err != nil {
		return err
	}
	return f.FS.SyncDir(path.Dir(f.Name))
}

// Cancel keeps the file from taking its name, even if it is whole by now: a newer one may be about to. Any goroutine
// may call it. It waits for a rename that has begun.
func (f *File) Cancel(why error) { f.outcome.Do(func() { f.err = why }) }

func (f *File) rename() error {
	f.outcome.Do(func() { f.err = f.FS.Rename(f.Temp, f.Name) })
	return f.err
}

func (f *File) discard() {
	var err error
	if f.file != nil {
		err = f.file.Close()
		f.file = nil
	}
	_ = errors.Join(err, f.FS.Remove(f.Temp)) // the error that brought us here is what counts
}
