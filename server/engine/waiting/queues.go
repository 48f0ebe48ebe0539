package waiting

import (
	"bytes"
	"hash/maphash"
	"slices"

	"valkey/internal/clock"
	"valkey/store"
)

// waitQueue lists the clients that wait for one type of value at one key, in the order of arrival. Thousands of clients
// may each wait for dozens of keys, so waitQueue and queueEntry are kept small.
type waitQueue struct {
	// name is the key. It must never be modified, as the arguments of the waiting commands share it.
	name        []byte
	first, last *queueEntry
	// sibling is the next queue whose name has the same hash, usually the same name with another type or database.
	sibling *waitQueue
	// alarm is the time at which the queue is served even if its key has not changed, or 0 for never.
	alarm clock.Instant
	db    int
	// onGone counts the waits that the key's deletion also wakes.
	onGone int32
	typ    store.Type
	// ready is true exactly while the queue is in keyQueues.ready.
	ready bool
}

// keyWait is a client's wait for keys.
type keyWait struct {
	waiter
	// entries has one element for each distinct key. It is never reallocated, as the queues point into it.
	entries []queueEntry
	// onGone says that the client also wakes when one of its keys loses its value; see For.OnGone.
	onGone bool
	// round is the value that keyQueues.round had when the client was last moved to the back of its queues. It keeps serve
	// from retrying a client twice in one pass.
	round uint64
}

// queueEntry is a wait's node in the linked list of one queue.
type queueEntry struct {
	prev, next *queueEntry
	queue      *waitQueue
	wait       *keyWait
}

const (
	// queueBytes is the memory of a queue, including its share of the map. Its name is counted among its clients'
	// arguments.
	queueBytes = 128
	// entryBytes is the memory of a queueEntry, plus the slice header of the key's argument.
	entryBytes = 32 + 24
)

func (q *waitQueue) append(p *queueEntry) {
	p.prev, p.next = q.last, nil
	if q.last == nil {
		q.first = p
	} else {
		q.last.next = p
	}
	q.last = p
}

func (q *waitQueue) unlink(p *queueEntry) {
	if p.prev == nil {
		q.first = p.next
	} else {
		p.prev.next = p.next
	}
	if p.next == nil {
		q.last = p.prev
	} else {
		p.next.prev = p.prev
	}
}

// queueIndex finds queues by their keys. It never holds an empty queue.
type queueIndex struct {
	seed maphash.Seed
	// byHash maps the hash of a name to the first queue in its chain of siblings.
	byHash map[uint64]*waitQueue
	// names counts the distinct keys, whatever the type.
	names int
	// bytes is the memory of all queues and their entries.
	bytes int
}

// all yields the queues in no order.
func (x *queueIndex) all(yield func(*waitQueue) bool) {
	for _, q := range x.byHash {
		for ; q != nil; q = q.sibling {
			if !yield(q) {
				return
			}
		}
	}
}

// first returns a queue of a key, or nil. nextOfKey leads to those for other types.
func (x *queueIndex) first(db int, name []byte) *waitQueue {
	if len(x.byHash) == 0 {
		return nil
	}
	return x.byHash[maphash.Bytes(x.seed, name)].seek(db, name)
}

func (q *waitQueue) nextOfKey() *waitQueue { return q.sibling.seek(q.db, q.name) }

// seek returns the first queue of a key in the chain that begins with q, which may be nil.
func (q *waitQueue) seek(db int, name []byte) *waitQueue {
	for q != nil && (q.db != db || !bytes.Equal(q.name, name)) {
		q = q.sibling
	}
	return q
}

// find returns the queue for a type at a key, or nil.
func (x *queueIndex) find(db int, name []byte, typ store.Type) *waitQueue {
	q := x.first(db, name)
	for q != nil && q.typ != typ {
		q = q.nextOfKey()
	}
	return q
}

// open finds or creates a queue. The caller must add an entry to a new queue at once, as the index holds no empty
// queue.
func (x *queueIndex) open(db int, name []byte, typ store.Type) *waitQueue {
	if q := x.find(db, name, typ); q != nil {
		return q
	}
	if x.byHash == nil {
		x.seed, x.byHash = maphash.MakeSeed(), make(map[uint64]*waitQueue)
	}
	hash := maphash.Bytes(x.seed, name)
	q := &waitQueue{name: slices.Clip(append([]byte{}, name...)), db: db, typ: typ, sibling: x.byHash[hash]}
	if q.nextOfKey() == nil {
		x.names++
	}
	x.byHash[hash] = q
	x.bytes += queueBytes
	return q
}

// drop forgets a queue that has become empty.
func (x *queueIndex) drop(q *waitQueue) {
	hash := maphash.Bytes(x.seed, q.name)
	head := x.byHash[hash]
	link := &head
	for *link != q {
		link = &(*link).sibling
	}
	*link = q.sibling
	if head.seek(q.db, q.name) == nil {
		x.names--
	}
	if head != nil {
		x.byHash[hash] = head
	} else {
		delete(x.byHash, hash)
	}
	x.bytes -= queueBytes
}

// entriesBytes returns the memory of a wait's queue entries.
func (w *keyWait) entriesBytes() int { return cap(w.entries) * entryBytes }
