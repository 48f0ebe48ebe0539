package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/internal/vfs"
)

var errSaveAndNot = errors.New("--save-to and --no-save exclude each other")

// places says where a restore writes on this machine.
type places struct {
	// replaced is the file, or under --cluster the folder, to which the present data is saved. It is "" with --no-save.
	replaced string
	// scratch is the folder for temporary files.
	scratch string
}

// choosePlaces chooses the places for a restore from the file or folder restored. It never reuses an existing name,
// because after an interrupted restore the first run's file has the original data.
func choosePlaces(r *runner, restored, extension string) (p places, err error) {
	p.scratch = filepath.Dir(restored)
	isPipe := p.scratch == "/dev" || p.scratch == "/dev/fd" || p.scratch == "/proc/self/fd"
	switch {
	case restored == dumps.StandardStream && (r.ui.Terminal || !r.ui.Yes && !r.opts.dryRun):
		return p, errors.New("- takes the dump from a pipe or a redirection, which cannot also answer: add --yes")
	case r.opts.noSave && r.opts.saveTo != "":
		return p, errSaveAndNot
	case isPipe, r.opts.fromSetAside:
		p.scratch = "."
	case dumps.IsBackupFolder(restored):
		p.scratch = restored
	}
	if r.opts.noSave {
		if dumps.CheckWritable(p.scratch) != nil {
			p.scratch = os.TempDir()
		}
		return p, nil
	}
	name := cmp.Or(r.opts.saveTo, filepath.Join(p.scratch, time.Now().Format("replaced-20060102-150405")+extension))
	if name, err = dumps.CheckDestination(filepath.Clean(name)); err != nil {
		return p, fmt.Errorf("%w: give a new name for the replaced data with --save-to, or drop it with --no-save", err)
	}
	p = places{replaced: name, scratch: filepath.Dir(name)}
	for i := 2; dumps.Exists(p.replaced); i++ {
		p.replaced = name + "." + strconv.Itoa(i)
	}
	return p, nil
}

// checkOwnDisk fails if the local disk cannot hold the replaced data, which would otherwise show only after writes have
// stopped.
func (s *restore) checkOwnDisk(ctx context.Context) error {
	free, _, known := vfs.Space(vfs.OS{}, s.scratch)
	if s.opts.noSave || !known {
		return nil
	}
	copies := int64(1)
	if s.scope.isSharded() {
		copies = 2 // The shards' dumps stay on disk beside the file into which they are merged.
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
	if err := s.holdWrites(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- s.copyPrimaries(ctx) }() // The goroutine ends with ctx, and the loop waits for it.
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

// copyPrimaries saves the present data in the form of a backup, so that it can be restored in turn.
func (s *restore) copyPrimaries(ctx context.Context) error {
	switch {
	case s.dir.onBus():
		return s.copyToFolder(ctx)
	case !s.scope.isSharded():
		return s.uploads[0].copyPrimary(ctx, s.replaced)
	}
	return s.files.Save(ctx, s.replaced, func(to io.Writer) error {
		return s.files.FetchMerged(ctx, s.primaries(), s.scratch, to, func(i int, part *dumps.Fetched) error {
			if part.Err != nil {
				return part.Err
			}
			return s.uploads[i].checkCopy(part.Dump)
		})
	}, nil)
}

func (s *restore) copyToFolder(ctx context.Context) error {
	var layout []dumps.SavedNode
	for _, u := range s.uploads {
		at := u.fleet.primary.Target
		n := dumps.SavedNode{Name: u.shard.nodeID, Host: at.Host, Port: at.Port, Count: u.slots.Len(), Flags: "master"}
		for _, r := range u.slots.Ranges() {
			n.Slots = append(n.Slots, [2]int{r.First, r.Last})
		}
		layout = append(layout, n)
	}
	if err := dumps.WriteLayout(s.replaced, layout); err != nil {
		return err
	}
	for i, u := range s.uploads {
		if err := u.copyPrimary(ctx, layout[i].File(s.replaced, "valkey")); err != nil {
			return err
		}
	}
	return nil
}

func (u *upload) copyPrimary(ctx context.Context, name string) error {
	return u.files.Save(ctx, name, func(to io.Writer) error { return u.files.Fetch(ctx, u.fleet.primary, to) },
		u.checkCopy)
}

// checkCopy fails if d may lack a write that the primary has acknowledged.
func (u *upload) checkCopy(d *dumps.Dump) error {
	// Without replicas, the SYNC itself may have begun a new replication history.
	if err := d.Reaches(u.heldAt); err != nil && len(u.fleet.replicas) > 0 {
		return fmt.Errorf("%s: %w", u.fleet.name, err)
	}
	return nil
}
