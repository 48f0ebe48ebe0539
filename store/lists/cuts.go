package lists

import (
	"bytes"
	"math"

	"valkey/store"
	"valkey/store/spine"
)

// cuts tracks the snapshot cuts that are walking a long list's spine, node by node. A file needs the nodes in order,
// but a write emits its node at once, so such nodes are copied and kept until the walk reaches them. A cut keeps at
// most as many nodes as the list had when it began.
type cuts struct {
	spine.Cuts
	save   func(cut int, e *store.Element)
	orders [store.CutsMax]order
}

// order is the state that one snapshot needs to emit the list's nodes in order.
type order struct {
	// next is the number of the next node to emit.
	next int
	// kept holds copies of the nodes that arrived ahead of their turn, by node number.
	kept map[int]store.Element
	// copied is the total size in bytes of the nodes in kept.
	copied int
}

// walkNodes is the cost of copying one list node, counted in elements against the budget of a snapshot step.
const walkNodes = 32

// If the nodes copied for a snapshot exceed both 1/copiedParts of the list and copiedMin bytes, catchUp emits the rest
// of the list to it, in the middle of the write.
const (
	copiedParts = 16
	copiedMin   = 2 << 20
)

// Follow implements store.Piecewise. It returns nil for a short list, which is emitted whole.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if !isLong(v) {
		return nil
	}
	c := &cuts{save: save}
	c.Save, c.Between = c.take, c.catchUp
	return c
}

// take passes a list node to snapshot number cut if it is the next in order, and otherwise keeps a copy for later.
func (c *cuts) take(cut int, p spine.Piece) {
	o := &c.orders[cut]
	if p.Number != o.next {
		e := nodeElement(bytes.Clone(p.Run), p.Count, p.Plain)
		o.kept[p.Number] = e
		o.copied += len(e.Key) + len(e.Value)
		return
	}
	c.hand(cut, nodeElement(p.Run, p.Count, p.Plain))
}

func (c *cuts) hand(cut int, node store.Element) {
	c.save(cut, &node)
	c.orders[cut].next++
}

// Begin starts snapshot number cut of the list.
func (c *cuts) Begin(cut int) {
	c.Cuts.Begin(cut)
	c.orders[cut] = order{kept: make(map[int]store.Element)}
}

// Running reports whether snapshot number cut still has nodes of the list to visit, or copied nodes to emit.
func (c *cuts) Running(cut int) bool { return c.Cuts.Running(cut) || len(c.orders[cut].kept) > 0 }

// Walk emits the list's next nodes to snapshot number cut.
func (c *cuts) Walk(v store.Value, cut, n int) (more bool) {
	l := spineOf(v)
	c.walk(&l.Spine, cut, max(n/walkNodes, 1))
	return c.Running(cut)
}

// catchUp emits the rest of the list to each snapshot that holds too many copied nodes, so that a single LTRIM or LREM
// does not copy the whole list.
func (c *cuts) catchUp(s spine.Spine) {
	for cut := range c.orders {
		if n := c.orders[cut].copied; n > copiedMin && n > s.Bytes()/copiedParts {
			c.walk(&s, cut, math.MaxInt)
		}
	}
}

func (c *cuts) walk(s *spine.Spine, cut, nodes int) {
	o := &c.orders[cut]
	for ; nodes > 0 && c.Running(cut); nodes-- {
		if e, ok := o.kept[o.next]; ok {
			delete(o.kept, o.next)
			o.copied -= len(e.Key) + len(e.Value)
			c.hand(cut, e)
			continue
		}
		s.Walk(cut, 1)
	}
}

// Abort stops emitting for snapshot number cut, and drops the nodes that were copied for it.
func (c *cuts) Abort(cut int) {
	c.Cuts.Abort(cut)
	clear(c.orders[cut].kept)
	c.orders[cut].copied = 0
}

// Copied implements store.Copying.
func (c *cuts) Copied() (n int) {
	for i := range c.orders {
		n += c.orders[i].copied
	}
	return n
}
