package keyrestore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"math"
	"slices"

	"valkey/cli/dumps"
	"valkey/cli/report"
	"valkey/internal/slot"
	"valkey/store"
	"valkey/store/rdb"
)

// comparison finds out what a restore of some keys has to change.
type comparison struct {
	*Job
	strings rdb.PayloadReader
	// queues has an entry for each target.
	queues []keyQueue
	// found counts the selected keys of the source, and shared those of them that the primaries have too.
	found, shared int
	// listed holds the hashes of the keys that were queued, but only for --delete-extra. A collision spares a key.
	listed map[uint64]struct{}
	seed   maphash.Seed
}

// keyQueue gathers the keys of one primary and database until they fill a batch.
type keyQueue struct {
	db      int
	changes []keyChange
	bytes   int64
	// growth covers all batches so far.
	growth growth
}

// Compare finds the changes, and counts them in j.Planned. It calls open for the backup, while it may already scan the
// primaries. It fails if a primary cannot take them.
func (j *Job) Compare(ctx context.Context, open func() (*dumps.Backup, error)) (err error) {
	c := &comparison{
		Job: j, queues: make([]keyQueue, len(j.targets)), listed: map[uint64]struct{}{}, seed: maphash.MakeSeed(),
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var census *keyCensus
	if j.opts.DryRun && !j.opts.DeleteExtra { // Counting scans all keys of the primaries, however few are restored.
		census = j.beginCensus(ctx)
	}
	if j.Source, err = j.openSource(ctx, open); err != nil {
		return err
	}
	if j.batches.file, err = j.files.ScratchFile(j.opts.Scratch); err != nil {
		return err
	}
	if err := j.eachSelected(ctx, c.take); err != nil {
		return err
	}
	if c.found == 0 && j.opts.OneShard {
		return fmt.Errorf("%s has none of %s in the slots of that shard", j.Source.Name, j.opts.Selection)
	}
	if c.found == 0 {
		return fmt.Errorf("%s has none of %s", j.Source.Name, j.opts.Selection)
	}
	for i, t := range j.targets {
		if j.opts.DeleteExtra {
			if err := c.queueExtra(ctx, i); err != nil {
				return err
			}
		}
		if err := cmp.Or(c.flush(i), t.checkRoom(c.queues[i].growth.peak)); err != nil {
			return err
		}
	}
	if census == nil {
		return nil
	}
	present, err := census.count(&j.Source.Owned)
	j.extra += max(present-c.shared, 0)
	return err
}

// take queues a key of the source.
func (c *comparison) take(it *rdb.Item) error {
	n := slot.Of(it.Key)
	i := slices.IndexFunc(c.targets, func(t *keyTarget) bool { return t.slots.Has(n) })
	if i < 0 && c.opts.OneShard {
		return nil
	}
	c.found++
	switch {
	case i < 0:
		return fmt.Errorf("no node serves the slot of %.200q", it.Key)
	case it.Payload == nil:
		return c.queue(i, it.DB, keyChange{key: bytes.Clone(it.Key)})
	case it.ExpireAt != store.NoExpire && it.ExpireAt <= c.targets[i].beganMs():
		c.expired++
		return nil
	case int64(len(it.Payload)) > c.targets[i].payloadMax:
		return fmt.Errorf("the value of %.200q takes %s, which %s does not accept: raise proto-max-bulk-len and "+
			"client-query-buffer-limit", it.Key, report.Size(int64(len(it.Payload))), c.targets[i].Node)
	}
	value := keyValue{payload: bytes.Clone(it.Payload), expireAt: it.ExpireAt}
	return c.queue(i, it.DB, keyChange{key: bytes.Clone(it.Key), wanted: value})
}

func (c *comparison) hash(db int, key []byte) uint64 { return maphash.Bytes(c.seed, key) + uint64(db) }

func (c *comparison) queue(target, db int, change keyChange) error {
	if c.opts.DeleteExtra {
		c.listed[c.hash(db, change.key)] = struct{}{}
	}
	q := &c.queues[target]
	if q.db != db || q.bytes >= batchBytes {
		if err := c.flush(target); err != nil {
			return err
		}
	}
	q.db = db
	q.changes = append(q.changes, change)
	q.bytes += change.weight()
	return nil
}

// flush compares the queued keys with those of their primary. It asks for the sizes first, since the present values may
// be far larger than the dump's.
func (c *comparison) flush(target int) error {
	t, q := c.targets[target], &c.queues[target]
	if len(q.changes) == 0 {
		return nil
	}
	if err := t.enter(q.db); err != nil {
		return err
	}
	if err := t.measure(q.changes); err != nil {
		return err
	}
	for changes := range runs(q.changes, 2*batchBytes, false) {
		if err := t.read(changes); err != nil {
			return err
		}
		if err := c.record(target, changes); err != nil {
			return err
		}
		clear(changes)
	}
	q.changes, q.bytes = q.changes[:0], 0
	return nil
}

// commandBytes is about what the AOF takes for a change, beside its key and value.
const commandBytes = 80

// record counts keys whose present values have been read, and writes those that differ as a batch.
func (c *comparison) record(target int, changes []keyChange) (err error) {
	for i := range changes {
		change := &changes[i]
		if !change.wanted.exists() && change.old.exists() && !c.opts.DeleteExtra { // The source lists the key as deleted.
			c.extra++
			change.old = keyValue{}
		}
		if change.wanted.exists() && change.old.exists() {
			c.shared++
		}
		if change.differs() {
			c.Planned.count(change)
			c.targets[target].loggedBytes += int64(commandBytes + len(change.key) + len(change.wanted.payload))
			if change.old.exists() {
				c.targets[target].losesValues = true
			}
			if change.wanted.memory, err = c.memoryOf(change.key, change.wanted); err != nil {
				return fmt.Errorf("the value of %.200q: %w", change.key, err)
			}
		} else if change.wanted.exists() {
			c.same++
		}
	}
	if changes = differing(changes); len(changes) == 0 {
		return nil
	}
	q := &c.queues[target]
	q.growth.add(changes)
	if t := c.targets[target]; t.isEvictable(q.db) {
		t.changesCache = true
	}
	if c.opts.DryRun {
		return nil
	}
	return c.batches.push(keyBatch{target, q.db, changes})
}

// memoryOf returns about what MEMORY USAGE will say of a key. It builds the value, as a compressed payload says little
// about that.
func (c *comparison) memoryOf(key []byte, v keyValue) (int64, error) {
	if !v.exists() {
		return 0, nil
	}
	db := c.scale.DB(0)
	e, err := c.build(db, key, v)
	if err != nil || !e.Exists() {
		return int64(len(key) + len(v.payload)), err
	}
	memory := e.MemoryUsage() + store.SlotBytes
	db.Remove(e)
	for c.scale.Reclaimable() {
		c.scale.Reclaim(math.MaxInt32)
	}
	return int64(memory), nil
}

// build stores a value in db. It stores nothing for the type of a module library, which only that could build.
func (c *comparison) build(db *store.DB, key []byte, v keyValue) (store.Entry, error) {
	if rdb.PayloadType(v.payload) != rdb.TypeString {
		return c.buildInPieces(db, key, v)
	}
	text, err := c.strings.Read(v.payload, nil, nil)
	if err != nil {
		return store.Entry{}, err
	}
	return text.Put(db, key, c.scale.Hash(key), v.expireAt)
}

func (c *comparison) buildInPieces(db *store.DB, key []byte, v keyValue) (e store.Entry, _ error) {
	for piece, err := range rdb.PayloadPieces(v.payload, c.scale.Kinds(), true, nil) {
		switch _, opaque := piece.Opaque(); {
		case err != nil, opaque:
		case e.Exists():
			e, err = piece.Extend(db, e)
		default:
			e, err = piece.Put(db, key, c.scale.Hash(key), v.expireAt)
		}
		if err != nil {
			return e, err
		}
	}
	return e, nil
}

// LosesValues reports whether a planned change overwrites or deletes a key on the primary of slots.
func (j *Job) LosesValues(slots *slot.Set) bool {
	return slices.ContainsFunc(j.targets, func(t *keyTarget) bool { return t.losesValues && t.slots == *slots })
}
