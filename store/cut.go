package store

import (
	"errors"
	"math/bits"
	"slices"

	"valkey/internal/invariant"
	"valkey/internal/slot"
	"valkey/store/mem"
)

// A cut is the data set of one moment, emitted while writes continue. A walk emits what is as it was; a write
// to what the walk has not reached emits the old value first and leaves a mark, so that the walk passes it by.
// DESIGN.md says why it works this way.

// CutsMax is how many cuts can run at once: each has a bit in the header of an entry.
const CutsMax = 5

// ErrCuts means that there is no room for one more cut.
var ErrCuts = errors.New("too many concurrent cuts")

const (
	// walkBuckets is how many buckets a walk takes at a time: enough entries for their cache misses to overlap.
	walkBuckets = 8
	// bucketWork is what looking into a bucket counts against the entries that a step may walk.
	bucketWork = 1
)

// CutDB is a database as a cut found it.
type CutDB struct{ DB, Keys, Volatile int }

// Cut is a point in time of all databases, on its way out. It belongs to the goroutine that the store belongs to.
type Cut struct {
	s    *Store
	slot int
	mark header
	save func(db int, e Entry)
	// Pieces, if set before the first Step and the first write, takes large values in place of save: it is called once
	// for each, may not abort the cut, and returns what gets the elements. Step finishes one value before it begins the
	// next. Writes emit elements of a value before its turn, and KeepPace may finish it.
	Pieces func(db int, e Entry) Sink

	databases []CutDB
	only      *slot.Set  // the slots that it is of; nil for all
	tables    []cutTable // in the order of the walk; dropped when the cut is over
	at        int        // which table the walk is in
	group     []mem.Ref
	values    []*opened // that go in pieces, in the order in which Step finishes them

	keys, saved int
	marks       int // at least as many as there are marks in entries
	state       cutState
}

// cutTable is a table on a cut's way.
type cutTable struct {
	*table
	db   int    // that had it at the cut
	from uint64 // the cursor at which the walk stands in it, or will begin
}

type cutState uint8

const (
	cutRunning cutState = iota
	cutAborted          // no more saving, but its marks have to be cleared before its bit is good for another cut
	cutOver
)

// Cut begins a cut: the databases as they are now. save is called once for every key that there is, with the number
// that the database has now and the entry with its value and deadline of now: by Step, or by a write that is about to
// change the entry. It may read the entry, which is good until it returns, pin it, and abort the cut, and must not
// write to the store. Keys that have expired are emitted like others.
func (s *Store) Cut(save func(db int, e Entry)) (*Cut, error) { return s.CutSlots(nil, save) }

// CutSlots is Cut for the keys of some slots; nil stands for all. The set must not change while the cut runs.
func (s *Store) CutSlots(only *slot.Set, save func(db int, e Entry)) (*Cut, error) {
	bit := bits.TrailingZeros8(^s.marks)
	if bit >= CutsMax {
		return nil, ErrCuts
	}
	c := &Cut{s: s, slot: bit, mark: 1 << (markShift + bit), save: save, only: only}
	for db := range s.Each {
		size := db.sizeOf(only)
		if size.Keys == 0 {
			continue
		}
		c.databases = append(c.databases, size)
		c.add(cutTable{table: db.table, db: db.id})
		c.keys += size.Keys
	}
	s.cuts[bit] = c
	s.marks |= 1 << bit
	return c, nil
}

func (db *DB) sizeOf(only *slot.Set) CutDB {
	if only == nil {
		return CutDB{DB: db.id, Keys: db.keys.Len(), Volatile: db.volatile.Len()}
	}
	size := CutDB{DB: db.id}
	for n := range only.All() {
		size.Keys += db.keys.LenOf(n)
		size.Volatile += db.volatile.LenOf(n)
	}
	return size
}

func (c *Cut) add(t cutTable) {
	c.tables = append(c.tables, t)
	t.place[c.slot] = len(c.tables)
}

// follow takes a slot that has been detached from a table into the walk, as far as the walk had yet to pass it.
func (c *Cut) follow(t *table, slot int, part *table) {
	if !c.wants(t) || c.only != nil && !c.only.Has(slot) {
		return
	}
	whole := c.tables[t.place[c.slot]-1]
	if from, ahead := t.keys.Ahead(slot, whole.from); ahead {
		c.add(cutTable{part, whole.db, from})
	}
}

// Cuts returns how many cuts are running.
func (s *Store) Cuts() int {
	n := 0
	for _, c := range s.cuts {
		if c != nil && c.state == cutRunning {
			n++
		}
	}
	return n
}

// Step walks about so many entries further and reports whether there is more. Databases are walked in the order of
// their numbers at the cut, and then the slots that were flushed meanwhile.
func (c *Cut) Step(entries int) (more bool) {
	if c.state == cutRunning {
		c.walk(entries)
	}
	return c.state == cutRunning
}

// Abort ends the cut; nothing is saved from now on. Reclaim removes what marks it leaves.
func (c *Cut) Abort() {
	if c.state != cutRunning {
		return
	}
	c.state = cutAborted
	c.save, c.Pieces = nil, nil
	c.values = slices.DeleteFunc(c.values, func(o *opened) bool {
		if o.using == 1<<c.slot && !o.wrote { // there are no marks
			c.s.close(o)
			return true
		}
		o.cuts.Abort(c.slot)
		o.recount()
		return false
	})
	if c.marks == 0 && len(c.values) == 0 {
		c.finish()
	}
}

// Keys returns how many keys there were at the cut.
func (c *Cut) Keys() int { return c.keys }

// Saved returns how many keys have been emitted so far.
func (c *Cut) Saved() int { return c.saved }

// Done reports whether the cut is over: all keys were emitted, or it was aborted.
func (c *Cut) Done() bool { return c.state != cutRunning }

// Databases returns the databases that had keys at the cut, in the order of their numbers then.
func (c *Cut) Databases() []CutDB { return c.databases }

// walk emits, or, in a cut that was aborted, only clears marks.
func (c *Cut) walk(entries int) {
	for entries > 0 && (c.at < len(c.tables) || len(c.values) > 0) {
		if len(c.values) > 0 {
			c.stream(c.values[0], entries)
			return
		}
		t := &c.tables[c.at]
		if t.detached && c.state == cutAborted { // nobody will look at its marks, and it may be half gone
			c.at++
			continue
		}
		buckets := min(walkBuckets, entries/walkBuckets+1)
		group, next := t.keys.GatherOf(c.only, t.from, buckets, c.group[:0])
		c.group = group
		t.from = next
		if next == 0 {
			c.at++
		}
		entries -= len(group) + buckets*bucketWork
		for _, r := range group {
			c.pass(t.db, Entry{c.s, r})
		}
	}
	if c.at == len(c.tables) && len(c.values) == 0 {
		c.finish()
	}
}

// pass is the walk's step over one entry.
func (c *Cut) pass(db int, e Entry) {
	switch h := e.header(); {
	case h.has(c.mark):
		e.setHeader(h &^ c.mark)
		c.marks--
	case c.state == cutRunning:
		c.hand(db, e)
	}
}

// hand gives an entry to the cut's owner.
func (c *Cut) hand(db int, e Entry) {
	c.saved++
	if c.open(db, e) {
		return
	}
	c.s.saving = true
	c.save(db, e)
	c.s.saving = false
}

// finish lets go of everything; no entry has the cut's mark any more.
func (c *Cut) finish() {
	if c.state == cutOver {
		return
	}
	invariant.Check(c.state == cutAborted || c.saved == c.keys, "store: a cut of %d keys saved %d", c.keys, c.saved)
	for _, t := range c.tables {
		t.place[c.slot] = 0
	}
	c.s.cuts[c.slot] = nil
	c.s.marks &^= 1 << c.slot
	c.state = cutOver
	c.tables = nil
	c.group = nil
	c.save = nil
	c.at = 0
}

// has reports whether an entry of a table still belongs to what the walk has to look at.
func (c *Cut) has(t *table, hash uint64) bool {
	at := t.place[c.slot] - 1
	return at >= c.at && t.keys.Selects(c.only, hash) && !t.keys.Visited(hash, c.tables[at].from)
}

// wants reports whether the walk has not been through all of a table, so that its entries have to stay.
func (c *Cut) wants(t *table) bool { return c.state == cutRunning && t.place[c.slot] > c.at }
