package json

import (
	"bytes"

	"valkey/store"
	"valkey/store/mem"
)

// cuts tracks the snapshot cuts that are emitting a large document, each as the text that it had when the cut began. A
// file needs the text in order, so a write cannot emit anything early; instead it saves a copy of each node that it
// touches, which the cut reads in place of the node. Removed subtrees stay in the arena until the cuts have ended
// (store.Edit.Drop).
type cuts struct {
	// root is a copy of the document's current body, if that is the handle of a tree of nodes (as in a large document).
	root [handleBytes]byte
	save func(cut int, e *store.Element)
	each [store.CutsMax]cut
}

type cut struct {
	root [handleBytes]byte
	// kept maps each node changed since the snapshot cut began to its old content, and each node created since then to
	// nil. The map is nil unless the cut is running.
	kept map[mem.Ref]*keptNode
	// at is the walk cursor: the index of the next element.
	at int
	// copied is the memory that the node copies in kept take, in bytes.
	copied int
	printer
}

type keptNode struct {
	node
	items []byte
}

// valuesPerElement is how many JSON values are printed in the time that a snapshot takes for one element of another
// data type.
const valuesPerElement = 4

// keptOverhead is the approximate size of an entry of cut.kept, excluding the node's items.
const keptOverhead = 64

// Follow implements store.Piecewise, so that snapshots can emit a large document piece by piece. It returns nil for a
// document that is not stored as a tree, which is emitted whole.
func (Kind) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if !hasTree(v) {
		return nil
	}
	return &cuts{root: [handleBytes]byte(v.Body), save: save}
}

// Begin starts snapshot cut i of the document, from its current root.
func (c *cuts) Begin(i int) { c.each[i] = cut{root: c.root, kept: map[mem.Ref]*keptNode{}} }

// Running reports whether snapshot cut i has more of the document to write.
func (c *cuts) Running(i int) bool { return c.each[i].kept != nil }

// Copied implements store.Copying.
func (c *cuts) Copied() (n int) {
	for i := range c.each {
		n += c.each[i].copied
	}
	return n
}

// Abort ends snapshot cut i, and drops the node copies kept for it.
func (c *cuts) Abort(i int) { c.each[i] = cut{} }

// Walk emits the next piece of the document's text for snapshot cut i.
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

// keep saves a copy of a node that is about to be changed or freed, for each running snapshot that needs the old
// content.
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

// made records that r is a new node, so that keep does not copy it for the running snapshots.
func (c *cuts) made(r mem.Ref) {
	for i := range c.each {
		if _, known := c.each[i].kept[r]; c.Running(i) && !known {
			c.each[i].kept[r] = nil
			c.each[i].copied += keptOverhead
		}
	}
}
