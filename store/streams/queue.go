package streams

import (
	"encoding/binary"
	"math"
	"slices"

	"valkey/store/packed"
	"valkey/store/spine"
)

// Pending is an entry that was delivered and not acknowledged.
type Pending struct {
	ID ID
	// At is the time of the last delivery, in Unix milliseconds.
	At int64
	// Count is the number of deliveries.
	Count int64

	// consumer is the owner's number within the group; see group.numbers.
	consumer uint32
}

// CountDelivery increments the delivery count. It saturates at MaxInt64, the value with which XNACK FATAL marks an
// entry.
func (p *Pending) CountDelivery() {
	if p.Count < math.MaxInt64 {
		p.Count++
	}
}

// queue is a pending entries list (PEL), sorted by ID. It is stored in packed blocks, called runs, which a
// [spine.Spine] indexes. Each entry is one short string element, so that a search skips it in one step. It consists of
// five varints: the two parts of its ID relative to the run's ID, its delivery time relative to its ID, its delivery
// count and its consumer.
//
// Each entry is stored in full in two queues, its group's and its consumer's, so either can be read without the other.
type queue struct {
	spine.Spine
	ofConsumer bool
}

const (
	// queueRun is the most entries that a run holds; a lookup scans half of them on average. A run that is down to
	// queueSparse entries is joined with the next one if together they have at most twice that.
	queueRun    = 32
	queueSparse = queueRun / 4

	// entryRoom is the buffer size for one packed entry. Its content is shorter than 64 bytes, so its header is one byte.
	entryRoom = 5*binary.MaxVarintLen64 + 2
)

// run is a buffer for the decoded entries of one run (a packed block of the queue), with room for one more. It is used
// while the block is split, joined or rewritten.
type run [queueRun + 1]Pending

func appendEntry(b []byte, base ID, p *Pending) []byte {
	var room [entryRoom]byte
	ms, seq := p.ID.minus(base)
	text := binary.AppendVarint(binary.AppendUvarint(room[:0], uint64(ms)), seq)
	text = binary.AppendVarint(binary.AppendVarint(text, p.At-int64(p.ID.Ms)), p.Count)
	return packed.AppendText(b, binary.AppendUvarint(text, uint64(p.consumer)))
}

// uvarint decodes a varint without error checks, since this package wrote it, and returns the bytes that follow.
func uvarint(b []byte) (n uint64, rest []byte) {
	for i := 0; ; i++ {
		n |= uint64(b[i]&0x7f) << (7 * i & 63)
		if b[i] < 0x80 {
			return n, b[i+1:]
		}
	}
}

func signed(zigzag uint64) int64 { return int64(zigzag>>1) ^ -int64(zigzag&1) }

// readEntry decodes the first entry of run, whose ID is base, and returns the remaining bytes.
func readEntry(run []byte, base ID) (p Pending, rest []byte) {
	ms, b := uvarint(run[1:])
	seq, b := uvarint(b)
	at, b := uvarint(b)
	count, b := uvarint(b)
	consumer, b := uvarint(b)
	id := base.plus(int64(ms), signed(seq))
	return Pending{id, signed(at) + int64(id.Ms), signed(count), uint32(consumer)}, b[1:]
}

// entryBelow reports whether the first entry in run has an ID below id, which must be at least the run's ID, base.
func entryBelow(run []byte, base, id ID) bool {
	ms, b := uvarint(run[1:])
	if want := id.Ms - base.Ms; ms != want {
		return ms < want
	}
	seq, _ := uvarint(b)
	return base.Seq+uint64(signed(seq)) < id.Seq
}

func lastEntry(run []byte) []byte { return run[len(run)-packed.LastSize(run):] }

// entryLocation is where an entry is, or would be inserted: the bytes [at, end) of a node. The range is empty if the
// entry is missing.
type entryLocation struct {
	node    spine.Node
	at, end int
	// before says that the ID is lower than that of every run (packed block) in the queue.
	before bool
}

func (loc *entryLocation) found() bool { return loc.end > loc.at }

// seek returns the location for id, which may be the end of a run, and the entry if it exists.
func (q *queue) seek(id ID) (loc entryLocation, p Pending) {
	n, ok := q.Search(id.words())
	if !ok {
		return entryLocation{before: true}, p
	}
	base := nodeID(&q.Spine, n)
	run := q.Run(n)
	at := 0
	if entryBelow(lastEntry(run), base, id) { // The usual case for a new delivery: id is above the whole run.
		return entryLocation{node: n, at: len(run), end: len(run)}, p
	}
	for entryBelow(run[at:], base, id) {
		at += packed.Size(run[at:])
	}
	p, rest := readEntry(run[at:], base)
	if p.ID != id {
		return entryLocation{node: n, at: at, end: at}, Pending{}
	}
	return entryLocation{node: n, at: at, end: len(run) - len(rest)}, p
}

// get returns the entry with an ID.
func (q *queue) get(id ID) (Pending, bool) {
	loc, p := q.seek(id)
	return p, loc.found()
}

// from returns the first entry whose ID is at least id.
func (q *queue) from(id ID) (p Pending, ok bool) {
	q.each(id, func(first Pending) bool {
		p, ok = first, true
		return false
	})
	return p, ok
}

// each visits the entries whose ID is at least id, until emit returns false. The queue must not change meanwhile.
func (q *queue) each(id ID, emit func(Pending) bool) {
	loc, _ := q.seek(id)
	q.eachAt(loc.node, loc.at, emit)
}

// eachFrom is like each, but starts at the entry with index i.
func (q *queue) eachFrom(i int, emit func(Pending) bool) {
	if i < q.Len() {
		n, within := q.Locate(i)
		q.eachAt(n, packed.Skip(q.Run(n), within, q.Count(n)), emit)
	}
}

func (q *queue) eachAt(n spine.Node, at int, emit func(Pending) bool) {
	for more := q.Nodes() > 0; more; n, more = q.Next(n) {
		for base, run := nodeID(&q.Spine, n), q.Run(n)[at:]; len(run) > 0; {
			var p Pending
			if p, run = readEntry(run, base); !emit(p) {
				return
			}
		}
		at = 0
	}
}

// last returns the highest ID. The queue must not be empty.
func (q *queue) last() ID {
	n := q.Last()
	p, _ := readEntry(lastEntry(q.Run(n)), nodeID(&q.Spine, n))
	return p.ID
}

// put adds p, or replaces the entry with the same ID and returns the old entry.
func (q *queue) put(p Pending) (old Pending, found bool) {
	var room [entryRoom]byte
	loc, old := q.seek(p.ID)
	switch n := loc.node; {
	case loc.found():
		q.Edit(n, loc.at, loc.end, appendEntry(room[:0], nodeID(&q.Spine, n), &p), 0)
	case !loc.before && q.Count(n) < queueRun:
		q.Edit(n, loc.at, loc.at, appendEntry(room[:0], nodeID(&q.Spine, n), &p), 1)
	case q.Nodes() == 0:
		q.write(q.End(), []Pending{p})
	case n == q.Last() && loc.at == q.Size(n):
		q.Trim(n)
		q.write(q.End(), []Pending{p})
	default:
		q.spread(n, p)
	}
	return old, loc.found()
}

// spread inserts p by rewriting the run n, splitting it if it is full. It is also used when p precedes the run's ID.
func (q *queue) spread(n spine.Node, p Pending) {
	var room run
	list := q.list(n, room[:0])
	at := slices.IndexFunc(list, func(o Pending) bool { return o.ID.Compare(p.ID) > 0 })
	if at < 0 {
		at = len(list)
	}
	list = slices.Insert(list, at, p)
	if len(list) > queueRun {
		const half = queueRun / 2
		m := q.write(spine.After(n), list[half:])
		n, _ = q.Prev(m)
		list = list[:half]
	}
	q.rewrite(n, list)
}

// remove removes an entry and reports whether it was there.
func (q *queue) remove(id ID) (Pending, bool) {
	loc, p := q.seek(id)
	switch n := loc.node; {
	case !loc.found():
		return p, false
	case q.Count(n) == 1:
		q.Remove(n)
	default:
		q.Edit(n, loc.at, loc.end, nil, -1)
		if q.Count(n) <= queueSparse {
			q.join(n)
		}
	}
	return p, true
}

// join joins a run with the next if both have few entries.
func (q *queue) join(n spine.Node) {
	m, ok := q.Next(n)
	if !ok || q.Count(n)+q.Count(m) > 2*queueSparse {
		return
	}
	var room run
	q.rewrite(n, q.list(m, q.list(n, room[:0])))
	// This must come last: it may merge segments of the underlying spine (the list of nodes), which invalidates n.
	q.Remove(m)
}

// drain frees about *budget entries, and finally the queue itself. It reports whether there is more.
func (q *queue) drain(budget *int) bool {
	runs := max(*budget, 0)/queueRun + 1
	*budget -= min(*budget, q.Len())
	return q.Drain(runs)
}

// list appends the entries of a run.
func (q *queue) list(n spine.Node, to []Pending) []Pending {
	for base, run := nodeID(&q.Spine, n), q.Run(n); len(run) > 0; {
		var p Pending
		p, run = readEntry(run, base)
		to = append(to, p)
	}
	return to
}

// packedRun is a buffer for encoding one run.
type packedRun [queueRun * entryRoom]byte

func (r *packedRun) pack(list []Pending) []byte {
	b := r[:0]
	for i := range list {
		b = appendEntry(b, list[0].ID, &list[i])
	}
	return b
}

// write inserts a run with the entries in list before the node n, and returns the new node.
func (q *queue) write(n spine.Node, list []Pending) spine.Node {
	var room packedRun
	return q.Insert(n, room.pack(list), len(list), false, list[0].ID.words())
}

// rewrite replaces the entries packed in node n with list.
func (q *queue) rewrite(n spine.Node, list []Pending) {
	var room packedRun
	q.Edit(n, 0, q.Size(n), room.pack(list), len(list)-q.Count(n))
	q.SetID(n, list[0].ID.words())
}
