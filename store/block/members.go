package block

import (
	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/siphash"
)

// This file reads and builds the block of a small set. Such a block has keys without values, and may store integers in
// binary ("dense").

// Member returns key i, as a number if it is stored as one.
func (k *Block) Member(i int) packed.Element {
	if !k.dense {
		return packed.Element{Text: k.Key(i)}
	}
	return k.denseMember(i, k.offset(i))
}

// denseMember returns key i of a dense block; at is its offset.
func (k *Block) denseMember(i, at int) packed.Element {
	code := k.keyLens()[i]
	end := at + denseLen(code)
	if code < numberBit {
		return packed.Element{Text: k.b[at:end:end]}
	}
	return packed.Element{Num: joinKey(k.Tag(i), numberOf(code, k.b[at:end])), IsNum: true}
}

// NextMember is like NextKey, but returns a stored number as a number instead of text.
func (k *Block) NextMember(c *Cursor) packed.Element {
	if !k.dense {
		return packed.Element{Text: k.NextKey(c, nil)}
	}
	i, at := c.index, k.body()+c.passed
	c.index++
	c.passed += denseLen(k.keyLens()[i])
	return k.denseMember(i, at)
}

// DeleteMembers removes the keys at the ascending indexes in places, in one pass, and returns the block's new size. At
// least one key must remain. k is invalid afterwards.
func (k *Block) DeleteMembers(places []int) (size int) {
	body := k.b[k.body():k.Size()]
	used, from := 0, 0
	var c Cursor
	for _, i := range places {
		k.Seek(&c, i)
		used += copy(body[used:], body[from:c.passed])
		if !k.dense && k.keyCode(i) == outerKey {
			k.freeAt(k.body() + c.passed)
		}
		k.Seek(&c, i+1)
		from = c.passed
	}
	used += copy(body[used:], body[from:])
	count := k.count - len(places)
	size = headOf(count, used)
	for _, row := range [...][]byte{k.tags(), k.keyLens()} {
		from = 0
		for _, i := range places {
			size += copy(k.b[size:], row[from:i])
			from = i + 1
		}
		size += copy(k.b[size:], row[from:])
	}
	size += copy(k.b[size:], body[:used])
	writeHead(k.b, count, used, k.special)
	if k.dense {
		markDense(k.b)
	}
	return size
}

// DenseMembers yields the keys of a dense block in their order.
func (k *Block) DenseMembers(yield func(packed.Element) bool) {
	at := k.body()
	for i, code := range k.keyLens() {
		if !yield(k.denseMember(i, at)) {
			return
		}
		at += denseLen(code)
	}
}

func (k *Block) rangeMembers(from, to int, yield func(Element) bool) {
	var room Digits
	for i := from; i < to; i++ {
		if !yield(Element{Index: i, Tag: k.Tag(i), Key: k.Member(i).Bytes(&room), Deadline: NoDeadline}) {
			return
		}
	}
}

// MembersFromRun builds a block of count Keys in the buffer room, from the listpack elements in run. The block is dense
// (stores integers in binary) if any key is an integer. run must come from a plain listpack (packed.Plain), with no key
// longer than KeyInlineMax.
func MembersFromRun(room []byte, hash *siphash.Key, run []byte, count int) []byte {
	front := headBytes + count*Keys.places()
	b := append(room[:0], make([]byte, front)...)
	var p part
	dense := false
	for i := range count {
		key, size := packed.First(run)
		run = run[size:]
		if key.IsNum {
			tag, rest := splitKey(key.Num)
			b[headBytes+i], b[headBytes+count+i] = tag, p.setNumber(rest)
			dense = true
		} else {
			b[headBytes+i], b[headBytes+count+i] = TagOf(hash.Sum64(key.Text)), p.setText(key.Text)
		}
		b = append(b, p.bytes()...)
	}
	invariant.Check(headOf(count, len(b)-front) == headBytes, "block: a run that needs the wide head")
	writeHead(b, count, len(b)-front, false)
	if dense {
		markDense(b)
	}
	return b
}
