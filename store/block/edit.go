package block

import (
	"encoding/binary"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

// Edit is a pending change of one element. It may add or drop the element's tag and length bytes, and replaces one
// range of the elements' bytes. The slices given to it must not point into the block to which it is applied.
type Edit struct {
	k Block
	// at is the index of the element.
	at int
	// drop is 1 for a deletion and add is 1 for an insertion; otherwise they are 0.
	drop, add int
	tag       byte
	// key and value are the element's new length bytes. Every edit but a deletion writes both.
	key   byte
	value byte
	// from and to delimit the bytes that are replaced, as offsets into the block.
	from, to int
	parts    [3]part
	special  bool
	// outer is the change, in bytes, in the memory of separately allocated keys and values; it may be negative.
	outer int
}

// part holds the bytes that an Edit writes for a key, a value or a deadline.
type part struct {
	n    int
	text []byte
	// room holds the bytes if text is nil.
	room [outerBytes]byte
}

func (p *part) bytes() []byte {
	if p.text != nil {
		return p.text[:p.n]
	}
	return p.room[:p.n]
}

// put sets p to the key or value text, and returns its length byte. A text of outer bytes or more is copied to a
// separate allocation.
func (e *Edit) put(p *part, text []byte, outer int) byte {
	if len(text) < outer {
		p.text, p.n = text, len(text)
		return byte(len(text))
	}
	a := e.k.a
	r := a.Alloc(len(text))
	copy(a.Bytes(r, len(text)), text)
	putRef(p.room[:], r)
	binary.LittleEndian.PutUint32(p.room[5:], uint32(len(text)))
	p.text, p.n = nil, outerBytes
	e.special = true
	e.outer += mem.Cap(len(text))
	return byte(outer)
}

// expire sets p to the deadline, if there is one, and returns the flag for the key's length byte: deadlineBit or 0.
func (e *Edit) expire(p *part, deadline int64) byte {
	if deadline == NoDeadline {
		return 0
	}
	putDeadline(p.room[:], deadline)
	p.text, p.n = nil, deadlineBytes
	e.special = true
	return deadlineBit
}

func putDeadline(p []byte, deadline int64) {
	invariant.Check(deadline >= 0 && deadline <= DeadlineMax, "block: deadline %d", deadline)
	binary.LittleEndian.PutUint32(p, uint32(deadline))
	binary.LittleEndian.PutUint16(p[4:], uint16(deadline>>32))
}

// Append prepares e to add an element after all others. The key must not be in the block yet.
func (k *Block) Append(e *Edit, tag byte, key, value []byte, deadline int64) {
	end := k.Size()
	e.reset(k, k.count, end, end)
	e.add, e.tag = 1, tag
	if k.dense {
		e.putDense(key, value)
		return
	}
	e.key = e.put(&e.parts[0], key, outerKey)
	if k.shape == Pairs {
		e.value = e.put(&e.parts[1], value, outerValue)
	}
	e.key |= e.expire(&e.parts[2], deadline)
}

// Delete prepares e to remove element i. A separately allocated key or value is freed at once, before Apply.
func (k *Block) Delete(e *Edit, i int) {
	at := k.offset(i)
	if k.dense {
		e.reset(k, i, at, at+denseLen(k.keyLens()[i])+denseLen(byte(k.valueCode(i))))
		e.drop = 1
		return
	}
	e.reset(k, i, at, at+k.elementBytes(i))
	e.drop = 1
	if k.keyCode(i) == outerKey {
		e.outer -= k.freeAt(e.from)
	}
	if k.valueCode(i) == outerValue {
		e.outer -= k.freeAt(e.from + partLen(k.keyCode(i), outerKey))
	}
}

// Set prepares e to give element i a new value and deadline. If the old value has a separate allocation, that is freed
// at once, before Apply.
func (k *Block) Set(e *Edit, i int, value []byte, deadline int64) {
	if k.dense {
		k.setDense(e, i, value)
		return
	}
	at, code := k.offset(i), k.keyCode(i)
	e.reset(k, i, at+partLen(code, outerKey), at+k.elementBytes(i))
	if k.valueCode(i) == outerValue {
		e.outer -= k.freeAt(e.from)
	}
	e.value = e.put(&e.parts[1], value, outerValue)
	e.key = byte(code) | e.expire(&e.parts[2], deadline)
}

// Overwrite replaces element i's value and deadline in place, without an Edit, if the new ones have the same size as
// the old. Otherwise it returns false and changes nothing.
func (k *Block) Overwrite(i int, value []byte, deadline int64) bool {
	if k.dense {
		return k.overwriteDense(i, value)
	}
	if k.valueCode(i) != len(value) || len(value) > ValueInlineMax || k.hasDeadline(i) != (deadline != NoDeadline) {
		return false
	}
	at := k.offset(i) + partLen(k.keyCode(i), outerKey)
	at += copy(k.b[at:], value)
	if deadline != NoDeadline {
		putDeadline(k.b[at:], deadline)
	}
	return true
}

// Reschedule replaces element i's deadline in place, without an Edit. If the old or the new deadline is NoDeadline, it
// returns false and changes nothing.
func (k *Block) Reschedule(i int, deadline int64) bool {
	if deadline == NoDeadline || !k.hasDeadline(i) {
		return false
	}
	putDeadline(k.b[k.offset(i+1)-deadlineBytes:], deadline)
	return true
}

// Expire prepares e to give element i another deadline, or none.
func (k *Block) Expire(e *Edit, i int, deadline int64) {
	end := k.offset(i + 1)
	from := end
	if k.hasDeadline(i) {
		from -= deadlineBytes
	}
	e.reset(k, i, from, end)
	e.value = byte(k.valueCode(i))
	e.key = byte(k.keyCode(i)) | e.expire(&e.parts[2], deadline)
}

func (e *Edit) reset(k *Block, at, from, to int) {
	e.k.Open(k.a, k.b, k.shape)
	e.k.dense = k.dense // An empty block has no head from which Open could read this.
	e.at = at
	e.from = from
	e.to = to
	e.drop = 0
	e.add = 0
	e.outer = 0
	e.tag = 0
	e.key = 0
	e.value = 0
	e.special = k.special
	e.parts[0].n = 0
	e.parts[1].n = 0
	e.parts[2].n = 0
}

// Rebase tells e that the block has been moved, unchanged, to b.
func (e *Edit) Rebase(b []byte) { e.k.b = b }

// Len returns how many elements the block will have after Apply.
func (e *Edit) Len() int { return e.k.count - e.drop + e.add }

func (e *Edit) written() int { return e.parts[0].n + e.parts[1].n + e.parts[2].n }

func (e *Edit) used() int { return e.k.used - (e.to - e.from) + e.written() }

// headOf returns the size of the head of a block with count elements of used bytes in total.
func headOf(count, used int) int {
	if count >= wideCount || used > usedMax {
		return wideBytes
	}
	return headBytes
}

// Need returns the block's size in bytes after Apply, or 0 if no element will remain.
func (e *Edit) Need() int {
	if e.Len() == 0 {
		return 0
	}
	return headOf(e.Len(), e.used()) + e.Len()*e.k.places() + e.used()
}

// Special reports whether, after Apply, some element may have a deadline or a separately allocated key or value.
func (e *Edit) Special() bool { return e.special }

// OuterChange returns by how many bytes the edit changes the memory of separately allocated (outer) keys and values.
func (e *Edit) OuterChange() int { return e.outer }

// piece is a range of n bytes that moves from offset from to offset to.
type piece struct{ to, from, n int }

// Apply writes the changed block to dst, which must hold Need bytes. dst is either the block's current memory or
// separate from it.
func (e *Edit) Apply(dst []byte) {
	k := &e.k
	count, used := e.Len(), e.used()
	head := headOf(count, used)
	same := len(dst) > 0 && len(k.b) > 0 && &dst[0] == &k.b[0]
	to := head + count*k.places() // to and from are the new and old offsets of the first element.
	from := k.body()
	switch {
	case e.add == 1 && e.at == k.count && head == k.head:
		e.open(dst, same, to, from)
	case e.drop == 1:
		e.close(dst, head)
	default:
		e.move(dst, same, head, count)
	}
	writeHead(dst, count, used, e.special)
	if k.dense {
		markDense(dst)
	}
	if e.drop == 0 {
		if e.add > 0 {
			dst[head+e.at] = e.tag
		}
		dst[head+count+e.at] = e.key
		if k.shape == Pairs {
			dst[head+2*count+e.at] = e.value
		}
	}
	at := to + e.from - from
	for i := range e.parts {
		if e.parts[i].n > 0 {
			at += copy(dst[at:], e.parts[i].bytes())
		}
	}
}

// open moves the block's contents to make space for an appended element, the most common change in tables. It copies
// from the end backwards, as move does for a growing block.
func (e *Edit) open(dst []byte, same bool, to, from int) {
	k, n := &e.k, e.k.count
	copy(dst[to:to+k.used], k.b[from:])
	for p := k.places() - 1; p > 0; p-- {
		copy(dst[k.head+p*(n+1):], k.b[k.head+p*n:k.head+(p+1)*n])
	}
	if !same {
		copy(dst[k.head:], k.b[k.head:k.head+n])
	}
}

// close copies the block to dst without the dropped element's tag, length bytes and contents.
func (e *Edit) close(dst []byte, head int) {
	k := &e.k
	to := head
	from := e.k.head
	for p := range k.places() {
		place := k.head + p*k.count + e.at
		to += copy(dst[to:], k.b[from:place])
		from = place + 1
	}
	to += copy(dst[to:], k.b[from:e.from])
	copy(dst[to:], k.b[e.to:k.Size()])
}

// move copies the unchanged ranges of the block to their new offsets in dst.
func (e *Edit) move(dst []byte, same bool, head, count int) {
	k := &e.k
	// The ranges all shift in one direction, later ones at least as far as earlier ones. So they can be copied in place:
	// from the end if the block grows, and from the start otherwise.
	var moves [8]piece
	n := 0
	to, from := head, k.head
	for range k.places() {
		moves[n] = piece{to, from, e.at}
		moves[n+1] = piece{to + e.at + e.add, from + e.at, k.count - e.at}
		n += 2
		to, from = to+count, from+k.count
	}
	tail := k.body() + k.used - e.to
	moves[n] = piece{to, from, e.from - from}
	moves[n+1] = piece{to + e.from - from + e.written(), e.to, tail}
	n += 2
	grows := e.Need() >= k.Size()
	for i := range n {
		m := moves[i]
		if grows {
			m = moves[n-1-i]
		}
		if m.n > 0 && !(same && m.to == m.from) {
			copy(dst[m.to:m.to+m.n], k.b[m.from:m.from+m.n])
		}
	}
}

func writeHead(dst []byte, count, used int, special bool) {
	var h uint32
	if special {
		h = specialBit
	}
	if headOf(count, used) == wideBytes {
		binary.LittleEndian.PutUint32(dst[4:], uint32(count))
		binary.LittleEndian.PutUint32(dst[8:], uint32(used))
		count, used = wideCount, 0
	}
	binary.LittleEndian.PutUint32(dst, h|uint32(count)|uint32(used)<<usedShift)
}
