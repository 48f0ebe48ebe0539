package json

import "valkey/store/mem"

// weigh returns a value's element count, text length and memory use. It reads them from the root node for a tree, and
// scans a packed value.
func (t trees) weigh(v []byte) weight {
	if !isTree(v) {
		return weighPacked(v)
	}
	root, _ := t.read(rootOf(v))
	w := weight{elements: t.elements(v), text: len(`[]`) + root.text, bytes: root.bytes}
	if typeOf(v) != String && root.count > 0 {
		w.text -= len(`,`)
	}
	if indexOf(v) != 0 {
		index := t.index(v)
		w.bytes += index.Bytes()
	}
	return w
}

// elements returns weigh(v).elements without reading an object's index of member names, of which running snapshots keep
// no old copy.
func (t trees) elements(v []byte) int {
	if !isTree(v) {
		return weighPacked(v).elements
	}
	root, _ := t.read(rootOf(v))
	if typeOf(v) == String {
		return 1 + (root.count+pieceBytes-1)/pieceBytes
	}
	return 1 + root.elements
}

func weighPacked(v []byte) weight {
	w := weight{elements: 1}
	switch typ := typeOf(v); typ {
	case Null, Bool:
		w.text = len(literal(v))
	case Integer:
		w.text = intTextLen(intOf(v))
	case Number:
		w.text = len(contentOf(v))
	case String:
		w.text = len(`""`) + len(contentOf(v))
		if isEscaped(v) {
			w.text = len(`""`) + escapedLen(contentOf(v))
		}
	case Array, Object:
		n := 0 // n counts values and names; a comma, colon or bracket follows each.
		for rest := contentOf(v); len(rest) > 0; n++ {
			v, rest = split(rest)
			w = w.plus(weighPacked(v))
		}
		w.text += 1 + max(n, 1)
		if typ == Object {
			w.elements -= n / 2
		}
	}
	return w
}

func intTextLen(n int64) (digits int) {
	if n <= 0 {
		digits++
	}
	for ; n != 0; n /= 10 {
		digits++
	}
	return digits
}

// sum computes the header of a node that has the given items. Its bytes total excludes the node's own allocation.
func (t trees) sum(typ Type, height int, items []byte) node {
	n := node{size: len(items), height: height}
	switch {
	case height > 0:
		for slot := range len(items) / childBytes {
			ref, _ := childOf(items, slot)
			child, _ := t.read(ref)
			n.weight, n.count = n.plus(child.weight), n.count+child.count
		}
	case typ == String:
		n.text, n.count = escapedLen(items), len(items)
	default:
		for it := (item{}); len(items) > 0; n.count++ {
			items = it.next(typ, items)
			n.weight = n.plus(t.weigh(it.value))
			n.text += len(`,`)
			if typ == Object {
				n.text += weighPacked(it.name).text + len(`:`)
			}
		}
	}
	return n
}

// allocated returns the arena memory taken by a node with size bytes of items.
func allocated(size int) int { return mem.Cap(nodeBytes + size) }
