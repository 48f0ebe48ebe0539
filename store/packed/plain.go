package packed

import (
	"encoding/binary"

	"valkey/internal/integer"
)

// PlainKeysMax is the most keys that Plain accepts, which is the largest default limit of a small encoding.
const PlainKeysMax = 512

// Plain reports whether a listpack is valid and ordinary enough to become a value in one step, and returns its number
// of keys. Each key is the first of a group of stride elements.
//
// A plain listpack has 1 to PlainKeysMax keys, all distinct, and keys that spell numbers are encoded as numbers. No key
// is longer than keyMax bytes, and no other element longer than valueMax. Keys are compared by hash, so a plain
// listpack is occasionally rejected, more often the more keys it has; the caller needs a slow path for those too.
func Plain(listpack []byte, stride, keyMax, valueMax int) (keys int, ok bool) {
	count, why := CheckListpack(listpack)
	keys = count / stride
	if why != "" || keys == 0 || keys > PlainKeysMax || count%stride != 0 {
		return keys, false
	}
	var seen fingerprints
	for run := Run(listpack); len(run) > 0; {
		text, isText := FirstText(run)
		num := int64(0)
		if !isText {
			num, _ = FirstInt(run)
		} else if _, disguised := integer.Parse(text); disguised || len(text) > keyMax {
			return keys, false
		}
		if !seen.add(hashOf(num, text)) {
			return keys, false
		}
		run = run[Size(run):]
		for range stride - 1 {
			size := Size(run)
			if size > valueMax {
				if value, _ := FirstText(run); len(value) > valueMax {
					return keys, false
				}
			}
			run = run[size:]
		}
	}
	return keys, true
}

// fingerprints is a set of up to PlainKeysMax hashes, which it distinguishes by at most 25 bits of each.
type fingerprints [2 * PlainKeysMax]uint16

// add inserts a hash and reports whether it was new.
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

// hashOf hashes a number or a text. It needs no secret seed: colliding keys cost little where there are so few.
func hashOf(num int64, text []byte) uint64 {
	const odd = 0x9e3779b97f4a7c15
	h := uint64(num) + uint64(len(text))
	if last := len(text) - 8; last >= 0 {
		for at := 0; at < last; at += 8 {
			h = (h ^ binary.LittleEndian.Uint64(text[at:])) * odd
			h ^= h >> 29
		}
		h ^= binary.LittleEndian.Uint64(text[last:])
	} else {
		for _, c := range text {
			h = h<<8 + uint64(c)
		}
	}
	h *= odd
	return (h ^ h>>29) * odd
}
