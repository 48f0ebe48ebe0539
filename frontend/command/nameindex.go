package command

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// A nameIndex is a hash table from command name to ID that ignores ASCII case. Every call of a client goes through it,
// so names are compared as three 64-bit words instead of byte by byte, and the slots are small enough to fit in a few
// cache lines.
type nameIndex struct {
	// slots holds indexes into keys plus one, or 0 for an empty slot. Its length is a power of two.
	slots []uint16
	// shift turns a hash into a slot index by keeping its top bits.
	shift uint
	keys  []nameKey
	// names parallels keys. It is compared only for names longer than wordsLen.
	names []string
}

// A nameKey is a lower-case name packed into three 64-bit words, which overlap if the length is not a multiple of
// eight. Together with len, they identify any name of up to wordsLen bytes.
type nameKey struct {
	a, b, c uint64
	len     int32
	id      int32
}

// wordsLen is the length in bytes of the longest name that fits in a nameKey's three 64-bit words. Few names are
// longer.
const wordsLen = 24

// indexLoad is the minimum number of slots per name. Avoiding collisions is worth a few kilobytes.
const indexLoad = 4

// nameWords packs name, in lower case, into the three words of a nameKey.
func nameWords(name []byte) (a, b, c uint64) {
	switch n := len(name); {
	case n >= 8:
		a, b = binary.LittleEndian.Uint64(name), binary.LittleEndian.Uint64(name[n-8:])
		if n > 16 {
			c = lower8(binary.LittleEndian.Uint64(name[8:]))
		}
		return lower8(a), lower8(b), c
	case n >= 4:
		a = uint64(binary.LittleEndian.Uint32(name)) | uint64(binary.LittleEndian.Uint32(name[n-4:]))<<32
	case n > 0:
		a = uint64(name[0]) | uint64(name[n/2])<<8 | uint64(name[n-1])<<16
	}
	return lower8(a), 0, 0
}

// lower8 lowers the ASCII capitals among eight bytes at once. Adding to the low seven bits of each byte carries into
// its top bit exactly when the byte is at least 'A' (or above 'Z'); bytes that are not ASCII stay as they are.
func lower8(w uint64) uint64 {
	const each = 0x0101010101010101
	low := w & (0x7f * each)
	fromA, aboveZ := low+(0x80-'A')*each, low+(0x7f-'Z')*each
	capital := (fromA ^ aboveZ) & ^w & (0x80 * each)
	return w | capital>>2
}

func hashWords(a, b, c uint64, n int) uint64 {
	return ((a ^ bits.RotateLeft64(b, 29) ^ bits.RotateLeft64(c, 47)) + uint64(n)) * 0x9e3779b97f4a7c15
}

// find returns the ID stored for name, or -1.
func (x *nameIndex) find(name []byte) int32 {
	if len(x.slots) == 0 {
		return -1
	}
	a, b, c := nameWords(name)
	mask := uint64(len(x.slots) - 1)
	for s := hashWords(a, b, c, len(name)) >> (x.shift & 63); ; s++ {
		at := x.slots[s&mask]
		if at == 0 {
			return -1
		}
		k := &x.keys[at-1]
		if k.a == a && k.b == b && k.c == c && int(k.len) == len(name) &&
			(len(name) <= wordsLen || equalFold(name, x.names[at-1])) {
			return k.id
		}
	}
}

func (x *nameIndex) has(name string) bool { return x.find([]byte(name)) >= 0 }

// add stores id for name, which must not be in the index yet.
func (x *nameIndex) add(name string, id int32) {
	a, b, c := nameWords([]byte(name))
	x.keys = append(x.keys, nameKey{a: a, b: b, c: c, len: int32(len(name)), id: id})
	x.names = append(x.names, name)
	x.rebuild()
}

func (x *nameIndex) remove(name string) {
	i := slices.IndexFunc(x.names, func(n string) bool { return equalFold([]byte(name), n) })
	x.keys = slices.Delete(x.keys, i, i+1)
	x.names = slices.Delete(x.names, i, i+1)
	x.rebuild()
}

// clone returns a copy that can be modified without affecting x.
func (x *nameIndex) clone() nameIndex {
	return nameIndex{slots: x.slots, shift: x.shift, keys: slices.Clone(x.keys), names: slices.Clone(x.names)}
}

// rebuild rehashes all keys into a newly allocated slots, so that clones can keep sharing the old one.
func (x *nameIndex) rebuild() {
	width := bits.Len(uint(len(x.keys)*indexLoad)) + 1
	x.slots, x.shift = make([]uint16, 1<<width), uint(64-width)
	mask := uint64(len(x.slots) - 1)
	for i := range x.keys {
		k := &x.keys[i]
		s := hashWords(k.a, k.b, k.c, int(k.len)) >> x.shift
		for x.slots[s&mask] != 0 {
			s++
		}
		x.slots[s&mask] = uint16(i + 1)
	}
}

// equalFold compares without regard to ASCII case.
func equalFold(a []byte, b string) bool {
	if len(a) != len(b) {
		return false
	}
	for i, c := range a {
		if lowerByte(c) != lowerByte(b[i]) {
			return false
		}
	}
	return true
}

// foldName lowers the ASCII capitals of a name.
func foldName(name string) string {
	b := []byte(name)
	for i, c := range b {
		b[i] = lowerByte(c)
	}
	return string(b)
}

func lowerByte(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}
