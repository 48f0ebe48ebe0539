package lua

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// Table is a Lua table. It has an array part for the keys 1..n, of which more than half are in use, and a hash part
// whose collision chains link its nodes in place. Layout and growth are those of PUC's 5.1, since scripts and their
// replies reveal the iteration order.
//
// The methods here are raw: no metamethod runs, and only State.RawSet and scripts honor the read-only flag.
type Table struct {
	object
	// absent has a bit for each metamethod that the table, as a metatable, is known to lack.
	absent uint16
	// free is where the downward search for a free node continues. All nodes from this index on are taken.
	free  int32
	heap  *heap
	meta  *Table
	array []Value
	// nodes is the hash part. Its length is 0 or a power of two.
	nodes []node
}

// node is a key-value pair in the hash part. A pair whose value is set to nil keeps its key, so that an iteration can
// continue from it.
type node struct {
	key, value Value
	// next is the index distance to the next node of the collision chain, or 0 at its end.
	next int32
}

// Value is the table as a value.
func (t *Table) Value() Value { return Value{p: unsafe.Pointer(t)} }

// Metatable is the table's metatable or nil.
func (t *Table) Metatable() *Table { return t.meta }

// SetMetatable gives the table a metatable, or takes it away with nil.
func (t *Table) SetMetatable(m *Table) { t.meta = m }

// ReadOnly reports whether scripts are forbidden to change the table.
func (t *Table) ReadOnly() bool { return t.flags&flagReadOnly != 0 }

// SetReadOnly forbids or allows changes by scripts. Go code may change the table either way.
func (t *Table) SetReadOnly(on bool) {
	t.flags &^= flagReadOnly
	if on {
		t.flags |= flagReadOnly
	}
}

// Renew resets t to the state of NewTable(array, 0), reusing its memory. Nothing may still refer to t as the old table.
func (t *Table) Renew(array int) {
	t.object = object{kind: KindTable, hash: t.heap.id()}
	t.absent = 0
	t.free = 0
	t.meta = nil
	t.nodes = nil
	if cap(t.array) > renewedSlotsMax {
		t.array = nil
	}
	clear(t.array)
	t.array = t.array[:0]
	if array > 0 {
		t.growArray(array)
	}
}

// renewedSlotsMax is the largest array part that Renew keeps for reuse.
const renewedSlotsMax = 64

// Get returns t[k], which is nil if the key is absent.
func (t *Table) Get(k Value) Value {
	switch k.Kind() {
	case KindNil:
		return Value{}
	case KindString:
		return t.getStr(k.str())
	case KindNumber:
		if i := int(k.n); float64(i) == k.n {
			return t.GetInt(i)
		}
	}
	if n := t.find(k); n != nil {
		return n.value
	}
	return Value{}
}

// GetInt is t[i].
func (t *Table) GetInt(i int) Value {
	if uint(i-1) < uint(len(t.array)) {
		return t.array[i-1]
	}
	if len(t.nodes) == 0 {
		return Value{}
	}
	if n := t.find(Int(i)); n != nil {
		return n.value
	}
	return Value{}
}

// GetText returns t[k] for a Go string k, without creating a Lua string.
func (t *Table) GetText(k string) Value {
	if n := t.findText(k); n != nil {
		return n.value
	}
	return Value{}
}

func (t *Table) findText(k string) *node {
	if len(t.nodes) == 0 {
		return nil
	}
	h := hashText(k)
	for n := &t.nodes[h&uint32(len(t.nodes)-1)]; ; n = n.follow() {
		if n.key.Kind() == KindString && n.key.str().hash == h && n.key.str().text() == k {
			return n
		}
		if n.next == 0 {
			return nil
		}
	}
}

func (n *node) follow() *node {
	return (*node)(unsafe.Add(unsafe.Pointer(n), int(n.next)*int(unsafe.Sizeof(node{}))))
}

// nodeAt returns the node whose key is the very object k, or nil. It is the inlined fast path for fields and globals,
// and misses a key that is merely equal to k.
func (t *Table) nodeAt(k *str) *node {
	if len(t.nodes) == 0 {
		return nil
	}
	n := &t.nodes[k.hash&uint32(len(t.nodes)-1)]
	for n.key.p != unsafe.Pointer(k) {
		if n.next == 0 {
			return nil
		}
		n = n.follow()
	}
	return n
}

// findStr returns the node whose key equals k, or nil. It replaces that key with k itself, so that nodeAt finds it next
// time.
func (t *Table) findStr(k *str) *node {
	if len(t.nodes) == 0 {
		return nil
	}
	for n := &t.nodes[k.sum()&uint32(len(t.nodes)-1)]; ; n = n.follow() {
		if n.key.p == unsafe.Pointer(k) {
			return n
		}
		if n.key.IsString() && n.key.str().hash == k.hash && t.heap.equal(n.key.str(), k) {
			n.key.p = unsafe.Pointer(k)
			return n
		}
		if n.next == 0 {
			return nil
		}
	}
}

func (t *Table) getStr(k *str) Value {
	if n := t.findStr(k); n != nil {
		return n.value
	}
	return Value{}
}

// Set is t[k] = v. k must be neither nil nor NaN; use State.RawSet for keys from a script.
func (t *Table) Set(k, v Value) {
	if k.IsString() {
		t.setStr(k.str(), v)
		return
	}
	if k.IsNumber() {
		if i := int(k.n); float64(i) == k.n {
			t.SetInt(i, v)
			return
		}
	}
	if n := t.find(k); n != nil {
		n.value = v
	} else {
		t.insert(k, v)
	}
}

// setStr is Set for a string.
func (t *Table) setStr(k *str, v Value) {
	t.absent = 0
	if n := t.findStr(k); n != nil {
		n.value = v
	} else {
		t.insert(k.value(), v)
	}
}

// setList stores v as t[first], t[first+1] and so on, for a table constructor.
func (t *Table) setList(first int, v []Value) {
	if last := first + len(v) - 1; last > len(t.array) {
		t.resize(last, len(t.nodes))
	}
	copy(t.array[first-1:], v)
}

// SetInt is t[i] = v.
func (t *Table) SetInt(i int, v Value) {
	if uint(i-1) < uint(len(t.array)) {
		t.array[i-1] = v
		return
	}
	k := Int(i)
	if n := t.find(k); n != nil {
		n.value = v
	} else if i == len(t.array)+1 && t.isFullList() {
		t.resizeWithRoom(max(2*len(t.array), 1), 0) // This shortcut picks the same size as rehash would.
		t.array[i-1] = v
	} else {
		t.insert(k, v)
	}
}

// isFullList reports whether t has only an array part, without holes, whose length is 0 or a power of two and may still
// double.
func (t *Table) isFullList() bool {
	n := len(t.array)
	return len(t.nodes) == 0 && n&(n-1) == 0 && n < 1<<arrayBitsMax && !slices.ContainsFunc(t.array, Value.IsNil)
}

// SetText is t[k] = v for a Go string k. It creates a Lua string only if the key is new.
func (t *Table) SetText(k string, v Value) {
	t.absent = 0
	if n := t.findText(k); n != nil {
		n.value = v
	} else {
		t.insert(t.heap.name(k).value(), v)
	}
}

// Len returns #t: an n for which t[n] is not nil and t[n+1] is. A table with holes has several, so Len searches exactly
// as PUC does.
func (t *Table) Len() int {
	n := len(t.array)
	if n > 0 && t.array[n-1].p == nil {
		lo, hi := 0, n // Invariant: lo is 0 or t[lo] is not nil, and t[hi] is nil.
		for hi-lo > 1 {
			if mid := (lo + hi) >> 1; t.array[mid-1].p == nil {
				hi = mid
			} else {
				lo = mid
			}
		}
		return lo
	}
	if len(t.nodes) == 0 {
		return n
	}
	return t.border(n)
}

// border continues Len's search in the hash part, above lo. It doubles the index until it finds a nil, and then
// bisects.
func (t *Table) border(lo int) int {
	hi := lo + 1
	for !t.GetInt(hi).IsNil() {
		lo = hi
		hi *= 2
		if hi > math.MaxInt32 { // The table is pathological, so fall back to a linear search.
			i := 1
			for !t.GetInt(i).IsNil() {
				i++
			}
			return i - 1
		}
	}
	for hi-lo > 1 {
		if mid := (lo + hi) / 2; t.GetInt(mid).IsNil() {
			hi = mid
		} else {
			lo = mid
		}
	}
	return lo
}

// Walk iterates over the table with a cursor: start with at = 0, pass next back in, and stop at a nil key. Values may
// be changed meanwhile, but no keys may be added.
//
//	for k, v, at := t.Walk(0); !k.IsNil(); k, v, at = t.Walk(at) {
func (t *Table) Walk(at int) (k, v Value, next int) {
	for ; at < len(t.array); at++ {
		if v := t.array[at]; v.p != nil {
			return Int(at + 1), v, at + 1
		}
	}
	for at -= len(t.array); at < len(t.nodes); at++ {
		if n := &t.nodes[at]; n.value.p != nil {
			return n.key, n.value, len(t.array) + at + 1
		}
	}
	return Value{}, Value{}, 0
}

// Next returns the pair after key k in iteration order, or the first pair if k is nil. After the last pair, key is nil.
// ok is false if k is not in the table.
func (t *Table) Next(k Value) (key, v Value, ok bool) {
	at, ok := t.after(k)
	if ok {
		key, v, _ = t.Walk(at)
	}
	return key, v, ok
}

// after returns the Walk cursor that continues after key k, or 0 if k is nil. ok is false if k is not in the table.
func (t *Table) after(k Value) (at int, ok bool) {
	if k.p == nil {
		return 0, true
	}
	if i := int(k.n); k.IsNumber() && float64(i) == k.n && uint(i-1) < uint(len(t.array)) {
		return i, true
	}
	n := t.findInWalk(k)
	if n == nil {
		return 0, false
	}
	from := uintptr(unsafe.Pointer(n)) - uintptr(unsafe.Pointer(&t.nodes[0]))
	return len(t.array) + int(from/unsafe.Sizeof(node{})) + 1, true
}

// cameFrom reports whether at, a cursor of Walk, points just past the node with the key k, so that the cursor is still
// valid.
func (t *Table) cameFrom(at int, k Value) bool {
	i := at - len(t.array) - 1
	return uint(i) < uint(len(t.nodes)) && k.p != nil && t.nodes[i].key == k
}

// deadKey returns the placeholder for k, the key of a removed pair, once nothing else refers to that object. The
// placeholder keeps k's hash, and the node stays in its chain.
func deadKey(k Value) Value { return Value{unsafe.Pointer(&deadTag), float64((*object)(k.p).hash)} }

// findInWalk is like find, for continuing an iteration. It also finds a removed string key that has been replaced by a
// placeholder (see [deadKey]), since the script may still hold an equal string.
func (t *Table) findInWalk(k Value) *node {
	if n := t.find(k); n != nil || len(t.nodes) == 0 || !k.IsString() {
		return n
	}
	for n := &t.nodes[t.home(k)]; ; n = n.follow() {
		if n.key == deadKey(k) {
			return n
		}
		if n.next == 0 {
			return nil
		}
	}
}

// home returns the index of the node that k hashes to, where its collision chain starts.
func (t *Table) home(k Value) uint32 {
	size := uint32(len(t.nodes))
	switch k.Kind() {
	case KindString:
		return k.str().sum() & (size - 1)
	case KindNumber:
		if k.n == 0 {
			return 0 // 0 and -0 are the same key.
		}
		b := math.Float64bits(k.n)
		return (uint32(b) + uint32(b>>32)) % ((size - 1) | 1)
	case KindBool:
		return uint32(k.n) & (size - 1)
	case KindLight:
		return uint32(k.n) % ((size - 1) | 1)
	}
	return (*object)(k.p).hash % ((size - 1) | 1)
}

func (t *Table) find(k Value) *node {
	if k.IsString() {
		return t.findStr(k.str())
	}
	if len(t.nodes) == 0 || k.p == nil {
		return nil
	}
	for n := &t.nodes[t.home(k)]; ; n = n.follow() {
		if n.key == k {
			return n
		}
		if n.next == 0 {
			return nil
		}
	}
}

// insert adds k, which must not be in the table. On a collision, k goes into a free node, unless the colliding key is
// not in its own home node: then that key moves instead.
func (t *Table) insert(k, v Value) {
	if len(t.nodes) == 0 {
		t.rehash(k)
		t.put(k, v)
		return
	}
	at := int(t.home(k))
	n := &t.nodes[at]
	if n.value.p != nil {
		free := t.freeNode()
		if free < 0 {
			t.rehash(k)
			t.put(k, v)
			return
		}
		f := &t.nodes[free]
		if other := int(t.home(n.key)); other != at {
			for other+int(t.nodes[other].next) != at {
				other += int(t.nodes[other].next)
			}
			t.nodes[other].next = int32(free - other)
			*f = *n
			if f.next != 0 {
				f.next += int32(at - free)
			}
			n.next, n.value = 0, Value{}
		} else {
			f.next = 0
			if n.next != 0 {
				f.next = int32(at + int(n.next) - free)
			}
			n.next = int32(free - at)
			n = f
		}
	}
	n.key, n.value = k, v
}

// put stores a new key after a rehash, in the array part if it now belongs there.
func (t *Table) put(k, v Value) {
	if i := int(k.n); k.IsNumber() && float64(i) == k.n && uint(i-1) < uint(len(t.array)) {
		t.array[i-1] = v
		return
	}
	t.insert(k, v)
}

func (t *Table) freeNode() int {
	for t.free > 0 {
		t.free--
		if t.nodes[t.free].key.p == nil {
			return int(t.free)
		}
	}
	return -1
}

// arrayBitsMax bounds the array part to 2^26 keys, as PUC does.
const arrayBitsMax = 26

// census counts a table's integer keys for rehash: element i counts the keys in (2^(i-1), 2^i].
type census [arrayBitsMax + 1]int

func (c *census) add(k Value) int {
	i := int(k.n)
	if !k.IsNumber() || float64(i) != k.n || i < 1 || i > 1<<arrayBitsMax {
		return 0
	}
	c[bits.Len(uint(i-1))]++
	return 1
}

// rehash resizes the array and hash parts to fit the current keys plus extra.
func (t *Table) rehash(extra Value) {
	var c census
	ints := t.countArray(&c)
	total := ints
	for i := range t.nodes {
		if n := &t.nodes[i]; n.value.p != nil {
			ints += c.add(n.key)
			total++
		}
	}
	ints += c.add(extra)
	total++
	size, inArray := c.arraySize(ints)
	t.resizeWithRoom(size, total-inArray)
}

// resizeWithRoom is like resize, but reserves spare array capacity, for a table that is likely to grow again. array is
// 0 or a power of two.
func (t *Table) resizeWithRoom(array, nodes int) {
	if array > cap(t.array) && array <= arrayLeapMax {
		t.reserve(max(4, 1<<(bits.Len(uint(array))&^1))) // Round up to a power of four.
	}
	t.resize(array, nodes)
}

func (t *Table) countArray(c *census) int {
	total, i := 0, 0
	for b, end := 0, 1; i < len(t.array); b, end = b+1, end*2 {
		n := 0
		for ; i < min(end, len(t.array)); i++ {
			if t.array[i].p != nil {
				n++
			}
		}
		c[b] += n
		total += n
	}
	return total
}

// arraySize returns the largest power-of-two array size at which more than half the slots would be used, and how many
// would be. ints is the total number of integer keys.
func (c *census) arraySize(ints int) (size, used int) {
	sum := 0
	for b, n := 0, 1; n/2 < ints; b, n = b+1, n*2 {
		if c[b] > 0 {
			sum += c[b]
			if sum > n/2 {
				size, used = n, sum
			}
		}
		if sum == ints {
			break
		}
	}
	return size, used
}

// resize sets the sizes of the array and hash parts, and reinserts the pairs that must move.
func (t *Table) resize(array, nodes int) {
	oldNodes, gone := t.nodes, []Value(nil)
	if nodes > 0 {
		nodes = 1 << bits.Len(uint(nodes-1))
		t.heap.grow(nodes * nodeBytes) // This may raise an error, so it comes before any change.
	}
	if array > len(t.array) {
		t.growArray(array)
	}
	t.nodes, t.free = nil, int32(nodes)
	if nodes > 0 {
		t.nodes = make([]node, nodes)
	}
	if array < len(t.array) {
		t.array, gone = t.array[:array], slices.Clone(t.array[array:])
		clear(t.array[array:cap(t.array)][:len(gone)])
	}
	for i, v := range gone {
		if v.p != nil {
			t.put(Int(array+i+1), v)
		}
	}
	for i := len(oldNodes) - 1; i >= 0; i-- {
		if n := &oldNodes[i]; n.value.p != nil {
			t.put(n.key, n.value)
		}
	}
}

// arrayLeapMax is the length up to which a growing array part gets spare capacity.
const arrayLeapMax = 1024

// growArray extends the array part to length n. The length must match PUC's, but spare capacity is invisible and saves
// copies.
func (t *Table) growArray(n int) {
	if n > cap(t.array) {
		t.reserve(n)
	}
	t.array = t.array[:n]
}

func (t *Table) reserve(room int) {
	t.heap.needRoom(room * valueBytes)
	t.heap.grow((room - cap(t.array)) * valueBytes)
	array := make([]Value, len(t.array), room)
	copy(array, t.array)
	t.array = array
}
