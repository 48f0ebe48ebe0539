package tasks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/internal/slot"
	"valkey/store/rdb"
)

// This file merges the dumps of a strict cluster's shards into one ordinary dump. Each shard's dump contains its slot
// map as of the same moment as its keys. So if those maps give every slot to exactly one shard, no key is missing or
// duplicated, even if slots have moved meanwhile.

// fetchesAtOnce is how many shards send their dumps at the same time.
const fetchesAtOnce = 16

var errMoved = errors.New("slots have moved while the shards were copied: run the task again when rebalance has ended")

// fetched is a verified dump in a scratch file, or the error with which fetching it failed.
type fetched struct {
	*input
	err error
}

// fetchMerged writes one dump with the keys of servers, each of which belongs to another shard. Their own dumps wait in
// folder. vet gets each of those with the index of its server, and has to return or repair its error.
func (w *workspace) fetchMerged(
	ctx context.Context, servers []*remote.Node, folder string, to io.Writer, vet func(int, *fetched,
	) error) error {
	parts, err := w.fetchAll(ctx, servers, folder)
	if err != nil {
		return err
	}
	defer func() {
		for _, part := range parts {
			_ = part.file.Close() // Closing frees the unlinked file's disk space.
		}
	}()
	for i := range parts {
		if err := vet(i, &parts[i]); err != nil {
			return err
		}
	}
	return w.merge(ctx, parts, to)
}

// fetchAll downloads a dump from each server to a scratch file in folder. It fetches several at once, since each may
// wait for repl-diskless-sync-delay, and since that leaves slots less time to move.
func (w *workspace) fetchAll(ctx context.Context, servers []*remote.Node, folder string) ([]fetched, error) {
	all, workers := make([]fetched, len(servers)), make([]*workspace, len(servers))
	for i, n := range servers {
		file, err := w.scratchFile(folder)
		if err != nil {
			return nil, err
		}
		all[i].input = &input{name: "the dump of " + n.String(), file: file}
		workers[i] = &workspace{ui: w.ui.Quiet(), timeout: w.timeout}
	}
	var done atomic.Int64
	turns := make(chan struct{}, fetchesAtOnce)
	for i, n := range servers {
		go func() { // The goroutine ends with ctx or its timeouts, and the loop below waits for it.
			turns <- struct{}{}
			f := &all[i]
			if f.err = workers[i].fetch(ctx, n, f.file); f.err == nil {
				f.err = workers[i].checkInput(ctx, f.input)
			}
			<-turns
			done.Add(1)
		}()
	}
	for done.Load() < int64(len(servers)) {
		w.ui.Progress("waiting for %s", report.Count(int64(len(servers))-done.Load(), "dump"))
		time.Sleep(pollEvery / 10)
	}
	return all, nil
}

// merge writes one dump with each part's keys in the slots that the part owns, and the functions of all parts. It fails
// before writing anything unless the parts cover every slot exactly once.
func (w *workspace) merge(ctx context.Context, parts []fetched, to io.Writer) error {
	b := &clusterBackup{files: w}
	for _, part := range parts {
		d := &shardDump{input: part.input}
		switch err := d.readMap(); {
		case err != nil:
			return fmt.Errorf("%s: %w", d.name, err)
		case !d.hasMap:
			return fmt.Errorf("%s has no slot map: that server has lost its data", d.name)
		case b.owned.Meets(&d.owned):
			return errMoved
		}
		b.owned.Join(&d.owned)
		b.dumps = append(b.dumps, d)
	}
	if b.owned.Len() < slot.Count {
		return errMoved
	}
	c, err := b.beginCut(to, &b.owned, b.dumps)
	if err != nil {
		return err
	}
	return c.fill(ctx, b.dumps)
}

// readMap sets d.owned from the slot map in the dump of a strict cluster's shard, if there is one. All other slots
// become d.hidden, as the shard was not serving their keys. The map's text consists of a format version, the shard's
// id, and a word such as 0-99:owned:3 for each range.
func (d *shardDump) readMap() error {
	const format, runsFrom = "1", 2
	words := strings.Fields(d.head[rdb.AuxSlotMap])
	if len(words) == 0 {
		return nil
	}
	var ranges []string
	for _, word := range words[min(runsFrom, len(words)):] {
		if span, rest, _ := strings.Cut(word, ":"); strings.HasPrefix(rest, slotOwned+":") {
			ranges = append(ranges, span)
		}
	}
	owned, valid := slot.ParseRanges(strings.Join(ranges, " "))
	if !valid || words[0] != format {
		return errors.New("its slot map has an unknown format: use the valkey-cli of the servers' release")
	}
	d.hasMap = true
	d.owned = *owned
	d.hidden = *slot.Every().Without(owned)
	return nil
}
