package tasks

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"valkey/internal/slot"
	"valkey/store"
	"valkey/store/envelope"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// clusterBackup holds the dumps of a cluster's primaries. It can redistribute their keys into new dumps for another
// slot layout, copying each key's bytes unchanged.
type clusterBackup struct {
	files *workspace
	// name is that of the file or folder, for messages.
	name string
	// scratch is the folder for the new dumps.
	scratch string
	dumps   []*shardDump
	owned   slot.Set
	// moved maps each key that was found outside its node's own slots to the dump that had it. The nodes are saved one
	// after the other, so a migrating key may be in two files, and this copy is the newer one.
	moved map[keyName]*shardDump
}

type keyName struct {
	db  int
	key string
}

// shardDump is one primary's file.
type shardDump struct {
	*input
	owned slot.Set
	// hasMap is set for the dump of a strict cluster's shard, whose slot map decides which keys count.
	hasMap bool
	// hidden holds the slots whose keys are ignored, as incomplete or outdated copies of another node's.
	hidden slot.Set
	// filled holds the slots in which the dump has keys, other than hidden ones.
	filled slot.Set
	// slotBytes is how many bytes of the file the keys of each filled slot take.
	slotBytes map[int]int64
}

// openBackup opens and verifies a folder of --cluster backup, or a single dump.
func (w *workspace) openBackup(ctx context.Context, name, scratch string) (*clusterBackup, error) {
	if isBackupFolder(name) {
		return w.openClusterBackup(ctx, name, scratch)
	}
	in, err := w.openInput(ctx, name, scratch)
	if err != nil {
		return nil, err
	}
	return w.backupOf(in, scratch), nil
}

// backupOf returns a single dump as a backup. Until that is scanned, it counts as having all slots, and cannot be cut.
func (w *workspace) backupOf(in *input, scratch string) *clusterBackup {
	d := &shardDump{input: in, owned: *slot.Every()}
	return &clusterBackup{files: w, name: in.name, scratch: scratch, dumps: []*shardDump{d}, owned: d.owned}
}

// isFolder reports whether the backup is a folder of --cluster backup.
func (b *clusterBackup) isFolder() bool { return b.moved != nil }

// scan finds the slots of a single dump, which takes a pass over the file. A folder is scanned when it is opened.
func (b *clusterBackup) scan(ctx context.Context) error {
	if b.isFolder() {
		return nil
	}
	d := b.dumps[0]
	b.dumps, b.owned = nil, slot.Set{}
	if err := b.add(ctx, d); err != nil {
		return fmt.Errorf("%s: %w", d.name, err)
	}
	return nil
}

// filled returns the slots in which the backup has keys.
func (b *clusterBackup) filled() *slot.Set {
	var filled slot.Set
	for _, d := range b.dumps {
		filled.Join(&d.filled)
	}
	return &filled
}

// counts reports whether d's copy of a key is neither hidden nor outdated.
func (b *clusterBackup) counts(d *shardDump, db int, key []byte) bool {
	later := b.moved[keyName{db, string(key)}]
	return !d.hidden.Has(slot.Of(key)) && (later == nil || later == d)
}

// walk calls visit for each item of d's file. Values are skipped, but Item.End gives the offset after each item.
func (b *clusterBackup) walk(ctx context.Context, d *shardDump, visit func(*rdb.Item) error) error {
	st, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // The store is empty.
	in := rdb.NewReader(b.files.ui.Meter(ctx, whole(d.file), "sorted"), rdb.ReadOptions{
		Relaxed: true, Kinds: st.Kinds(), AnyOpaque: true,
		Pieces: func(rdb.Item) error { return nil },
		Importing: func(job rdb.SlotImport) {
			if !d.hasMap {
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
func (b *clusterBackup) add(ctx context.Context, d *shardDump) error {
	if err := d.readMap(); err != nil {
		return err
	}
	if b.owned.Meets(&d.owned) {
		return errors.New("another primary of the backup has some of its slots")
	}
	b.owned.Join(&d.owned)
	b.dumps = append(b.dumps, d)
	d.slotBytes = map[int]int64{}
	var offset int64
	return b.walk(ctx, d, func(it *rdb.Item) error {
		if n := slot.Of(it.Key); it.Kind == rdb.ItemKey && !d.hidden.Has(n) {
			d.filled.Add(n)
			d.slotBytes[n] += it.End - offset
			if !d.owned.Has(n) {
				b.moved[keyName{it.DB, string(it.Key)}] = d
			}
		}
		offset = it.End
		return nil
	})
}

// inputFor returns a verified dump with the keys of some slots.
func (b *clusterBackup) inputFor(ctx context.Context, slots *slot.Set) (*input, error) {
	// The dump that owns most of the slots comes first, and supplies the data that cannot be merged, such as search
	// indexes.
	sources := []*shardDump{slices.MinFunc(b.dumps, func(x, y *shardDump) int {
		return slots.Without(&x.owned).Len() - slots.Without(&y.owned).Len()
	})}
	for _, d := range b.dumps {
		if d != sources[0] && (d.owned.Meets(slots) || d.filled.Meets(slots)) {
			sources = append(sources, d)
		}
	}
	if d := sources[0]; len(sources) == 1 && d.hidden.Empty() && d.filled.Without(slots).Empty() {
		return d.input, nil
	}
	in, c, err := b.beginInput(slots, sources)
	if err != nil {
		return nil, err
	}
	if err := c.fill(ctx, sources); err != nil {
		return nil, err
	}
	return in, b.files.checkInput(ctx, in)
}

// inputsFor is like inputFor, for several sets of slots. If the backup is a single file, it is read only once for all
// the sets.
func (b *clusterBackup) inputsFor(ctx context.Context, shares []*slot.Set) (inputs []*input, err error) {
	inputs = make([]*input, len(shares))
	if len(b.dumps) > 1 || len(shares) == 1 {
		for i, slots := range shares {
			if inputs[i], err = b.inputFor(ctx, slots); err != nil {
				return nil, err
			}
		}
		return inputs, nil
	}
	cuts := make([]*cut, len(shares))
	for i, slots := range shares {
		if inputs[i], cuts[i], err = b.beginInput(slots, b.dumps); err != nil {
			return nil, err
		}
	}
	if err := b.copyInto(ctx, cuts, b.dumps[0], true); err != nil {
		return nil, fmt.Errorf("%s: %w", b.dumps[0].name, err)
	}
	for i, c := range cuts {
		if err := c.out.End(); err != nil {
			return nil, err
		}
		if err := b.files.checkInput(ctx, inputs[i]); err != nil {
			return nil, err
		}
	}
	return inputs, nil
}

// beginInput starts a new dump for slots in a scratch file.
func (b *clusterBackup) beginInput(slots *slot.Set, sources []*shardDump) (in *input, c *cut, err error) {
	in = &input{name: "the new cut of " + sources[0].name}
	if in.file, err = b.files.scratchFile(b.scratch); err != nil {
		return nil, nil, err
	}
	c, err = b.beginCut(in.file, slots, sources)
	return in, c, err
}

// commonVersion returns the RDB version for a new dump, in which the bytes copied from all sources stay valid.
func commonVersion(sources []*shardDump) (newest rdb.Version, err error) {
	const sharesFieldNames = 15 // From this RDB version on, a Redis hash may refer to another part of its file.
	for _, d := range sources {
		newest = max(newest, d.version)
	}
	for _, d := range sources {
		if d.version.Foreign() && (d.version != newest || d.version >= sharesFieldNames) {
			return 0, fmt.Errorf("%s is of RDB version %d, whose keys cannot be sorted into other shards: it needs its "+
				"original layout of slots, or has to be loaded and saved by a single server first", d.name, d.version)
		}
	}
	return newest, nil
}

// cut is a new dump that is being written, with the keys of a subset of the slots.
type cut struct {
	backup *clusterBackup
	slots  *slot.Set
	out    *rdb.Sealer
	// libraries records the function libraries already written, by their first line, which contains the name.
	libraries map[string]bool
}

// beginCut writes the header and auxiliary fields of a new dump for slots.
func (b *clusterBackup) beginCut(to io.Writer, slots *slot.Set, sources []*shardDump) (*cut, error) {
	version, err := commonVersion(sources)
	if err != nil {
		return nil, err
	}
	c := &cut{
		backup: b, slots: slots, libraries: map[string]bool{},
		out: rdb.NewSealer(to, rdb.SealOptions{Version: version, Checksum: true}),
	}
	var head rdb.Draft
	for _, name := range []string{"valkey-ver", "redis-ver", "ctime", rdb.AuxIndexes, rdb.AuxOpaqueTypes} {
		if value := sources[0].head[name]; value != "" {
			head.Aux(name, value)
		}
	}
	var memory int64
	for _, d := range sources {
		memory += d.memoryOf(c.slots)
	}
	head.Aux("used-mem", strconv.FormatInt(memory, 10))
	return c, errors.Join(c.out.Begin(), c.out.Seal(&head))
}

// fill copies the keys of c's slots from sources, and finishes the dump.
func (c *cut) fill(ctx context.Context, sources []*shardDump) error {
	for i, d := range sources {
		if err := c.backup.copyInto(ctx, []*cut{c}, d, i == 0); err != nil {
			return fmt.Errorf("%s: %w", d.name, err)
		}
	}
	return c.out.End()
}

// memoryOf estimates the memory that d's keys in slots take when loaded.
func (d *shardDump) memoryOf(slots *slot.Set) int64 {
	if d.slotBytes == nil { // merge uses whole dumps, so slot sizes are not measured.
		return d.memory()
	}
	var share, all int64
	for n, bytes := range d.slotBytes {
		all += bytes
		if slots.Has(n) {
			share += bytes
		}
	}
	return int64(float64(d.memory()) * float64(share) / float64(max(all, 1)))
}

// copyInto copies each item of d to the output dumps (cuts) that need it. Modules' data outside keys is copied only if
// first is set.
func (b *clusterBackup) copyInto(ctx context.Context, cuts []*cut, d *shardDump, first bool) error {
	raw := bufio.NewReader(whole(d.file))
	// Item offsets refer to the decompressed bytes, so decompress the file if necessary.
	if head, _ := raw.Peek(headBytes); envelope.Begins(head) {
		raw = bufio.NewReader(envelope.NewReader(raw))
	}
	offset := int64(0)
	return b.walk(ctx, d, func(it *rdb.Item) error {
		length := int(it.End - offset)
		offset = it.End
		switch {
		case it.Kind == rdb.ItemKey:
			return copyBytes(b.takerOf(cuts, d, it), raw, length)
		case it.Kind == rdb.ItemOpaqueAux && first:
			return copyBytes(cuts, raw, length)
		}
		for _, c := range cuts {
			if err := c.restate(it); err != nil {
				return err
			}
		}
		_, err := raw.Discard(length)
		return err
	})
}

// takerOf returns, as a slice, the one output dump among cuts that gets the key in the item it. It returns nil if no
// output has the key's slot, or if d's copy of the key is ignored (hidden) or outdated.
func (b *clusterBackup) takerOf(cuts []*cut, d *shardDump, it *rdb.Item) []*cut {
	n := slot.Of(it.Key)
	i := slices.IndexFunc(cuts, func(c *cut) bool { return c.slots.Has(n) })
	if i < 0 || !b.counts(d, it.DB, it.Key) {
		return nil
	}
	return cuts[i : i+1]
}

// restate re-encodes an item that every output dump needs: a database selector, or a function library that c does not
// have yet. It ignores other items.
func (c *cut) restate(it *rdb.Item) error {
	var draft rdb.Draft
	switch line, _, _ := bytes.Cut(it.Text, []byte("\n")); {
	case it.Kind == rdb.ItemSelectDB:
		draft.SelectDB(it.DB)
	case it.Kind == rdb.ItemFunction && !c.libraries[string(line)]:
		c.libraries[string(line)] = true
		draft.Function(it.Text)
	}
	return c.out.Seal(&draft)
}

func copyBytes(to []*cut, from *bufio.Reader, length int) error {
	for length > 0 {
		part, err := from.Peek(min(length, from.Size()))
		if err != nil {
			return err
		}
		for _, c := range to {
			if err := c.out.Raw(part); err != nil {
				return err
			}
		}
		_, _ = from.Discard(len(part)) // Discarding buffered bytes cannot fail.
		length -= len(part)
	}
	return nil
}
