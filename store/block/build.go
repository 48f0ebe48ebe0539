package block

import (
	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/siphash"
)

// pairsFromRun builds a block of count Pairs in the buffer room, from listpack elements that alternate keys and values.
// run must come from a plain listpack (packed.Plain) within KeyInlineMax and ValueInlineMax.
func pairsFromRun(room []byte, hash *siphash.Key, run []byte, count int) []byte {
	k := Block{shape: Pairs, count: count, head: headBytes}
	b := append(room[:0], make([]byte, k.body())...)
	var digits [packed.IntTextMax]byte
	for i := range count {
		for place := 1; place < k.places(); place++ {
			e, size := packed.First(run)
			text := e.Bytes(&digits)
			if place == 1 {
				b[headBytes+i] = TagOf(hash.Sum64(text))
			}
			b[headBytes+place*count+i] = byte(len(text))
			b, run = append(b, text...), run[size:]
		}
	}
	invariant.Check(headOf(count, len(b)-k.body()) == headBytes, "block: a run that needs the wide head")
	writeHead(b, count, len(b)-k.body(), false)
	return b
}

// Bytes returns how many bytes the given element adds to a block of shape s.
func (s Shape) Bytes(key, value []byte, deadline int64) int {
	n := s.places() + partLen(min(len(key), outerKey), outerKey) + partLen(min(len(value), outerValue), outerValue)
	if deadline != NoDeadline {
		n += deadlineBytes
	}
	return n
}

// Draft gathers the elements of a new block, which is then written once.
type Draft struct {
	Shape    Shape
	count    int
	used     int
	special  bool
	elements [draftMax]Element
}

// draftMax is the capacity of a Draft, in elements: more than a bucket usually has.
const draftMax = 32

// Reset empties the draft.
func (d *Draft) Reset() {
	d.count = 0
	d.used = 0
	d.special = false
}

// Len returns how many elements there are.
func (d *Draft) Len() int { return d.count }

// Add adds an element. It returns false, and adds nothing, if the draft is full or already has the key, or if the key
// or value is too long to be stored inline.
func (d *Draft) Add(tag byte, key, value []byte, deadline int64) bool {
	if d.count == draftMax || len(key) > KeyInlineMax || len(value) > ValueInlineMax {
		return false
	}
	for i := range d.count {
		if e := &d.elements[i]; e.Tag == tag && string(e.Key) == string(key) {
			return false
		}
	}
	e := &d.elements[d.count]
	e.Tag = tag
	e.Key = key
	e.Value = value
	e.Deadline = deadline
	d.count, d.used = d.count+1, d.used+len(key)+len(value)
	if deadline != NoDeadline {
		d.used, d.special = d.used+deadlineBytes, true
	}
	return true
}

// Size returns the size in bytes of the block that Write produces.
func (d *Draft) Size() int { return headBytes + d.count*d.Shape.places() + d.used }

// Write writes the block to dst, which has room for its Size.
func (d *Draft) Write(dst []byte) {
	writeHead(dst, d.count, d.used, d.special)
	places, at := dst[headBytes:], headBytes+d.count*d.Shape.places()
	for i := range d.count {
		e := &d.elements[i]
		places[i], places[d.count+i] = e.Tag, byte(len(e.Key))
		at += copy(dst[at:], e.Key)
		if d.Shape == Pairs {
			places[2*d.count+i] = byte(len(e.Value))
			at += copy(dst[at:], e.Value)
		}
		if e.Deadline != NoDeadline {
			places[d.count+i] |= deadlineBit
			putDeadline(dst[at:], e.Deadline)
			at += deadlineBytes
		}
	}
}
