package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"valkey/cli/remote"
	"valkey/internal/vfs"
)

var errSaveAndNot = errors.New("--save-to and --no-save exclude each other")

// nameReplaced chooses s.scratch, and the name under which the replaced data is saved. It never reuses an existing
// name, because after an interrupted restore the first run's file has the original data.
func (s *restore) nameReplaced(restored, extension string) error {
	s.scratch = filepath.Dir(restored)
	// The path names a pipe from the shell, not a real folder.
	if s.scratch == "/dev" || s.scratch == "/dev/fd" || s.scratch == "/proc/self/fd" {
		s.scratch = "."
	}
	if s.opts.noSave {
		if s.opts.saveTo != "" {
			return errSaveAndNot
		}
		if checkWritable(s.scratch) != nil {
			s.scratch = os.TempDir()
		}
		return nil
	}
	name := cmp.Or(s.opts.saveTo, filepath.Join(s.scratch, time.Now().Format("replaced-20060102-150405")+extension))
	name, err := checkDestination(filepath.Clean(name))
	if err != nil {
		return fmt.Errorf("%w: give a new name for the replaced data with --save-to, or drop it with --no-save", err)
	}
	s.scratch = filepath.Dir(name)
	s.replaced = name
	for i := 2; exists(s.replaced); i++ {
		s.replaced = name + "." + strconv.Itoa(i)
	}
	return nil
}

// checkOwnDisk fails if the local disk cannot hold the replaced data, which would otherwise show only after writes have
// stopped. copies is how many copies of the data exist at once while it is saved.
func (s *restore) checkOwnDisk(ctx context.Context, copies int64) error {
	free, _, known := vfs.Space(vfs.OS{}, s.scratch)
	if s.opts.noSave || !known {
		return nil
	}
	var needed int64
	for _, u := range s.uploads {
		needed += copies * dumpSize(ctx, s.runner, u.fleet)(u.fleet.primary, free/copies/int64(len(s.uploads)))
	}
	room := describeRoom("the folder of "+s.replaced, free, needed)
	if free < needed {
		return fmt.Errorf("%s: make room, name another with --save-to, or drop the replaced data with --no-save", room)
	}
	s.ui.Checked("%s", room)
	return nil
}

// saveReplaced stops writes and then saves a dump of each primary, so that every acknowledged write is in that dump or
// comes after the restore.
func (s *restore) saveReplaced(ctx context.Context) error {
	return s.saveBy(ctx, s.onAll((*upload).copyPrimary))
}

// saveBy is like saveReplaced, but fetches the dumps with copyAll.
func (s *restore) saveBy(ctx context.Context, copyAll func(context.Context) error) error {
	if err := s.holdWrites(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- copyAll(ctx) }() // The goroutine ends with ctx, and saveBy waits for it.
	noCopy := errors.New("no copy of the present data arrives from " + remote.Addresses(s.primaries()))
	for {
		select {
		case err := <-done:
			s.saved = err == nil
			return err
		case <-time.After(tendEvery):
			if err := s.wait.beat(noCopy); err != nil {
				cancel()
				return cmp.Or(err, <-done) // Prefer err: the error of the cancelled save only says that it was cancelled.
			}
		}
	}
}
