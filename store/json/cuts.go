package json

import (
	"bytes"

	"valkey/store"
	"valkey/store/mem"
)

// cuts write a large document as the text that it was when each began. A file needs the text in order, so a change
// cannot emit anything early: it leaves a copy of each node that it touches, which the cut reads instead. What is
// taken out of the document stays in the arena until the cuts have ended (store.Edit.Drop).
type cuts struct {
	root [handleBytes]byte // the body now, if it is a handle
	save func(cut int, e *store.Element)
	each [store.CutsMax]cut
}

type cut struct {
	root [handleBytes]byte
	// kept has the nodes that have changed, and nil for those that were made since. It is nil unless the cut runs.
	kept   map[mem.Ref]*keptNode
	at     int // the next element
	copied int // bytes in kept
	printer
}

type keptNode struct {
	node
	items []byte
}

// valuesPerElement is how many values are printed in the time that other kinds take for an element.
const valuesPerElement = 4

// keptOverhead is about what an entry of cut.kept takes beside the items.
const keptOverhead = 64

// Follow follows a document that is a tree.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if !hasTree(v) {
		return nil
	}
	return &cuts{root: [handleBytes]byte(v.Body), save: save}
}

// Begin begins a cut.
func (c *cuts) Begin(i int) { c.each[i] = cut{root: c.root, kept: map[mem.Ref]*keptNode{}} }

// Running reports whether a cut has more to write.
func (c *cuts) Running(i int) bool { return c.each[i].kept != nil }

// Copied implements store.Copying.
func (c *cuts) Copied() (n int) {
	for i := range c.each {
		n += c.each[i].copied
	}
	return n
}

// Abort ends a cut.
func (c *cuts) Abort(i int) { c.each[i] = cut{} }

// Walk emits the next piece of text.
func (c *cuts) Walk(v store.Value, i, n int) (more bool) {
	k := &c.each[i]
	k.text = k.text[:0]
	if k.at = (trees{v.Env, k.kept}).walk(k.root[:], k.at, n*valuesPerElement, k.add); k.at == 0 {
		k.closeTo(0)
	}
	c.save(i, &store.Element{Tag: elementText, Value: k.text})
	if k.at == 0 {
		c.Abort(i)
	}
	return c.Running(i)
}

// keep is told of a node that is about to be changed or freed.
func (c *cuts) keep(r mem.Ref, n *node, items []byte) {
	var old *keptNode
	for i := range c.each {
		if _, known := c.each[i].kept[r]; c.Running(i) && !known {
			if old == nil {
				old = &keptNode{*n, bytes.Clone(items)}
			}
			c.each[i].kept[r] = old
			c.each[i].copied += keptOverhead + len(items)
		}
	}
}

// made is told of a new node, which no running cut needs.
func (c *cuts) made(r mem.Ref) {
	for i := range c.each {
		if _, known := c.each[i].kept[r]; c.Running(i) && !known {
			c.each[i].kept[r] = nil
			c.each[i].copied += keptOverhead
		}
	}
}
