package block

import (
	"math/bits"
	"slices"

	"valkey/internal/integer"
	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/siphash"
)

// A dense block stores integers in binary. It flags them with the bits that otherwise flag deadlines and separately
// allocated keys and values, so it can have neither, and [Block.Special] is false. A key that spells an integer is
// always stored as one, with the tag from splitKey instead of the caller's.
//
// Only small hashes and sets are dense. Key, Value, Element, Keys, Pairs, changes of deadlines, splits and joins do not
// support dense blocks.

// FitsDense reports whether a dense block can hold an element.
func FitsDense(key, value []byte, deadline int64) bool {
	return len(key) <= KeyInlineMax && len(value) <= KeyInlineMax && deadline == NoDeadline
}

// Dense reports whether the block stores integers in binary.
func (k *Block) Dense() bool { return k.dense }

// BeginDense makes the block dense as of its next Append. The block must be empty, or hold only Keys that are not
// integers, which have the same layout in both forms.
func (k *Block) BeginDense() {
	invariant.Check(k.count == 0 || k.shape == Keys && !k.special, "block: this block cannot become dense")
	k.dense = true
}

// densePair returns the stored bytes of element i, which begins at offset at.
func (k *Block) densePair(i, at int) (key, value []byte) {
	middle := at + denseLen(k.b[k.head+k.count+i])
	return k.b[at:middle], k.b[middle : middle+denseLen(byte(k.valueCode(i)))]
}

func (k *Block) findDense(tag byte, key []byte) int {
	if len(key) > KeyInlineMax {
		return -1
	}
	want := byte(len(key))
	var number part
	if n, ok := integer.Parse(key); ok {
		var rest uint64
		tag, rest = splitKey(n)
		want = number.setNumber(rest)
		key = number.bytes()
	}
	tags, codes := k.tags(), k.keyLens()
	at, last := k.body(), 0
	for from := 0; from < len(tags); from += 8 {
		for m := equal8(load8(tags[from:]), tag); m != 0; m &= m - 1 {
			i := from + bits.TrailingZeros64(m)/8
			if i >= len(tags) || codes[i] != want {
				continue
			}
			at, last = at+k.span(last, i), i
			if string(k.b[at:at+len(key)]) == string(key) {
				return i
			}
		}
	}
	return -1
}

// ValueIn is Value for a block that may be dense. The text of a number is written to room.
func (k *Block) ValueIn(i int, room *Digits) []byte {
	if !k.dense {
		return k.Value(i)
	}
	_, value := k.densePair(i, k.offset(i))
	return slices.Clip(valueText(k.valueLens()[i], value, room))
}

// ElementIn is Element for a block that may be dense. The texts of numbers are written to room.
func (k *Block) ElementIn(i int, room *[2]Digits) (key, value []byte, deadline int64) {
	if !k.dense {
		return k.Element(i)
	}
	key, value = k.Next(&Cursor{i, k.span(0, i)}, room)
	return key, value, NoDeadline
}

// Next returns the pair of a dense block at a cursor, and advances the cursor. The texts of numbers are written to
// room, which can lie on the caller's stack.
func (k *Block) Next(c *Cursor, room *[2]Digits) (key, value []byte) {
	place := k.head + c.index
	keyCode, valueCode := k.b[place+k.count], k.b[place+2*k.count]
	at := k.head + 3*k.count + c.passed
	middle := at + denseLen(keyCode)
	end := middle + denseLen(valueCode)
	key, value = k.b[at:middle], k.b[middle:end]
	c.index++
	c.passed += end - at
	if keyCode|valueCode >= numberBit {
		key = keyText(k.b[place], keyCode, key, &room[0])
		value = valueText(valueCode, value, &room[1])
	}
	return slices.Clip(key), slices.Clip(value)
}

// rangeDense is Range for a dense block. It allocates one buffer if it meets a number, because yielded slices escape to
// the heap.
func (k *Block) rangeDense(from, to int, yield func(Element) bool) {
	if k.shape == Keys {
		k.rangeMembers(from, to, yield)
		return
	}
	var room *[2]Digits
	c := Cursor{from, k.span(0, from)}
	for i := from; i < to; i++ {
		if room == nil && k.keyLens()[i]|k.valueLens()[i] >= numberBit {
			room = new([2]Digits)
		}
		key, value := k.Next(&c, room)
		if !yield(Element{Index: i, Tag: k.Tag(i), Key: key, Value: value, Deadline: NoDeadline}) {
			return
		}
	}
}

// setText sets p to text, stored inline, and returns its length byte.
func (p *part) setText(text []byte) byte {
	p.text, p.n = text, len(text)
	return byte(len(text))
}

// setValue sets p to value in its dense encoding, and returns its length byte.
func (p *part) setValue(value []byte) byte {
	if n, ok := integer.Parse(value); ok {
		return p.setNumber(zigzag(n))
	}
	return p.setText(value)
}

// putDense sets the key and value that e appends to a dense block.
func (e *Edit) putDense(key, value []byte) {
	if n, ok := integer.Parse(key); ok {
		tag, rest := splitKey(n)
		e.tag, e.key = tag, e.parts[0].setNumber(rest)
	} else {
		e.key = e.parts[0].setText(key)
	}
	e.value = e.parts[1].setValue(value)
}

func (k *Block) setDense(e *Edit, i int, value []byte) {
	at := k.offset(i) + denseLen(k.keyLens()[i])
	e.reset(k, i, at, at+denseLen(k.valueLens()[i]))
	e.key, e.value = k.keyLens()[i], e.parts[1].setValue(value)
}

func (k *Block) overwriteDense(i int, value []byte) bool {
	var p part
	code := p.setValue(value)
	if p.n != denseLen(k.valueLens()[i]) {
		return false
	}
	copy(k.b[k.offset(i)+denseLen(k.keyLens()[i]):], p.bytes())
	k.valueLens()[i] = code
	return true
}

// Spelled converts a dense block to a non-dense one, with its numbers as text. The result is built in room.
func (k *Block) Spelled(room []byte, hash *siphash.Key) []byte {
	front := wideBytes + k.count*k.places() // Assume a wide head; its real size is known only at the end.
	b := append(room[:0], make([]byte, front)...)
	var digits Digits
	at := k.body()
	for i, tag := range k.tags() {
		key, value := k.densePair(i, at)
		at += len(key) + len(value)
		if code := k.keyLens()[i]; code >= numberBit {
			key = keyText(tag, code, key, &digits)
			tag = TagOf(hash.Sum64(key))
		}
		b = append(b, key...)
		b[wideBytes+i] = tag
		b[wideBytes+k.count+i] = byte(len(key))
		if k.shape == Pairs {
			value = valueText(k.valueLens()[i], value, &digits)
			b = append(b, value...)
			b[wideBytes+2*k.count+i] = byte(len(value))
		}
	}
	used := len(b) - front
	b = b[wideBytes-headOf(k.count, used):]
	writeHead(b, k.count, used, false)
	return b
}

// AppendRun appends the keys and values of a block of Pairs to run, as listpack elements.
func (k *Block) AppendRun(run []byte) []byte {
	if !k.dense {
		for key, value := range k.Pairs {
			run = packed.Append(packed.Append(run, key), value)
		}
		return run
	}
	at := k.body()
	for i, tag := range k.tags() {
		key, value := k.densePair(i, at)
		at += len(key) + len(value)
		if code := k.keyLens()[i]; code >= numberBit {
			run = packed.AppendInt(run, joinKey(tag, numberOf(code, key)))
		} else {
			run = packed.AppendText(run, key)
		}
		if code := k.valueLens()[i]; code >= numberBit {
			run = packed.AppendInt(run, unzigzag(numberOf(code, value)))
		} else {
			run = packed.Append(run, value)
		}
	}
	return run
}

// DenseFromRun builds a block of count Pairs in the buffer room, from the elements of a plain listpack (packed.Plain).
// The block is dense, unless a value is too long for that; see pairsFromRun.
func DenseFromRun(room []byte, hash *siphash.Key, run []byte, count int) []byte {
	front := headBytes + count*Pairs.places()
	b := append(room[:0], make([]byte, front)...)
	var p part
	left := run
	for i := range count {
		key, size := packed.First(left)
		value, more := packed.First(left[size:])
		left = left[size+more:]
		if !FitsDense(key.Text, value.Text, NoDeadline) {
			return pairsFromRun(b, hash, run, count)
		}
		if key.IsNum {
			tag, rest := splitKey(key.Num)
			b[headBytes+i], b[headBytes+count+i] = tag, p.setNumber(rest)
		} else {
			b[headBytes+i], b[headBytes+count+i] = TagOf(hash.Sum64(key.Text)), p.setText(key.Text)
		}
		b = append(b, p.bytes()...)
		if value.IsNum {
			b[headBytes+2*count+i] = p.setNumber(zigzag(value.Num))
		} else {
			b[headBytes+2*count+i] = p.setText(value.Text)
		}
		b = append(b, p.bytes()...)
	}
	invariant.Check(headOf(count, len(b)-front) == headBytes, "block: a run that needs the wide head")
	writeHead(b, count, len(b)-front, false)
	markDense(b)
	return b
}

// markDense sets denseBit in a head that has just been written.
func markDense(head []byte) { head[1] |= denseBit >> 8 }
