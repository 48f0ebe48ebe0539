package block

import "math/bits"

// Cursor is a position between two elements of a block, in either the plain or the dense (binary integer) encoding. The
// zero value is before the first element.
type Cursor struct {
	index int
	// passed is the total bytes of the elements before the cursor.
	passed int
}

// Seek moves a cursor forward, to before element i.
func (k *Block) Seek(c *Cursor, i int) {
	if i > c.index {
		c.passed += k.span(c.index, i)
		c.index = i
	}
}

// NextKey returns the key of the element after c, and advances c past that element. A number is formatted into room.
func (k *Block) NextKey(c *Cursor, room *Digits) []byte {
	i, at := c.index, k.body()+c.passed
	c.index++
	if !k.dense {
		c.passed += k.elementBytes(i)
		return k.part(at, k.keyCode(i), outerKey)
	}
	code := k.b[k.head+k.count+i]
	end := at + denseLen(code)
	c.passed += end - at + denseLen(byte(k.valueCode(i)))
	return keyText(k.Tag(i), code, k.b[at:end:end], room)
}

// ValueBefore returns the value of the element before a cursor. The text of a number is written to room.
func (k *Block) ValueBefore(c Cursor, room *Digits) []byte {
	code, end := k.valueCode(c.index-1), k.body()+c.passed
	if k.dense {
		return valueText(byte(code), k.b[end-denseLen(byte(code)):end:end], room)
	}
	if k.hasDeadline(c.index - 1) {
		end -= deadlineBytes
	}
	return k.part(end-partLen(code, outerValue), code, outerValue)
}

// DeadlineBefore returns the deadline of the element before a cursor.
func (k *Block) DeadlineBefore(c Cursor) int64 {
	if !k.special || !k.hasDeadline(c.index-1) {
		return NoDeadline
	}
	return deadlineAt(k.b[k.body()+c.passed-deadlineBytes:])
}

const (
	// marksMax is how many element offsets an Index records.
	marksMax = 128
	// seeksPerIndex is how many seeks from the first element cost as much as building an Index.
	seeksPerIndex = 8
)

// Index speeds up many random seeks, each of which would otherwise sum the lengths from the first element on. It
// records the offsets of evenly spaced elements, called marks.
type Index struct {
	// shift sets the spacing: marks are 1<<shift elements apart.
	shift  int
	passed [marksMax]uint32
}

// Index prepares x to speed up the given number of seeks in the block. For fewer than seeksPerIndex it records no
// offsets, since that would not pay off.
func (k *Block) Index(x *Index, seeks int64) {
	x.shift = bits.Len(uint(k.count))
	if seeks < seeksPerIndex {
		return
	}
	x.shift = bits.Len(uint(max(k.count-1, 0) / marksMax))
	for mark := 1; mark<<x.shift < k.count; mark++ {
		x.passed[mark] = x.passed[mark-1] + uint32(k.span((mark-1)<<x.shift, mark<<x.shift))
	}
}

// CursorAt returns the cursor before element i, seeking from the nearest earlier mark of x.
func (k *Block) CursorAt(x *Index, i int) Cursor {
	mark := i >> x.shift
	c := Cursor{mark << x.shift, int(x.passed[mark])}
	k.Seek(&c, i)
	return c
}
