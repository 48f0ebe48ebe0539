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
	ID    ID
	At    int64 // when it was delivered last, Unix ms
	Count int64 // how often

	consumer uint32 // its number within the group
}

// CountDelivery counts one more. The highest count stays, as XNACK FATAL marks an entry with it.
func (p *Pending) CountDelivery() {
	if p.Count < math.MaxInt64 {
		p.Count++
	}
}

// queue is pending entries in the order of their IDs. Each is one short text in a run, so that a search skips it in one
// step, and consists of five varints: the differences of its ID to that of the run, its time since the ID, its count
// and its consumer.
//
// An entry is in two queues, its group's and its consumer's, and whole in both: either is read without the other.
type queue struct {
	spine.Spine
	ofConsumer bool
}

const (
	// queueRun is how many entries a run has at most: half of it is passed to find one. Two with a quarter of that
	// between them are joined.
	queueRun    = 32
	queueSparse = queueRun / 4

	// entryRoom is for one entry in packed form. Its text is shorter than 64 bytes, so one byte precedes it.
	entryRoom = 5*binary.MaxVarintLen64 + 2
)

// run is the entries of a run on their way to another.
type run [queueRun + 1]Pending

func appendEntry(b []byte, base ID, p *Pending) []byte {
	var room [entryRoom]byte
	ms, seq := p.ID.minus(base)
	text := binary.AppendVarint(binary.AppendUvarint(room[:0], uint64(ms)), seq)
	text = binary.AppendVarint(binary.AppendVarint(text, p.At-int64(p.ID.Ms)), p.Count)
	return packed.AppendText(b, binary.AppendUvarint(text, uint64(p.consumer)))
}

// uvarint reads a number that was written here, and returns what follows it.
func uvarint(b []byte) (n uint64, rest []byte) {
	for i := 0; ; i++ {
		n |= uint64(b[i]&0x7f) << (7 * i & 63)
		if b[i] < 0x80 {
			return n, b[i+1:]
		}
	}
}

func signed(zigzag uint64) int64 { return int64(zigzag>>1) ^ -int64(zigzag&1) }

// readEntry reads the first entry of a run, and returns the others.
func readEntry(run []byte, base ID) (p Pending, rest []byte) {
	ms, b := uvarint(run[1:])
	seq, b := uvarint(b)
	at, b := uvarint(b)
	count, b := uvarint(b)
	consumer, b := uvarint(b)
	id := base.plus(int64(ms), signed(seq))
	return Pending{id, signed(at) + int64(id.Ms), signed(count), uint32(consumer)}, b[1:]
}

// entryBelow reports whether the first entry of a run has an ID below one that is not below the run's.
func entryBelow(run []byte, base, id ID) bool {
	ms, b := uvarint(run[1:])
	if want := id.Ms - base.Ms; ms != want {
		return ms < want
	}
	seq, _ := uvarint(b)
	return base.Seq+uint64(signed(seq)) < id.Seq
}

func lastEntry(run []byte) []byte { return run[len(run)-packed.LastSize(run):] }

// entryLocation is where an entry is or would be. The bytes from at to end are the entry; there are none if it is
// missing.
type entryLocation struct {
	node    spine.Node
	at, end int
	before  bool // the ID lies before all runs
}

func (loc *entryLocation) found() bool { return loc.end > loc.at }

// seek returns the place of an ID, which may be the end of a run, and the entry if there is one.
func (q *queue) seek(id ID) (loc entryLocation, p Pending) {
	n, ok := q.Search(id.words())
	if !ok {
		return entryLocation{before: true}, p
	}
	base := nodeID(&q.Spine, n)
	run := q.Run(n)
	at := 0
	if entryBelow(lastEntry(run), base, id) { // as for each new delivery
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

// from returns the first entry with an ID or a higher one.
func (q *queue) from(id ID) (p Pending, ok bool) {
	q.each(id, func(first Pending) bool {
		p, ok = first, true
		return false
	})
	return p, ok
}

// each visits the entries from an ID on, until emit returns false. The queue must not change meanwhile.
func (q *queue) each(id ID, emit func(Pending) bool) {
	loc, _ := q.seek(id)
	q.eachAt(loc.node, loc.at, emit)
}

// eachFrom is each from entry i on.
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

// last returns the highest ID; there must be one.
func (q *queue) last() ID {
	n := q.Last()
	p, _ := readEntry(lastEntry(q.Run(n)), nodeID(&q.Spine, n))
	return p.ID
}

// put adds an entry, or replaces the one that has its ID and returns that.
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

// spread puts an entry into a run that is full, and becomes two, or that begins above it.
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
	q.Remove(m) // last: it may join segments, which moves n
}

// drain frees about a budget of entries, at last the queue itself, and reports whether there is more.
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

// packedRun is the room for a run in packed form.
type packedRun [queueRun * entryRoom]byte

func (r *packedRun) pack(list []Pending) []byte {
	b := r[:0]
	for i := range list {
		b = appendEntry(b, list[0].ID, &list[i])
	}
	return b
}

// write adds a run before a place and returns where it is.
func (q *queue) write(n spine.Node, list []Pending) spine.Node {
	var room packedRun
	return q.Insert(n, room.pack(list), len(list), false, list[0].ID.words())
}

// rewrite gives a run other entries.
func (q *queue) rewrite(n spine.Node, list []Pending) {
	var room packedRun
	q.Edit(n, 0, q.Size(n), room.pack(list), len(list)-q.Count(n))
	q.SetID(n, list[0].ID.words())
}
