package dumps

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
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// inputFor returns a verified dump with the keys of some slots.
func (b *Backup) inputFor(ctx context.Context, slots *slot.Set) (*Input, error) {
	// The dump that owns most of the slots comes first, and supplies the data that cannot be merged, such as search
	// indexes.
	sources := []*Part{slices.MinFunc(b.Parts, func(x, y *Part) int {
		return slots.Without(&x.owned).Len() - slots.Without(&y.owned).Len()
	})}
	for _, d := range b.Parts {
		if d != sources[0] && (d.owned.Meets(slots) || d.Filled.Meets(slots)) {
			sources = append(sources, d)
		}
	}
	if d := sources[0]; len(sources) == 1 && d.hidden.Empty() && d.Filled.Without(slots).Empty() {
		return d.Input, nil
	}
	in, c, err := b.beginInput(slots, sources)
	if err != nil {
		return nil, err
	}
	if err := c.fill(ctx, sources); err != nil {
		return nil, err
	}
	return in, b.files.CheckInput(ctx, in)
}

// InputsFor is like inputFor, for several sets of slots. If the backup is a single file, it is read only once for all
// the sets.
func (b *Backup) InputsFor(ctx context.Context, shares []*slot.Set) (inputs []*Input, err error) {
	inputs = make([]*Input, len(shares))
	if len(b.Parts) > 1 || len(shares) == 1 {
		for i, slots := range shares {
			if inputs[i], err = b.inputFor(ctx, slots); err != nil {
				return nil, err
			}
		}
		return inputs, nil
	}
	cuts := make([]*cut, len(shares))
	for i, slots := range shares {
		if inputs[i], cuts[i], err = b.beginInput(slots, b.Parts); err != nil {
			return nil, err
		}
	}
	if err := b.copyInto(ctx, cuts, b.Parts[0], true); err != nil {
		return nil, fmt.Errorf("%s: %w", b.Parts[0].Name, err)
	}
	for i, c := range cuts {
		if err := c.out.End(); err != nil {
			return nil, err
		}
		if err := b.files.CheckInput(ctx, inputs[i]); err != nil {
			return nil, err
		}
	}
	return inputs, nil
}

// beginInput starts a new dump for slots in a scratch file.
func (b *Backup) beginInput(slots *slot.Set, sources []*Part) (in *Input, c *cut, err error) {
	in = &Input{Name: "the new cut of " + sources[0].Name}
	if in.File, err = b.files.ScratchFile(b.scratch); err != nil {
		return nil, nil, err
	}
	c, err = b.beginCut(in.File, slots, sources)
	return in, c, err
}

// commonVersion returns the RDB version for a new dump, in which the bytes copied from all sources stay valid.
func commonVersion(sources []*Part) (newest rdb.Version, err error) {
	const sharesFieldNames = 15 // From this RDB version on, a Redis hash may refer to another part of its file.
	for _, d := range sources {
		newest = max(newest, d.version)
	}
	for _, d := range sources {
		if d.version.Foreign() && (d.version != newest || d.version >= sharesFieldNames) {
			return 0, fmt.Errorf("%s is of RDB version %d, whose keys cannot be sorted into other shards: it needs its "+
				"original layout of slots, or has to be loaded and saved by a single server first", d.Name, d.version)
		}
	}
	return newest, nil
}

// cut is a new dump that is being written, with the keys of a subset of the slots.
type cut struct {
	backup *Backup
	slots  *slot.Set
	out    *rdb.Sealer
	// libraries records the function libraries already written, by their first line, which contains the name.
	libraries map[string]bool
}

// beginCut writes the header and auxiliary fields of a new dump for slots.
func (b *Backup) beginCut(to io.Writer, slots *slot.Set, sources []*Part) (*cut, error) {
	version, err := commonVersion(sources)
	if err != nil {
		return nil, err
	}
	c := &cut{
		backup: b, slots: slots, libraries: map[string]bool{},
		out: rdb.NewSealer(to, rdb.SealOptions{Version: version, Checksum: true}),
	}
	var head rdb.Draft
	for _, name := range []string{
		"valkey-ver", "redis-ver", "ctime", "point-in-time", rdb.AuxIndexes, rdb.AuxOpaqueTypes, rdb.AuxPartial,
		rdb.AuxPattern,
	} {
		if value := sources[0].Head[name]; value != "" {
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
func (c *cut) fill(ctx context.Context, sources []*Part) error {
	for i, d := range sources {
		if err := c.backup.copyInto(ctx, []*cut{c}, d, i == 0); err != nil {
			return fmt.Errorf("%s: %w", d.Name, err)
		}
	}
	return c.out.End()
}

// memoryOf estimates the memory that d's keys in slots take when loaded.
func (d *Part) memoryOf(slots *slot.Set) int64 {
	if d.slotBytes == nil { // Merge uses whole dumps, so slot sizes are not measured.
		return d.Memory()
	}
	var share, all int64
	for n, bytes := range d.slotBytes {
		all += bytes
		if slots.Has(n) {
			share += bytes
		}
	}
	return int64(float64(d.Memory()) * float64(share) / float64(max(all, 1)))
}

// copyInto copies each item of d to the output dumps (cuts) that need it. Modules' data outside keys is copied only if
// first is set.
func (b *Backup) copyInto(ctx context.Context, cuts []*cut, d *Part, first bool) error {
	raw := bufio.NewReader(Whole(d.File))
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
func (b *Backup) takerOf(cuts []*cut, d *Part, it *rdb.Item) []*cut {
	n := slot.Of(it.Key)
	i := slices.IndexFunc(cuts, func(c *cut) bool { return c.slots.Has(n) })
	if i < 0 || !b.Counts(d, it.DB, it.Key) {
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
