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

// cuts tracks the snapshot cuts that are walking a stream: first its nodes, then the pending queues of its groups and
// consumers. Nodes are emitted in order, because a reader of the file may turn them into XADD commands; a queue's
// entries may come in any order. Names, counts and IDs are recorded when a cut begins.
type cuts struct {
	nodes spine.Cuts
	// queues has the tracker of each pending queue, by the queue's root.
	queues map[mem.Ref]*queueCuts
	rest   [store.CutsMax][]*section
	s      Stream
	save   func(cut int, e *store.Element)
	orders [store.CutsMax]order
	// copied is, for each snapshot, how many bytes are buffered for it in orders and rest.
	copied [store.CutsMax]int
}

// order buffers stream nodes for one snapshot until they can be emitted in ID order. A write copies the node that it
// changes before the snapshot has reached that node.
type order struct {
	// kept holds copies of the stream nodes that the snapshot has yet to emit, sorted by ID.
	kept []store.Element
	// due is how many nodes at the start of kept can be emitted now, because every earlier node of the stream has been
	// emitted or copied.
	due   int
	spare []byte
}

// section is one stretch of the data that follows a stream's nodes in an RDB file: some metadata, then the pending
// entries of one group or consumer.
type section struct {
	// noted is the output that is buffered until the snapshot reaches this section: the metadata, then the pending entries
	// that have been copied so far.
	noted []recorder
	// queue tracks the snapshot's progress through the section's pending entries. It is nil in the last section, which has
	// only metadata.
	queue *queueCuts
}

// queueCuts tracks the snapshots that are walking the pending entries of one group or consumer.
type queueCuts struct {
	spine.Cuts
	of *cuts
	q  queue
	to [store.CutsMax]*section
}

// Follow implements store.Piecewise. Any stream can be emitted in pieces, so it never returns nil.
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
	if p.Next && at == 0 { // Emit at once, so that trimming the head of the stream accumulates no copies.
		c.emitDue(cut)
	}
}

// emitDue emits the first of the stream nodes that were copied for snapshot number cut.
func (c *cuts) emitDue(cut int) {
	o := &c.orders[cut]
	c.save(cut, &o.kept[0])
	c.copied[cut] -= idBytes + len(o.kept[0].Value)
	o.spare, o.kept[0] = o.kept[0].Key[:0], store.Element{}
	o.kept, o.due = o.kept[1:], o.due-1
}

// nextNode emits at most one stream node to snapshot number cut, and reports whether there are more.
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

// Begin starts snapshot number cut of the stream. It copies the metadata at once; nodes and pending entries are emitted
// later.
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

// Running reports whether snapshot number cut has more of the stream to emit.
func (c *cuts) Running(cut int) bool { return len(c.rest[cut]) > 0 }

// Walk advances snapshot number cut by about n/walkNodes steps. A step emits one stream node or one run of pending
// entries.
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

// walkNodes is the cost of copying one stream node, counted in elements against the budget of a snapshot step.
const walkNodes = 16

// Copied implements store.Copying.
func (c *cuts) Copied() (n int) {
	for _, bytes := range c.copied {
		n += bytes
	}
	return n
}

// Abort stops emitting for snapshot number cut, and drops the data that was copied for it.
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

// queue returns the list of pending entries with the given root, attached to any snapshots that are walking it.
func (s Stream) queue(root mem.Ref, ofConsumer bool) queue {
	if s.cuts != nil {
		if qc := s.cuts.queues[root]; qc != nil {
			return qc.q
		}
	}
	return queue{spine.At(s.a, root), ofConsumer}
}

// finish emits, in one step, all the entries of q that running snapshots still need. Call it before freeing the queue.
func (s Stream) finish(q queue) {
	if q.Cuts == nil {
		return
	}
	for cut := range store.CutsMax {
		q.Walk(cut, math.MaxInt)
	}
	delete(s.cuts.queues, q.Ref())
}

// recorder is a store.PartWriter that buffers what is written to it, so that [replay] can write it out later.
type recorder []byte

// The kinds of recorded parts.
const (
	partCount = iota
	partNumber
	partText
	partRaw
)

func (r *recorder) part(kind byte, n uint64, p []byte) {
	*r = append(binary.AppendUvarint(append(*r, kind), n), p...)
}

// Count records a length.
func (r *recorder) Count(n int) { r.part(partCount, uint64(n), nil) }

// Number records a number.
func (r *recorder) Number(n uint64) { r.part(partNumber, n, nil) }

// Text records a string.
func (r *recorder) Text(p []byte) { r.part(partText, uint64(len(p)), p) }

// Raw records unencoded bytes.
func (r *recorder) Raw(p []byte) { r.part(partRaw, uint64(len(p)), p) }

// Word records n as eight little-endian bytes.
func (r *recorder) Word(n uint64) { r.Raw(binary.LittleEndian.AppendUint64(make([]byte, 0, 8), n)) }

// Listpack records run, a sequence of count packed elements, as a listpack.
func (r *recorder) Listpack(run []byte, count int) { r.Text(packed.AppendListpack(nil, run, count)) }

// replay writes the parts recorded in b, a recorder's content, to w.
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
