package dumps

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/internal/slot"
)

// This file merges the dumps of a strict cluster's shards into one ordinary dump. Each shard's dump contains its slot
// map as of the same moment as its keys. So if those maps give every slot to exactly one shard, no key is missing or
// duplicated, even if slots have moved meanwhile.

// fetchesAtOnce is how many shards send their dumps at the same time.
const fetchesAtOnce = 16

// ErrMoved means that the shards' dumps do not give every slot to exactly one shard.
var ErrMoved = errors.New("slots have moved while the shards were copied: run the task again when rebalance has ended")

// Fetched is a verified dump in a scratch file, or the error with which fetching it failed.
type Fetched struct {
	*Input
	Err error
}

// FetchMerged writes one dump with the keys of servers, each of which belongs to another shard. Their own dumps wait in
// folder. vet gets each of those with the index of its server, and has to return or repair its error.
func (w *Workspace) FetchMerged(
	ctx context.Context, servers []*remote.Node, folder string, to io.Writer, vet func(int, *Fetched,
	) error) error {
	parts, err := w.fetchAll(ctx, servers, folder)
	if err != nil {
		return err
	}
	defer func() {
		for _, part := range parts {
			_ = part.File.Close() // Closing frees the unlinked file's disk space.
		}
	}()
	for i := range parts {
		if err := vet(i, &parts[i]); err != nil {
			return err
		}
	}
	return w.Merge(ctx, parts, to)
}

// fetchAll downloads a dump from each server to a scratch file in folder. It fetches several at once, since each may
// wait for repl-diskless-sync-delay, and since that leaves slots less time to move.
func (w *Workspace) fetchAll(ctx context.Context, servers []*remote.Node, folder string) ([]Fetched, error) {
	all, workers := make([]Fetched, len(servers)), make([]*Workspace, len(servers))
	for i, n := range servers {
		file, err := w.ScratchFile(folder)
		if err != nil {
			return nil, err
		}
		all[i].Input = &Input{Name: "the dump of " + n.String(), File: file}
		workers[i] = &Workspace{ui: w.ui.Quiet(), timeout: w.timeout}
	}
	var done atomic.Int64
	turns := make(chan struct{}, fetchesAtOnce)
	for i, n := range servers {
		go func() { // The goroutine ends with ctx or its timeouts, and the loop below waits for it.
			turns <- struct{}{}
			f := &all[i]
			if f.Err = workers[i].Fetch(ctx, n, f.File); f.Err == nil {
				f.Err = workers[i].CheckInput(ctx, f.Input)
			}
			<-turns
			done.Add(1)
		}()
	}
	for done.Load() < int64(len(servers)) {
		w.ui.Progress("waiting for %s", report.Count(int64(len(servers))-done.Load(), "dump"))
		time.Sleep(10 * time.Millisecond)
	}
	return all, nil
}

// Merge writes one dump with each part's keys in the slots that the part owns, and the functions of all parts. It fails
// before writing anything unless the parts cover every slot exactly once.
func (w *Workspace) Merge(ctx context.Context, parts []Fetched, to io.Writer) error {
	b := &Backup{files: w}
	for _, part := range parts {
		d := &Part{Input: part.Input}
		switch err := d.readMap(); {
		case err != nil:
			return fmt.Errorf("%s: %w", d.Name, err)
		case !d.HasMap:
			return fmt.Errorf("%s has no slot map: that server has lost its data", d.Name)
		case b.Owned.Meets(&d.owned):
			return ErrMoved
		}
		b.Owned.Join(&d.owned)
		b.Parts = append(b.Parts, d)
	}
	if b.Owned.Len() < slot.Count {
		return ErrMoved
	}
	c, err := b.beginCut(to, &b.Owned, b.Parts)
	if err != nil {
		return err
	}
	return c.fill(ctx, b.Parts)
}
