package dumps

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"valkey/internal/slot"
	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// Backup holds the dumps of a cluster's primaries. It can redistribute their keys into new dumps for another
// slot layout, copying each key's bytes unchanged.
type Backup struct {
	files *Workspace
	// Name is that of the file or folder, for messages.
	Name string
	// scratch is the folder for the new dumps.
	scratch string
	Parts   []*Part
	Owned   slot.Set
	// moved maps each key that was found outside its node's own slots to the dump that had it. The nodes are saved one
	// after the other, so a migrating key may be in two files, and this copy is the newer one.
	moved map[keyName]*Part
}

type keyName struct {
	db  int
	key string
}

// Part is one primary's file.
type Part struct {
	*Input
	owned slot.Set
	// HasMap is set for the dump of a strict cluster's shard, whose slot map decides which keys count.
	HasMap bool
	// hidden holds the slots whose keys are ignored, as incomplete or outdated copies of another node's.
	hidden slot.Set
	// Filled holds the slots in which the dump has keys, other than hidden ones.
	Filled slot.Set
	// slotBytes is how many bytes of the file the keys of each filled slot take.
	slotBytes map[int]int64
}

// OpenBackup opens and verifies a folder of --cluster backup, or a single dump.
func (w *Workspace) OpenBackup(ctx context.Context, name, scratch string) (*Backup, error) {
	if IsBackupFolder(name) {
		return w.openFolder(ctx, name, scratch)
	}
	in, err := w.OpenInput(ctx, name, scratch)
	if err != nil {
		return nil, err
	}
	return w.BackupOf(in, scratch), nil
}

// BackupOf returns a single dump as a backup. Until that is scanned, it counts as having all slots, and cannot be cut.
func (w *Workspace) BackupOf(in *Input, scratch string) *Backup {
	d := &Part{Input: in, owned: *slot.Every()}
	return &Backup{files: w, Name: in.Name, scratch: scratch, Parts: []*Part{d}, Owned: d.owned}
}

// IsFolder reports whether the backup is a folder of --cluster backup.
func (b *Backup) IsFolder() bool { return b.moved != nil }

// Scan finds the slots of a single dump, which takes a pass over the file. A folder is scanned when it is opened.
func (b *Backup) Scan(ctx context.Context) error {
	if b.IsFolder() {
		return nil
	}
	d := b.Parts[0]
	b.Parts, b.Owned = nil, slot.Set{}
	if err := b.add(ctx, d); err != nil {
		return fmt.Errorf("%s: %w", d.Name, err)
	}
	return nil
}

// Filled returns the slots in which the backup has keys.
func (b *Backup) Filled() *slot.Set {
	var filled slot.Set
	for _, d := range b.Parts {
		filled.Join(&d.Filled)
	}
	return &filled
}

// Counts reports whether d's copy of a key is neither hidden nor outdated.
func (b *Backup) Counts(d *Part, db int, key []byte) bool {
	later := b.moved[keyName{db, string(key)}]
	return !d.hidden.Has(slot.Of(key)) && (later == nil || later == d)
}

// walk calls visit for each item of d's file. Values are skipped, but Item.End gives the offset after each item.
func (b *Backup) walk(ctx context.Context, d *Part, visit func(*rdb.Item) error) error {
	st, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // The store is empty.
	in := rdb.NewReader(b.files.ui.Meter(ctx, Whole(d.File), "sorted"), rdb.ReadOptions{
		Relaxed: true, Kinds: st.Kinds(), AnyOpaque: true,
		Pieces: func(rdb.Item) error { return nil },
		Importing: func(job rdb.SlotImport) {
			if !d.HasMap {
				d.hidden.Join(slot.SetOf(job.Ranges...))
			}
		},
	})
	for {
		it, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = visit(&it)
		}
		if err != nil {
			return err
		}
		in.Release(it.End)
	}
}

// add appends d to the backup, and scans it to find which slots have keys, and their sizes.
func (b *Backup) add(ctx context.Context, d *Part) error {
	if err := d.readMap(); err != nil {
		return err
	}
	if b.Owned.Meets(&d.owned) {
		return errors.New("another primary of the backup has some of its slots")
	}
	b.Owned.Join(&d.owned)
	b.Parts = append(b.Parts, d)
	d.slotBytes = map[int]int64{}
	var offset int64
	return b.walk(ctx, d, func(it *rdb.Item) error {
		if n := slot.Of(it.Key); it.Kind == rdb.ItemKey && !d.hidden.Has(n) {
			d.Filled.Add(n)
			d.slotBytes[n] += it.End - offset
			if !d.owned.Has(n) {
				b.moved[keyName{it.DB, string(it.Key)}] = d
			}
		}
		offset = it.End
		return nil
	})
}

// readMap sets d.owned from the slot map in the dump of a strict cluster's shard, if there is one. All other slots
// become d.hidden, as the shard was not serving their keys. The map's text consists of a format version, the shard's
// id, and a word such as 0-99:owned:3 for each range.
func (d *Part) readMap() error {
	const format, runsFrom = "1", 2
	words := strings.Fields(d.Head[rdb.AuxSlotMap])
	if len(words) == 0 {
		return nil
	}
	var ranges []string
	for _, word := range words[min(runsFrom, len(words)):] {
		if span, rest, _ := strings.Cut(word, ":"); strings.HasPrefix(rest, "owned:") {
			ranges = append(ranges, span)
		}
	}
	owned, valid := slot.ParseRanges(strings.Join(ranges, " "))
	if !valid || words[0] != format {
		return errors.New("its slot map has an unknown format: use the valkey-cli of the servers' release")
	}
	d.HasMap = true
	d.owned = *owned
	d.hidden = *slot.Every().Without(owned)
	return nil
}
