package snapshot

import (
	"bytes"
	"errors"
	"hash/maphash"
	"io"
	"math"
	"slices"

	"valkey/store"
	"valkey/store/rdb"
)

// ErrDiffers means that a snapshot has other data than the store.
var ErrDiffers = errors.New("the data differs")

var errOpaque = errors.New("the values of C modules cannot be compared")

// Compare returns nil if a snapshot has the same keys, values and deadlines as o.Store, and no function but the given
// ones. An error other than ErrDiffers means that it cannot tell. Values are summed as they are read, and not built,
// unless their kind is no store.Summable. What must be held whole is limited by o.Memory. Of the callbacks, Compare
// uses only Locked.
func Compare(o LoadOptions, functions [][]byte) error {
	c := &comparison{o: o, functions: functions, sum: store.Sum{Seed: maphash.MakeSeed(), Now: o.NowMs.Ms()}}
	c.sumWalked = func(e store.Element) {
		c.element = e
		c.walked.Sum(&c.sum, &c.element)
	}
	o.Locked(func() {
		c.scratch = o.Store.NewSpareDBs()
		for db := range o.Store.Each {
			c.unseen += db.Len()
		}
	})
	defer o.Locked(func() { c.scratch.Drop(false) })
	read := o.Read
	read.Kinds, read.Skipped = o.Store.Kinds(), nil
	read.LongString, read.LongCompressed = c.beginString, true
	read.Pieces = func(it rdb.Item) error { return c.take(&it) }
	read.Room = c.hasRoom
	c.in = rdb.NewReader(o.R, read)
	for {
		it, err := c.in.Next()
		if errors.Is(err, io.EOF) {
			return c.finish()
		}
		if err == nil {
			err = c.take(&it)
		}
		if err != nil {
			return err
		}
	}
}

// comparison is the state of a Compare.
type comparison struct {
	o         LoadOptions
	functions [][]byte
	in        *rdb.Reader
	scratch   *store.SpareDBs
	// unseen is how many of the store's keys have not been compared.
	unseen int
	// taken is the offset in the snapshot up to which the reader has handed everything over.
	taken int64

	sum        store.Sum
	longString maphash.Hash
	// sumWalked adds an element of the kind walked to sum. These three are fields so that a walk allocates nothing.
	sumWalked func(store.Element)
	walked    store.Summable
	element   store.Element

	// pending are the keys that have been read, but not looked up. names holds their names.
	pending []summedKey
	names   []byte
}

// summedKey is a key of the snapshot.
type summedKey struct {
	db        int
	name      []byte
	hash, sum uint64
	expireAt  int64
	typ       store.Type
}

// hasRoom is the reader's rdb.Room. What it holds of one value may yet be decoded and built, which takes several times
// as much.
func (c *comparison) hasRoom(n int) bool {
	held := n + int(c.in.Offset()-c.taken)
	return held <= comparedFreely || c.o.Memory == nil || c.o.Memory.Heap(comparedCopies*held)
}

func (c *comparison) beginString(rdb.Item, uint64) io.Writer {
	c.longString.SetSeed(c.sum.Seed)
	return c
}

// Write takes the next bytes of a long string.
func (c *comparison) Write(p []byte) (int, error) {
	c.taken = c.in.Offset()
	return c.longString.Write(p)
}

// take handles an item, or a piece of a large value.
func (c *comparison) take(it *rdb.Item) (err error) {
	select {
	case <-c.o.Quit:
		return ErrAborted
	default:
	}
	isIt := func(code []byte) bool { return bytes.Equal(code, it.Text) }
	if it.Kind == rdb.ItemFunction && !slices.ContainsFunc(c.functions, isIt) {
		return ErrDiffers
	}
	if it.Kind != rdb.ItemKey {
		return nil
	}
	if err = c.sumRead(it); err == nil && !it.More {
		err = c.enqueue(it)
	}
	c.in.Reuse(&it.Value)
	c.in.Release(it.End)
	c.taken = c.in.Offset()
	return err
}

// sumRead adds a value of the snapshot, or a piece of one, to the sum.
func (c *comparison) sumRead(it *rdb.Item) error {
	switch kind := it.Value.Kind().(type) {
	case nil:
		if it.Begun {
			c.sum.Number(c.longString.Sum64())
		} else {
			c.sum.Packed(it.Value.Text())
		}
	case store.Summable:
		elements := it.Value.Elements()
		for i := range elements {
			kind.Sum(&c.sum, &elements[i])
		}
	default:
		return c.build(*it)
	}
	return nil
}

// build stores a value, or a piece of one, in the scratch database. Once it is whole, it is summed and dropped.
func (c *comparison) build(it rdb.Item) (err error) {
	if _, opaque := it.Value.Opaque(); opaque {
		return errOpaque
	}
	put := it.Put
	if it.Begun {
		put = it.Extend
	}
	c.o.Locked(func() {
		var e store.Entry
		db := c.scratch.DB(0)
		if e, err = put(db, c.o.Store.Hash(it.Key)); e.Exists() && !it.More {
			c.sumStored(e)
			db.Remove(e)
		}
	})
	return err
}

// sumStored adds a value in memory to the sum. The lock is held.
func (c *comparison) sumStored(e store.Entry) {
	switch kind := e.Kind().(type) {
	case nil:
		var digits [20]byte
		c.sum.Text(e.Bytes(&digits))
	case store.Summable:
		c.walked = kind
		for at, more := uint64(0), true; more; more = at != 0 {
			at = kind.Walk(e.Value(), at, math.MaxInt32, c.sumWalked)
		}
	default:
		var d store.Digest
		e.Digest(&d)
		c.sum.Text(d[:])
	}
}

// enqueue notes a key whose value has been summed. Keys are looked up in batches, so that their cache misses overlap.
func (c *comparison) enqueue(it *rdb.Item) error {
	if it.DB >= c.o.Store.Databases() {
		return ErrDiffers
	}
	c.names = append(c.names, it.Key...)
	key := summedKey{
		db: it.DB, name: c.names[len(c.names)-len(it.Key):], hash: c.o.Store.Hash(it.Key), sum: c.sum.Take(),
		expireAt: it.ExpireAt, typ: store.String,
	}
	if kind := it.Value.Kind(); kind != nil {
		key.typ = kind.Type()
	}
	c.pending = append(c.pending, key)
	if len(c.pending) < comparedKeys && len(c.names) < batchBytes && !it.Begun {
		return nil
	}
	return c.lookUp()
}

// lookUp compares the pending keys with the store's.
func (c *comparison) lookUp() (err error) {
	c.o.Locked(func() {
		for _, key := range c.pending {
			c.o.Store.DB(key.db).Prefetch(key.hash)
		}
		if slices.ContainsFunc(c.pending, c.differs) {
			err = ErrDiffers
		}
	})
	c.unseen -= len(c.pending)
	c.pending, c.names = c.pending[:0], c.names[:0]
	return err
}

func (c *comparison) differs(key summedKey) bool {
	stored := c.o.Store.DB(key.db).Find(key.name, key.hash)
	if !stored.Exists() || stored.ExpireAt() != key.expireAt || stored.Type() != key.typ {
		return true
	}
	c.sumStored(stored)
	return c.sum.Take() != key.sum
}

func (c *comparison) finish() error {
	if err := c.lookUp(); err != nil || c.unseen == 0 {
		return err
	}
	return ErrDiffers
}
