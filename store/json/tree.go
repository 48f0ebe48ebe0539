package json

import (
	"bytes"
	"encoding/binary"
	"math"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/ptable"
)

// node is the header of a node of the B+ tree that stores a large string, array or object. Each node is one allocation:
// this header, then items.
//
//	leaf of a string   its bytes
//	leaf of an array   elements: packed values or handles
//	leaf of an object  members: a serial number (uvarint), the name, a packed value or handle
//	inner node         children: a reference and a mark, 8 bytes each
//
// In a string or array, a child's mark is its number of bytes or elements. In an object it is the lowest serial number
// that the child may contain: serial numbers rise in member order, and the object's index maps names to them. No leaf
// is empty, except the root of an empty container.
type node struct {
	weight
	// count is the number of string bytes, elements or members in this subtree's leaves.
	count int
	// size is the length in bytes of this node's items.
	size int
	// height is 0 for a leaf.
	height int
}

const (
	nodeBytes  = 48
	childBytes = 16

	// last is a special index that selects the last item.
	last = math.MaxInt - 1
	// end is a special index that selects the position after the last item.
	end = math.MaxInt
)

// weight holds the totals of a node or value over everything within it, including nested trees.
type weight struct {
	// elements is the number of elements that Walk emits.
	elements int
	// text is the length as JSON text; a node counts one comma for each element or member.
	text int
	// bytes is the arena memory used.
	bytes int
}

func (w weight) plus(o weight) weight {
	return weight{w.elements + o.elements, w.text + o.text, w.bytes + o.bytes}
}

func (w weight) minus(o weight) weight {
	return weight{w.elements - o.elements, w.text - o.text, w.bytes - o.bytes}
}

func childOf(items []byte, slot int) (ref mem.Ref, mark int) {
	child := items[slot*childBytes:][:childBytes]
	return mem.Ref(binary.LittleEndian.Uint64(child)), int(binary.LittleEndian.Uint64(child[8:]))
}

func setChild(items []byte, slot int, ref mem.Ref, mark int) {
	appendChild(items[:slot*childBytes], ref, mark)
}

func appendChild(b []byte, ref mem.Ref, mark int) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(ref)), uint64(mark))
}

func splitSerial(b []byte) (serial int, rest []byte) {
	n, size := binary.Uvarint(b)
	return int(n), b[size:]
}

// item is an element or member in a leaf.
type item struct {
	serial int
	// name and value are in the packed encoding, including their type tags. value may instead be a handle, which refers to
	// a nested tree.
	name, value []byte
}

// next decodes the first item of run, a part of a leaf, and returns the bytes that follow it.
func (it *item) next(typ Type, run []byte) (rest []byte) {
	if typ == Object {
		it.serial, run = splitSerial(run)
		it.name, run = split(run)
	}
	it.value, run = split(run)
	return run
}

// trees reads the trees of a document: as they are now or, if kept is set, as they were when a snapshot began.
type trees struct {
	env  *store.Env
	kept map[mem.Ref]*keptNode
}

func (t trees) read(r mem.Ref) (*node, []byte) {
	if t.kept != nil {
		if k := t.kept[r]; k != nil {
			return &k.node, k.items
		}
	}
	n := mem.At[node](t.env.Arena, r)
	return n, t.env.Arena.Bytes(r, nodeBytes+n.size)[nodeBytes:]
}

// leaves yields the items of each leaf under r, in order. It returns false if yield stopped it.
func (t trees) leaves(r mem.Ref, yield func([]byte) bool) bool {
	n, items := t.read(r)
	if n.height == 0 {
		return yield(items)
	}
	for slot := range len(items) / childBytes {
		if child, _ := childOf(items, slot); !t.leaves(child, yield) {
			return false
		}
	}
	return true
}

func (t trees) index(handle []byte) ptable.Table {
	return ptable.At(t.env.Arena, &t.env.Hash, indexOf(handle))
}

// itemPath is the path from a tree's root to an item, or to where the item would be inserted.
type itemPath struct {
	// above[:depth] are the inner nodes passed, from the root down, each with the slot of the child taken.
	above [heightMax]struct {
		ref  mem.Ref
		slot int
	}
	depth int
	leaf  mem.Ref
	// from and to are the item's byte range within the leaf's items.
	from, to int
	// serial is the member's serial number or, if it is missing, the number for a new member.
	serial int
}

// descend records in p the path to the leaf that holds key: an index, or a serial number in an object. It returns the
// leaf's items, and key relative to that leaf.
func (t trees) descend(p *itemPath, typ Type, r mem.Ref, key int) (items []byte, rest int) {
	n, items := t.read(r)
	for p.depth = 0; n.height > 0; p.depth++ {
		slot := 0
		for ; slot < len(items)/childBytes-1; slot++ {
			if typ == Object {
				if _, next := childOf(items, slot+1); key < next {
					break
				}
				continue
			}
			_, count := childOf(items, slot)
			if key < count {
				break
			}
			if key < last {
				key -= count
			}
		}
		p.above[p.depth].ref, p.above[p.depth].slot = r, slot
		r, _ = childOf(items, slot)
		n, items = t.read(r)
	}
	p.leaf = r
	return items, key
}

// find looks up an element by its index or a member by its serial number, points p at it and returns its value. If
// there is none, p points at the end of the tree.
func (t trees) find(p *itemPath, typ Type, root mem.Ref, key int) (value []byte) {
	items, key := t.descend(p, typ, root, key)
	if typ == Array && key != last {
		p.from = len(items)
		p.to = p.from
		if key != end {
			p.from, p.to = elementIn(items, key)
		}
		return items[p.from:p.to]
	}
	return p.scan(typ, items, func(it item, isLast bool) bool {
		return key == last && isLast || typ == Object && it.serial == key
	})
}

// findMember is like [trees.find], but looks up an object's member by its name.
func (t trees) findMember(p *itemPath, handle, name []byte) (value []byte) {
	if indexOf(handle) == 0 { // An object without an index has only one leaf.
		items, _ := t.descend(p, Object, rootOf(handle), end)
		return p.scan(Object, items, func(it item, _ bool) bool { return bytes.Equal(contentOf(it.name), name) })
	}
	index, serial := t.index(handle), end
	if found, ok := index.Find(index.Hash(name), name); ok {
		serial, _ = splitSerial(found.Value())
	}
	return t.find(p, Object, rootOf(handle), serial)
}

// scan points p at the first of the leaf's items that wanted accepts, and returns its value. If there is none, it
// points p at the end of the leaf and returns nil.
func (p *itemPath) scan(typ Type, items []byte, wanted func(it item, isLast bool) bool) (value []byte) {
	it := item{serial: -1}
	for rest := items; len(rest) > 0; {
		p.from = len(items) - len(rest)
		if rest = it.next(typ, rest); wanted(it, len(rest) == 0) {
			p.to, p.serial = len(items)-len(rest), it.serial
			return it.value
		}
	}
	p.from = len(items)
	p.to = len(items)
	p.serial = it.serial + 1
	return nil
}
