package packed

import (
	"encoding/binary"

	"valkey/internal/integer"
)

// PlainKeysMax is how many keys a plain listpack has at most: the most that a small value has by default.
const PlainKeysMax = 512

// Plain reports whether a listpack is sound and ordinary, so that a value can be made of it in one step, and returns
// the number of its keys. Each key is the first of stride elements.
//
// A plain listpack has 1 to PlainKeysMax keys, all different, and numbers among them are encoded as numbers. No key is
// longer than keyMax bytes, no other element than valueMax. Keys are compared by their hashes, so one ordinary listpack
// in some thousands is taken for odd: the caller needs a way for those, too.
func Plain(listpack []byte, stride, keyMax, valueMax int) (keys int, ok bool) {
	var seen fingerprints
	ok, toKey := true, 0
	why := WalkListpack(listpack, func(e Element) {
		if toKey > 0 {
			toKey--
			ok = ok && len(e.Text) <= valueMax
			return
		}
		keys, toKey = keys+1, stride-1
		_, disguised := integer.Parse(e.Text)
		ok = ok && keys <= PlainKeysMax && len(e.Text) <= keyMax && !disguised && seen.add(e.hash())
	})
	return keys, ok && why == "" && keys > 0 && toKey == 0
}

// fingerprints is a set of up to PlainKeysMax hashes, by 26 bits of each.
type fingerprints [2 * PlainKeysMax]uint16

// add reports whether a hash is new.
func (f *fingerprints) add(hash uint64) bool {
	mark := uint16(hash>>32) | 1
	for i := hash >> 54; ; i++ {
		switch slot := &f[i%uint64(len(f))]; *slot {
		case 0:
			*slot = mark
			return true
		case mark:
			return false
		}
	}
}

// hash needs no secret seed: colliding keys cost little where there are so few.
func (e Element) hash() uint64 {
	const odd = 0x9e3779b97f4a7c15
	h, p := uint64(e.Num)+uint64(len(e.Text)), e.Text
	for ; len(p) >= 8; p = p[8:] {
		h = (h ^ binary.LittleEndian.Uint64(p)) * odd
		h ^= h >> 29
	}
	for _, c := range p {
		h = h*257 + uint64(c)
	}
	h *= odd
	return (h ^ h>>29) * odd
}
