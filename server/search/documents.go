package search

import (
	"bytes"
	"encoding/binary"
	"unsafe"

	"valkey/internal/clock"
	"valkey/server/search/plan"
	"valkey/store/index"
	"valkey/store/mem"
	"valkey/store/tree"
)

// documents assigns each key of an index a document id (a "number" in the code), and remembers what was last read from
// the key. Ids are dense: a deleted key's id is reused for the next new key. Everything but pages and free lives in a
// dedicated arena.
type documents struct {
	arena *mem.Arena
	// byKey finds a document by the hash of its key. In a cluster it has one partition for each group of slots.
	byKey index.Partitioned
	// pages maps a document id to its document. The entry of a free id is 0.
	pages []*[pageDocs]mem.Ref
	// next is the lowest document id that has never been used.
	next uint32
	free []uint32
	// deadlines is a tree of the documents whose key or fields will expire, ordered by expiry time.
	deadlines mem.Ref
}

// pageDocs is the number of ids per page of documents.pages. With pages, the table grows without being copied under the
// engine lock.
const pageDocs = 4096

// document is an index's record of one key. It is stored in the arena, directly followed by the key's bytes.
type document struct {
	// hash is the store's hash of the key.
	hash uint64
	// digest is a hash of the indexed values as last read. A write that leaves it the same is not indexed again.
	digest uint64
	// first is the number of the indexing batch that adds the document to the index, or 0 until the document has been
	// read.
	first uint64
	// last is the number of the indexing batch that has the document's latest values. It is never less than the field
	// first.
	last uint64
	// deadline is the document's entry in documents.deadlines, or 0 if it has no deadline.
	deadline mem.Ref
	number   uint32
	keyBytes uint32
	// dirty is true if the key has been written since the document was last read.
	dirty bool
}

const (
	documentBytes = int(unsafe.Sizeof(document{}))
	noDeadline    = -1
)

func newDocuments(partitions int) (*documents, error) {
	arena, err := mem.New(mem.Options{ReserveBytes: plan.ArenaBytes})
	if err != nil {
		return nil, err
	}
	hash := func(r mem.Ref) uint64 { return mem.At[document](arena, r).hash }
	return &documents{arena: arena, byKey: index.NewPartitioned(arena, hash, partitions), deadlines: tree.New(arena)}, nil
}

func (t *documents) close() { _ = t.arena.Close() } // Unmapping a valid mapping cannot fail.

func (t *documents) bytes() int { return t.arena.Used() + 8*pageDocs*len(t.pages) + 4*cap(t.free) }

func (t *documents) ref(number uint32) *mem.Ref { return &t.pages[number/pageDocs][number%pageDocs] }

// at returns the document with the given id, or nil if the id is free. The id must be below t.next.
func (t *documents) at(number uint32) *document {
	if r := *t.ref(number); r != 0 {
		return mem.At[document](t.arena, r)
	}
	return nil
}

// key returns the key of d. The slice is valid until d is removed.
func (t *documents) key(d *document) []byte {
	return t.arena.Bytes(*t.ref(d.number), documentBytes+int(d.keyBytes))[documentBytes:]
}

// find returns the document of a key, or nil.
func (t *documents) find(key []byte, hash uint64) *document {
	p := t.byKey.In(hash).Probe(hash)
	for r := p.Next(); r != 0; r = p.Next() {
		if d := mem.At[document](t.arena, r); d.hash == hash && bytes.Equal(t.key(d), key) {
			return d
		}
	}
	return nil
}

// add creates a document for key, which must not have one yet.
func (t *documents) add(key []byte, hash uint64) *document {
	number := t.next
	if n := len(t.free); n > 0 {
		number, t.free = t.free[n-1], t.free[:n-1]
	} else {
		t.next++
		if number%pageDocs == 0 {
			t.pages = append(t.pages, new([pageDocs]mem.Ref))
		}
	}
	r := t.arena.Alloc(documentBytes + len(key))
	*t.ref(number) = r
	d := mem.At[document](t.arena, r)
	*d = document{hash: hash, number: number, keyBytes: uint32(len(key))}
	copy(t.key(d), key)
	t.byKey.Insert(hash, r)
	return d
}

func (t *documents) remove(d *document) {
	t.setDeadline(d, noDeadline)
	r := t.ref(d.number)
	t.byKey.Delete(d.hash, *r)
	t.free = append(t.free, d.number)
	t.arena.Free(*r, documentBytes+int(d.keyBytes))
	*r = 0
}

// nearSlot returns the number of documents in the partition of byKey that holds slot. Other slots share the partition.
func (t *documents) nearSlot(slot int) int { return t.byKey.LenOf(slot % slotGroups) }

// scanSlot visits the documents in one bucket of the partition that holds slot, and returns the next cursor. visit may
// remove the document that it is given.
func (t *documents) scanSlot(slot int, cursor uint64, visit func(*document)) (next uint64) {
	return t.byKey.ScanOf(slot%slotGroups, cursor, func(r mem.Ref) { visit(mem.At[document](t.arena, r)) })
}

// setDeadline records the Unix millisecond after which d must be read again, because its key or a field expires.
// noDeadline clears the deadline.
func (t *documents) setDeadline(d *document, ms int64) {
	order := tree.At(t.arena, t.deadlines)
	if d.deadline != 0 {
		if tree.Score(t.arena, d.deadline) == float64(ms) {
			return
		}
		order.Remove(d.deadline)
		tree.FreeEntry(t.arena, d.deadline)
		d.deadline = 0
	}
	if ms != noDeadline {
		var member [4]byte
		binary.BigEndian.PutUint32(member[:], d.number)
		d.deadline = tree.NewEntry(t.arena, float64(ms), member[:])
		order.Insert(d.deadline)
	}
}

// isDue reports whether the deadline of d is before nowMs.
func (t *documents) isDue(d *document, nowMs clock.Wall) bool {
	return d.deadline != 0 && tree.Score(t.arena, d.deadline) < float64(nowMs)
}

// due returns a document whose deadline is before nowMs, or nil.
func (t *documents) due(nowMs clock.Wall) *document {
	order := tree.At(t.arena, t.deadlines)
	if order.Len() == 0 {
		return nil
	}
	first, _ := order.Ends()
	if d := t.at(binary.BigEndian.Uint32(tree.Member(t.arena, first))); t.isDue(d, nowMs) {
		return d
	}
	return nil
}
