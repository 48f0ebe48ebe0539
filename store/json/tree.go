package json

import (
	"bytes"
	"encoding/binary"
	"math"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/ptable"
)

// A large string, array or object is a B+ tree. Each node is one allocation: a header, then items.
//
//	leaf of a string   its bytes
//	leaf of an array   elements: packed values or handles
//	leaf of an object  members: a serial number (uvarint), the name, a packed value or handle
//	inner node         children: a reference and a mark, 8 bytes each
//
// A mark is how many bytes or elements the child has. In an object it is the least serial number that the child may
// have: serial numbers rise in the order of members, and the object's index maps names to them. No leaf is empty,
// except the root of an empty container.
type node struct {
	weight
	count  int // bytes, elements or members in the leaves
	size   int // bytes of items
	height int // 0 for a leaf
}

const (
	nodeBytes  = 48
	childBytes = 16

	// last stands for the place of the last item.
	last = math.MaxInt - 1
	// end stands for the place behind it.
	end = math.MaxInt
)

// weight is what a node or value sums up of all that is within it, nested trees included.
type weight struct {
	elements int // that a walk emits
	text     int // bytes as JSON; a node counts a comma for each element or member
	bytes    int // of the arena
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
	serial      int
	name, value []byte // packed
}

// next reads the item that a leaf's run begins with, and returns what follows it.
func (it *item) next(typ Type, run []byte) (rest []byte) {
	if typ == Object {
		it.serial, run = splitSerial(run)
		it.name, run = split(run)
	}
	it.value, run = split(run)
	return run
}

// trees reads the trees of a document: as they are, or as they were when a cut began.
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

// leaves yields the items of each leaf, and reports whether it came to the end.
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

// itemPath is where an item is, or would be.
type itemPath struct {
	above [heightMax]struct { // from the root down
		ref  mem.Ref
		slot int
	}
	depth    int
	leaf     mem.Ref
	from, to int // among the leaf's items
	serial   int // of the member, or the next one to give
}

// descend finds the leaf for a position, or for a serial number in an object, and returns the key within that leaf.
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

// find finds an element by its position or a member by its serial number, and returns its value. If there is none, the
// place is the end of the tree.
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

// findMember is find by name.
func (t trees) findMember(p *itemPath, handle, name []byte) (value []byte) {
	if indexOf(handle) == 0 { // there is one leaf
		items, _ := t.descend(p, Object, rootOf(handle), end)
		return p.scan(Object, items, func(it item, _ bool) bool { return bytes.Equal(contentOf(it.name), name) })
	}
	index, serial := t.index(handle), end
	if found, ok := index.Find(index.Hash(name), name); ok {
		serial, _ = splitSerial(found.Value())
	}
	return t.find(p, Object, rootOf(handle), serial)
}

// scan moves the place to the first item of its leaf that is wanted, or else to the end.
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
