package streams

import (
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

// queue is pending entries in the order of their IDs, in runs of numbers: the difference of the ID to that of the run,
// and, in the queue of a group, consumer, time since the ID, and count. That of a consumer has the IDs alone.
type queue struct {
	spine.Spine
	words int // numbers of an entry
}

const (
	groupWords    = 5
	consumerWords = 2

	// queueRun is how many entries a run has at most: half of it is read to find one. Two with a quarter of that between
	// them are joined.
	queueRun    = 32
	queueSparse = queueRun / 4
)

// run is the entries of a run on their way to another.
type run [queueRun + 1]Pending

// read reads the entry at a place.
func (q *queue) read(c *cursor, base ID) (p Pending) {
	p.ID = base.plus(c.int(), c.int())
	if q.words == groupWords {
		p.consumer, p.At, p.Count = uint32(c.int()), c.int()+int64(p.ID.Ms), c.int()
	}
	return p
}

func (q *queue) append(b []byte, base ID, p *Pending) []byte {
	ms, seq := p.ID.minus(base)
	b = packed.AppendInt(packed.AppendInt(b, ms), seq)
	if q.words == groupWords {
		b = packed.AppendInt(b, int64(p.consumer))
		b = packed.AppendInt(packed.AppendInt(b, p.At-int64(p.ID.Ms)), p.Count)
	}
	return b
}

// entryRoom is for one entry in packed form.
const entryRoom = groupWords * 10

// entries returns how many entries there are.
func (q *queue) entries() int { return q.Len() / q.words }

// seek returns the place of the first entry with an ID or a higher one, and the entry if it has that very ID. The
// place may be the end of a run. It is not ok if the ID lies before all runs.
func (q *queue) seek(id ID) (n spine.Node, at int, p Pending, found, ok bool) {
	if q.Nodes() == 0 {
		return n, 0, p, false, false
	}
	if n, ok = q.Search(id.words()); !ok {
		return q.First(), 0, p, false, false
	}
	base, c := nodeID(&q.Spine, n), cursor{run: q.Run(n)}
	for c.at < len(c.run) {
		at = c.at
		p.ID = base.plus(c.int(), c.int())
		if order := p.ID.Compare(id); order >= 0 {
			c.at = at
			return n, at, q.read(&c, base), order == 0, true
		}
		c.skip(q.words - consumerWords)
	}
	return n, c.at, p, false, true
}

// get returns the entry with an ID.
func (q *queue) get(id ID) (Pending, bool) {
	_, _, p, found, _ := q.seek(id)
	return p, found
}

// from returns the first entry with an ID or a higher one.
func (q *queue) from(id ID) (p Pending, ok bool) {
	q.each(id, func(first Pending) bool {
		p, ok = first, true
		return false
	})
	return p, ok
}

// each hands over the entries from an ID on, until emit returns false. The queue must not change meanwhile.
func (q *queue) each(id ID, emit func(Pending) bool) {
	if q.Nodes() == 0 {
		return
	}
	n, at, _, _, _ := q.seek(id)
	for more := true; more; n, more = q.Next(n) {
		base, c := nodeID(&q.Spine, n), cursor{q.Run(n), at}
		for c.at < len(c.run) {
			if !emit(q.read(&c, base)) {
				return
			}
		}
		at = 0
	}
}

// eachFrom is each from entry i on.
func (q *queue) eachFrom(i int, emit func(Pending) bool) {
	if i >= q.entries() {
		return
	}
	n, within := q.Locate(i * q.words)
	c := cursor{run: q.Run(n)}
	c.skip(within)
	q.each(q.read(&c, nodeID(&q.Spine, n)).ID, emit)
}

// last returns the highest ID; there must be one.
func (q *queue) last() ID {
	n := q.Last()
	c := cursor{run: q.Run(n)}
	c.at = packed.Skip(c.run, q.Count(n)-q.words, q.Count(n))
	return nodeID(&q.Spine, n).plus(c.int(), c.int())
}

// put adds an entry, or replaces the one that has its ID.
func (q *queue) put(p Pending) {
	var room [entryRoom]byte
	n, at, _, found, ok := q.seek(p.ID)
	switch {
	case found:
		c := cursor{q.Run(n), at}
		c.skip(q.words)
		q.Edit(n, at, c.at, q.append(room[:0], nodeID(&q.Spine, n), &p), 0)
	case ok && q.Count(n) < queueRun*q.words:
		q.Edit(n, at, at, q.append(room[:0], nodeID(&q.Spine, n), &p), q.words)
	case q.Nodes() == 0 || n == q.Last() && at == q.Size(n):
		if q.Nodes() > 0 {
			q.Trim(n)
		}
		q.write(q.End(), []Pending{p})
	default:
		q.spread(n, p)
	}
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
	n, at, p, found, _ := q.seek(id)
	if !found {
		return p, false
	}
	if q.Count(n) == q.words {
		q.Remove(n)
		return p, true
	}
	c := cursor{q.Run(n), at}
	c.skip(q.words)
	q.Edit(n, at, c.at, nil, -q.words)
	if q.Count(n) <= queueSparse*q.words {
		q.join(n)
	}
	return p, true
}

// removeOf removes what is pending for a consumer, whose own queue says where that is: a run at a time.
func (q *queue) removeOf(consumer uint32, own *queue) {
	var room run
	for p, more := own.from(ID{}); more; {
		n, _, _, _, _ := q.seek(p.ID)
		list := q.list(n, room[:0])
		if next, ok := list[len(list)-1].ID.Next(); ok {
			p, more = own.from(next)
		} else {
			more = false
		}
		list = slices.DeleteFunc(list, func(p Pending) bool { return p.consumer == consumer })
		if len(list) == 0 {
			q.Remove(n)
			continue
		}
		if q.rewrite(n, list); len(list) <= queueSparse {
			q.join(n)
		}
	}
}

// join joins a run with the next if both have few entries.
func (q *queue) join(n spine.Node) {
	m, ok := q.Next(n)
	if !ok || q.Count(n)+q.Count(m) > 2*queueSparse*q.words {
		return
	}
	var room run
	q.rewrite(n, q.list(m, q.list(n, room[:0])))
	q.Remove(m) // last: it may join segments, which moves n
}

// list appends the entries of a run.
func (q *queue) list(n spine.Node, to []Pending) []Pending {
	base, c := nodeID(&q.Spine, n), cursor{run: q.Run(n)}
	for c.at < len(c.run) {
		to = append(to, q.read(&c, base))
	}
	return to
}

// packed is the room for a run in packed form.
type packedRun [queueRun * entryRoom]byte

func (q *queue) pack(b []byte, list []Pending) []byte {
	for i := range list {
		b = q.append(b, list[0].ID, &list[i])
	}
	return b
}

// write adds a run before a place and returns where it is.
func (q *queue) write(n spine.Node, list []Pending) spine.Node {
	var room packedRun
	return q.Insert(n, q.pack(room[:0], list), len(list)*q.words, false, list[0].ID.words())
}

// rewrite gives a run other entries.
func (q *queue) rewrite(n spine.Node, list []Pending) {
	var room packedRun
	b := q.pack(room[:0], list)
	q.Edit(n, 0, q.Size(n), b, len(list)*q.words-q.Count(n))
	q.SetID(n, list[0].ID.words())
}
