package streams

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/spine"
)

// cuts follow cuts through a stream: through its nodes, then through the queues of its groups and consumers. Nodes are
// emitted in order, because a reader of the file may turn them into XADD. The order within a queue is free. Names,
// counts and IDs are noted when a cut begins.
type cuts struct {
	nodes  spine.Cuts
	queues map[mem.Ref]*queueCuts // by the root of the queue
	rest   [store.CutsMax][]*section
	s      Stream
	save   func(cut int, e *store.Element)
	orders [store.CutsMax]order
	copied [store.CutsMax]int // bytes in the cut's order and sections
}

// order holds the nodes that a cut has taken until their turn: a write takes its node ahead of the walk.
type order struct {
	kept  []store.Element // by ID
	due   int             // how many of them no other node can precede any more
	spare []byte
}

// section is a part of what follows the nodes in a file, up to the end of a queue.
type section struct {
	noted []recorder // what precedes the queue, then runs that wait for the section's turn
	queue *queueCuts // nil in the last section
}

// queueCuts follow cuts through a queue.
type queueCuts struct {
	spine.Cuts
	of *cuts
	q  queue
	to [store.CutsMax]*section
}

// Follow follows every stream that is worth it.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	c := &cuts{s: Of(v), save: save, queues: map[mem.Ref]*queueCuts{}}
	c.nodes = spine.Cuts{Save: c.saveNode, Unnumbered: true}
	return c
}

func (c *cuts) saveNode(cut int, p spine.Piece) {
	o := &c.orders[cut]
	b := packed.AppendListpack(ID{p.ID[0], p.ID[1]}.appendBinary(o.spare), p.Run, p.Count)
	e := store.Element{Tag: tagNode, Key: b[:idBytes], Value: b[idBytes:]}
	at, _ := slices.BinarySearchFunc(o.kept, e, func(a, b store.Element) int { return bytes.Compare(a.Key, b.Key) })
	o.kept, o.spare = slices.Insert(o.kept, at, e), nil
	c.copied[cut] += len(b)
	if p.Next {
		o.due = at + 1
	}
	if p.Next && at == 0 { // so that trimming the head copies nothing
		c.emitDue(cut)
	}
}

// emitDue emits the first node that is kept.
func (c *cuts) emitDue(cut int) {
	o := &c.orders[cut]
	c.save(cut, &o.kept[0])
	c.copied[cut] -= idBytes + len(o.kept[0].Value)
	o.spare, o.kept[0] = o.kept[0].Key[:0], store.Element{}
	o.kept, o.due = o.kept[1:], o.due-1
}

// nextNode emits at most one node, and reports whether there are more.
func (c *cuts) nextNode(sp *spine.Spine, cut int) (more bool) {
	o := &c.orders[cut]
	if o.due > 0 {
		c.emitDue(cut)
	} else if !sp.Walk(cut, 1) {
		o.due = len(o.kept)
	}
	return c.nodes.Running(cut) || len(o.kept) > 0
}

func (c *queueCuts) saveRun(cut int, p spine.Piece) {
	r := make(recorder, 0, p.Count*pendingBytes)
	c.q.writeRun(&r, ID{p.ID[0], p.ID[1]}, p.Run)
	c.to[cut].noted = append(c.to[cut].noted, r)
	c.of.copied[cut] += len(r)
}

// Begin begins a cut.
func (c *cuts) Begin(cut int) {
	c.nodes.Begin(cut)
	var r recorder
	c.s.writeRest(&r, func(q queue) {
		qc := c.follow(q)
		qc.Begin(cut)
		c.copied[cut] += len(r)
		qc.to[cut] = &section{noted: []recorder{r}, queue: qc}
		c.rest[cut], r = append(c.rest[cut], qc.to[cut]), nil
	})
	c.rest[cut] = append(c.rest[cut], &section{noted: []recorder{r}})
	c.copied[cut] += len(r)
}

func (c *cuts) follow(q queue) *queueCuts {
	qc := c.queues[q.Ref()]
	if qc == nil {
		qc = &queueCuts{of: c, q: q}
		qc.Save = qc.saveRun
		qc.Unnumbered = true
		qc.q.Cuts = &qc.Cuts
		c.queues[q.Ref()] = qc
	}
	return qc
}

// Running reports whether a cut has more to walk.
func (c *cuts) Running(cut int) bool { return len(c.rest[cut]) > 0 }

// Walk takes a cut some nodes or runs further.
func (c *cuts) Walk(v store.Value, cut, n int) (more bool) {
	for sp := Of(v).spine(); c.nextNode(&sp, cut); {
		n -= walkNodes
		if n <= 0 {
			return true
		}
	}
	for ; n > 0 && c.Running(cut); n -= walkNodes {
		switch s := c.rest[cut][0]; {
		case len(s.noted) > 0:
			c.save(cut, &store.Element{Tag: tagRest, Value: s.noted[0]})
			c.copied[cut] -= len(s.noted[0])
			s.noted[0], s.noted = nil, s.noted[1:]
		case s.queue != nil && s.queue.Running(cut):
			s.queue.q.Walk(cut, 1)
		default:
			c.rest[cut] = c.rest[cut][1:]
		}
	}
	return c.Running(cut)
}

// walkNodes is how many elements a node counts for: copying it takes as long.
const walkNodes = 16

// Copied implements store.Copying.
func (c *cuts) Copied() (n int) {
	for _, bytes := range c.copied {
		n += bytes
	}
	return n
}

// Abort stops the output.
func (c *cuts) Abort(cut int) {
	c.nodes.Abort(cut)
	c.orders[cut], c.copied[cut] = order{}, 0
	for _, s := range c.rest[cut] {
		s.noted = nil
		if s.queue != nil {
			s.queue.Abort(cut)
		}
	}
}

// queue returns the queue with a root, with the cuts that go through it.
func (s Stream) queue(root mem.Ref, ofConsumer bool) queue {
	if s.cuts != nil {
		if qc := s.cuts.queues[root]; qc != nil {
			return qc.q
		}
	}
	return queue{spine.At(s.a, root), ofConsumer}
}

// finish gives the cuts what they lack of a queue that is about to be freed, in one step.
func (s Stream) finish(q queue) {
	if q.Cuts == nil {
		return
	}
	for cut := range store.CutsMax {
		q.Walk(cut, math.MaxInt)
	}
	delete(s.cuts.queues, q.Ref())
}

// recorder is a store.PartWriter that notes the parts of a value, to be written later.
type recorder []byte

// What a part is.
const (
	partCount = iota
	partNumber
	partText
	partRaw
)

func (r *recorder) part(kind byte, n uint64, p []byte) {
	*r = append(binary.AppendUvarint(append(*r, kind), n), p...)
}

// Count notes a length.
func (r *recorder) Count(n int) { r.part(partCount, uint64(n), nil) }

// Number notes a number.
func (r *recorder) Number(n uint64) { r.part(partNumber, n, nil) }

// Text notes a string.
func (r *recorder) Text(p []byte) { r.part(partText, uint64(len(p)), p) }

// Raw notes bytes.
func (r *recorder) Raw(p []byte) { r.part(partRaw, uint64(len(p)), p) }

// Word notes eight bytes.
func (r *recorder) Word(n uint64) { r.Raw(binary.LittleEndian.AppendUint64(make([]byte, 0, 8), n)) }

// Listpack notes a run as a listpack.
func (r *recorder) Listpack(run []byte, count int) { r.Text(packed.AppendListpack(nil, run, count)) }

// replay writes the parts that a recorder has noted.
func replay(b []byte, w store.PartWriter) {
	for len(b) > 0 {
		kind := b[0]
		n, size := binary.Uvarint(b[1:])
		b = b[1+size:]
		switch kind {
		case partCount:
			w.Count(int(n))
		case partNumber:
			w.Number(n)
		case partText:
			w.Text(b[:n])
			b = b[n:]
		case partRaw:
			w.Raw(b[:n])
			b = b[n:]
		}
	}
}
