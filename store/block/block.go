// Package block implements the tagged block, which stores the elements of a small set or hash, or of one bucket of a
// big one, in one contiguous piece of memory.
//
//	head │ all tags │ all key lengths │ all value lengths │ key, value, deadline of element 0, of element 1, …
//
// A tag is one byte of a key's hash. Tags are compared eight at a time, so a lookup touches the cache lines of the tags
// and lengths, and then only the key itself. The overhead per element is two bytes in a set and three in a hash.
// Elements stay in insertion order.
//
// A long key or value is "outer": it lies in a separate allocation. A deadline (expiry time) takes six bytes, only in
// the elements that have one. The length bytes flag both. There is no limit to a block's elements or bytes: its head
// has a short form and a wide one. The block of a small hash or set may also be dense, which means that it stores
// integers in binary; see dense.go.
//
// A block does not own its memory; its holder does, which is an entry or a slot of a table. A change therefore takes
// two steps: an Edit says how many bytes the changed block needs, and Apply writes it, in place or to other memory.
// Start with block.go, then edit.go.
package block

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"valkey/store/mem"
)

// Shape says whether a block's elements are bare keys or key-value pairs.
type Shape uint8

// The shapes of elements.
const (
	Keys  Shape = iota // a key: sets
	Pairs              // a key with a value: hashes
)

const (
	// NoDeadline is the deadline of an element that has none.
	NoDeadline = -1
	// DeadlineMax is the latest deadline that six bytes hold, in the year 10889.
	DeadlineMax = 1<<48 - 1
)

// The head is 4 bytes, or 12 (a wide head) if the count or the byte size does not fit its field.
//
//	bits 0–11   element count; all ones: a wide head, in which count and size follow in 32 bits each
//	bit  12     special: some element may have a deadline, or an outer key or value
//	bit  13     dense
//	bits 14–31  size of the elements in bytes
const (
	headBytes = 4
	wideBytes = 12

	countBits  = 12
	wideCount  = 1<<countBits - 1
	specialBit = 1 << countBits
	denseBit   = specialBit << 1
	usedShift  = countBits + 2
	usedMax    = 1<<(32-usedShift) - 1
)

// A key's length byte has deadlineBit set if a deadline follows the element. A length of outerKey or outerValue means
// that the key or value lies in a separate allocation, and that the block holds a reference of outerBytes instead.
const (
	deadlineBit   = 0x80
	outerKey      = 0x7f
	outerValue    = 0xff
	outerBytes    = 9 // a 5-byte mem.Ref and a 4-byte length
	deadlineBytes = 6

	// KeyInlineMax and ValueInlineMax are the longest key and value that are stored in the block itself.
	KeyInlineMax   = outerKey - 1
	ValueInlineMax = outerValue - 1
)

// Block is a view of a block. It, and every slice taken from it, is valid until the block next changes.
type Block struct {
	a     *mem.Arena
	b     []byte
	shape Shape

	count int
	// used is the total bytes of the keys, values and deadlines.
	used int
	// head is the size of the block's header in bytes.
	head    int
	special bool
	dense   bool
}

// At returns the block in b, which may be longer. A block of no bytes is empty.
func At(a *mem.Arena, b []byte, shape Shape) (k Block) {
	k.Open(a, b, shape)
	return k
}

// Open is like At, but initializes k in place. It is for hot paths, because copying a Block that was just written
// stalls the processor (see store.Value).
func (k *Block) Open(a *mem.Arena, b []byte, shape Shape) {
	k.a = a
	k.b = b
	k.shape = shape
	if len(b) == 0 {
		k.count = 0
		k.used = 0
		k.head = 0
		k.special = false
		k.dense = false
		return
	}
	h := binary.LittleEndian.Uint32(b)
	k.head, k.dense = headBytes, h&denseBit != 0
	k.count = int(h & wideCount)
	k.used = int(h >> usedShift)
	k.special = h&specialBit != 0
	if k.count == wideCount {
		k.count, k.used = int(binary.LittleEndian.Uint32(b[4:])), int(binary.LittleEndian.Uint32(b[8:]))
		k.head = wideBytes
	}
}

// TagOf returns the byte of a key's hash that a block keeps.
func TagOf(hash uint64) byte { return byte(hash >> 56) }

// Len returns how many elements there are.
func (k *Block) Len() int { return k.count }

// Size returns the bytes of the block.
func (k *Block) Size() int { return k.head + k.count*k.places() + k.used }

// Bytes returns the block.
func (k *Block) Bytes() []byte { return k.b[:k.Size()] }

// Special reports whether some element may have a deadline, or a separately allocated key or value. False means that
// none does.
func (k *Block) Special() bool { return k.special }

// places returns the number of per-element arrays after the head: tags, key lengths and, for Pairs, value lengths. Each
// takes one byte per element.
func (s Shape) places() int {
	if s == Pairs {
		return 3
	}
	return 2
}

func (k *Block) places() int { return k.shape.places() }

func (k *Block) tags() []byte { return k.b[k.head : k.head+k.count] }

func (k *Block) keyLens() []byte { return k.b[k.head+k.count : k.head+2*k.count] }

func (k *Block) valueLens() []byte { return k.b[k.head+2*k.count : k.head+3*k.count] }

// body returns the offset at which the first element's bytes begin.
func (k *Block) body() int { return k.head + k.count*k.places() }

const (
	lows  = 0x0101010101010101
	highs = 0x8080808080808080
)

// sum8 adds up the eight bytes of x.
func sum8(x uint64) int {
	x = x&0x00ff00ff00ff00ff + x>>8&0x00ff00ff00ff00ff
	return int(x * 0x0001000100010001 >> 48)
}

// equal8 returns a word in which the top bit of each byte is set if that byte of x equals c.
func equal8(x uint64, c byte) uint64 {
	x ^= uint64(c) * lows
	return ^(x&^highs + ^uint64(highs) | x) & highs
}

// load8 returns the first eight bytes of p as a little-endian word, padded with zeros. It reads beyond len(p) if the
// capacity allows.
func load8(p []byte) uint64 {
	if cap(p) >= 8 {
		return binary.LittleEndian.Uint64(p[:8]) & (^uint64(0) >> (64 - 8*min(len(p), 8)))
	}
	var x uint64
	for _, v := range slices.Backward(p) {
		x = x<<8 | uint64(v)
	}
	return x
}

// keyBytes returns how many bytes of the block the keys with the length bytes lens take, including their deadlines.
func keyBytes(lens []byte, special bool) (n int) {
	for ; len(lens) > 0; lens = lens[min(8, len(lens)):] {
		x := load8(lens)
		if special {
			n += bits.OnesCount64(x&highs) * deadlineBytes
			x &^= highs
			n -= bits.OnesCount64(equal8(x, outerKey)) * (outerKey - outerBytes)
		}
		n += sum8(x)
	}
	return n
}

// valueBytes returns how many bytes of the block the values with the length bytes lens take.
func valueBytes(lens []byte, special bool) (n int) {
	for ; len(lens) > 0; lens = lens[min(8, len(lens)):] {
		x := load8(lens)
		n += sum8(x)
		if special {
			n -= bits.OnesCount64(equal8(x, outerValue)) * (outerValue - outerBytes)
		}
	}
	return n
}

// offset returns where element i begins. offset(Len()) is the end of the last element.
func (k *Block) offset(i int) int { return k.body() + k.span(0, i) }

// span returns the total bytes of the elements from..to-1.
func (k *Block) span(from, to int) int {
	if k.dense && k.shape == Keys {
		return denseBytes(k.keyLens()[from:to])
	}
	if k.dense {
		return denseBytes(k.keyLens()[from:to]) + denseBytes(k.valueLens()[from:to])
	}
	n := keyBytes(k.keyLens()[from:to], k.special)
	if k.shape == Pairs {
		n += valueBytes(k.valueLens()[from:to], k.special)
	}
	return n
}

// Find returns the index of the element with the given key, or -1. tag is TagOf the key's hash.
func (k *Block) Find(tag byte, key []byte) int {
	if k.dense {
		return k.findDense(tag, key)
	}
	tags, lens := k.tags(), k.keyLens()
	want := byte(min(len(key), outerKey))
	// at and last are the offset and index of the previous candidate, so that a long block sums its lengths only once.
	at, last := 0, 0
	for from := 0; from < len(tags); from += 8 {
		for m := equal8(load8(tags[from:]), tag); m != 0; m &= m - 1 {
			i := from + bits.TrailingZeros64(m)/8
			if i >= len(tags) || lens[i]&^deadlineBit != want {
				continue
			}
			if at, last = at+k.span(last, i), i; bytes.Equal(k.part(k.body()+at, int(want), outerKey), key) {
				return i
			}
		}
	}
	return -1
}

// part returns the key or value at offset at whose length byte is code. If code equals outer, it follows the reference
// stored there.
func (k *Block) part(at, code, outer int) []byte {
	if code != outer {
		return k.b[at : at+code : at+code]
	}
	r, n := outerRef(k.b[at:])
	return k.a.Bytes(r, n)
}

// partLen returns how many bytes of the block a key or value takes.
func partLen(code, outer int) int {
	if code == outer {
		return outerBytes
	}
	return code
}

func outerRef(p []byte) (mem.Ref, int) {
	r := mem.Ref(binary.LittleEndian.Uint32(p)) | mem.Ref(p[4])<<32
	return r, int(binary.LittleEndian.Uint32(p[5:]))
}

// Tag returns the tag of element i: one byte of its key's hash.
func (k *Block) Tag(i int) byte { return k.b[k.head+i] }

func (k *Block) keyCode(i int) int { return int(k.b[k.head+k.count+i] &^ deadlineBit) }

func (k *Block) valueCode(i int) int {
	if k.shape == Keys {
		return 0
	}
	return int(k.b[k.head+2*k.count+i])
}

func (k *Block) hasDeadline(i int) bool { return k.b[k.head+k.count+i]&deadlineBit != 0 }

// Key returns the key of element i.
func (k *Block) Key(i int) []byte { return k.part(k.offset(i), k.keyCode(i), outerKey) }

// Value returns the value of element i, which may be written to.
func (k *Block) Value(i int) []byte {
	return k.part(k.offset(i)+partLen(k.keyCode(i), outerKey), k.valueCode(i), outerValue)
}

// Deadline returns the deadline of element i in milliseconds.
func (k *Block) Deadline(i int) int64 {
	if k.dense || !k.hasDeadline(i) {
		return NoDeadline
	}
	return deadlineAt(k.b[k.offset(i+1)-deadlineBytes:])
}

func deadlineAt(p []byte) int64 {
	return int64(binary.LittleEndian.Uint32(p)) | int64(binary.LittleEndian.Uint16(p[4:]))<<32
}

// Volatile reports whether any element has a deadline.
func (k *Block) Volatile() bool {
	if !k.special {
		return false
	}
	for lens := k.keyLens(); len(lens) > 0; lens = lens[min(8, len(lens)):] {
		if load8(lens)&highs != 0 {
			return true
		}
	}
	return false
}

// Earliest returns the earliest deadline of all elements.
func (k *Block) Earliest() int64 {
	earliest := int64(NoDeadline)
	if !k.special {
		return earliest
	}
	at := k.body()
	for i := range k.count {
		at += k.elementBytes(i)
		if k.hasDeadline(i) {
			if d := deadlineAt(k.b[at-deadlineBytes:]); earliest == NoDeadline || d < earliest {
				earliest = d
			}
		}
	}
	return earliest
}

// Element is one element of a block.
type Element struct {
	Index      int
	Tag        byte
	Key, Value []byte
	Deadline   int64
}

// Element returns the key, value and deadline of element i.
func (k *Block) Element(i int) (key, value []byte, deadline int64) {
	at, code := k.offset(i), k.keyCode(i)
	key, value = k.part(at, code, outerKey), k.part(at+partLen(code, outerKey), k.valueCode(i), outerValue)
	if !k.hasDeadline(i) {
		return key, value, NoDeadline
	}
	return key, value, deadlineAt(k.b[at+k.elementBytes(i)-deadlineBytes:])
}

// Keys yields the keys in order. It is faster than Each, whose Element is too large for registers.
func (k *Block) Keys(yield func(key []byte) bool) {
	at := k.body()
	for i := range k.count {
		if !yield(k.part(at, k.keyCode(i), outerKey)) {
			return
		}
		at += k.elementBytes(i)
	}
}

// Pairs is Keys with the values.
func (k *Block) Pairs(yield func(key, value []byte) bool) {
	at := k.body()
	for i := range k.count {
		code := k.keyCode(i)
		if !yield(k.part(at, code, outerKey), k.part(at+partLen(code, outerKey), k.valueCode(i), outerValue)) {
			return
		}
		at += k.elementBytes(i)
	}
}

// Each yields all elements in order. The slices from a dense block are valid only until yield returns.
func (k *Block) Each(yield func(Element) bool) { k.Range(0, k.count, yield) }

// Range yields the elements from..to-1.
func (k *Block) Range(from, to int, yield func(Element) bool) {
	if k.dense {
		k.rangeDense(from, to, yield)
		return
	}
	at := k.offset(from)
	for i := from; i < to; i++ {
		e := Element{Index: i, Tag: k.Tag(i), Deadline: NoDeadline}
		code := k.keyCode(i)
		e.Key = k.part(at, code, outerKey)
		at += partLen(code, outerKey)
		if k.shape == Pairs {
			code = k.valueCode(i)
			e.Value = k.part(at, code, outerValue)
			at += partLen(code, outerValue)
		}
		if k.hasDeadline(i) {
			e.Deadline = deadlineAt(k.b[at:])
			at += deadlineBytes
		}
		if !yield(e) {
			return
		}
	}
}

// FreeOuter frees the separately allocated keys and values, and returns the bytes freed. The block must not be used
// afterwards.
func (k *Block) FreeOuter() int { return k.eachOuter(k.freeAt) }

// OuterBytes returns the memory that the separately allocated keys and values take.
func (k *Block) OuterBytes() int {
	return k.eachOuter(func(at int) int {
		_, n := outerRef(k.b[at:])
		return mem.Cap(n)
	})
}

// eachOuter calls f with the offset of each reference to a separately allocated key or value, and returns the sum of
// the results.
func (k *Block) eachOuter(f func(at int) int) (n int) {
	if !k.special {
		return 0
	}
	at := k.body()
	for i := range k.count {
		code, value := k.keyCode(i), k.valueCode(i)
		if code == outerKey {
			n += f(at)
		}
		at += partLen(code, outerKey)
		if k.shape == Pairs {
			if value == outerValue {
				n += f(at)
			}
			at += partLen(value, outerValue)
		}
		if k.hasDeadline(i) {
			at += deadlineBytes
		}
	}
	return n
}

func (k *Block) freeAt(at int) int {
	r, n := outerRef(k.b[at:])
	k.a.Free(r, n)
	return mem.Cap(n)
}

// MoveOuter defragments the separately allocated keys and values with mem.Arena.Move.
func (k *Block) MoveOuter() {
	k.eachOuter(func(at int) int {
		if to, moved := k.a.Move(outerRef(k.b[at:])); moved {
			putRef(k.b[at:], to)
		}
		return 0
	})
}

// Clone makes k, a byte-for-byte copy of a block, independent of the original by duplicating its separately allocated
// keys and values.
func (k *Block) Clone() {
	k.eachOuter(func(at int) int {
		putRef(k.b[at:], k.a.Copy(outerRef(k.b[at:])))
		return 0
	})
}

func putRef(p []byte, r mem.Ref) {
	binary.LittleEndian.PutUint32(p, uint32(r))
	p[4] = byte(r >> 32)
}

// Sift filters the keys of b by membership in k: it clears keep[i] if key i is not in k or, when in is false, if it is.
// Both blocks have the shape Keys, and b is not dense.
func (k *Block) Sift(b Block, keep []bool, in bool) {
	at := b.body()
	for i, tag := range b.tags() {
		code := b.keyCode(i)
		if keep[i] {
			keep[i] = k.Find(tag, b.part(at, code, outerKey)) >= 0 == in
		}
		at += partLen(code, outerKey)
	}
}
