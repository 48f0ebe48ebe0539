package json

import (
	"encoding/binary"
	"math/bits"
)

// plainLen returns how many bytes at the beginning of s need no escape. ascii is false if one of them may not be ASCII.
func plainLen(s []byte) (n int, ascii bool) {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	var seen uint64
	for ; n+8 <= len(s); n += 8 {
		w := binary.LittleEndian.Uint64(s[n:])
		seen |= w
		// One of the three subtractions sets the high bit of the first control character, quote or backslash.
		if special := ((w - ones*' ') | ((w ^ ones*'"') - ones) | ((w ^ ones*'\\') - ones)) &^ w & highs; special != 0 {
			return n + bits.TrailingZeros64(special)/8, seen&highs == 0
		}
	}
	for ; n < len(s) && s[n] >= ' ' && s[n] != '"' && s[n] != '\\'; n++ {
		seen |= uint64(s[n])
	}
	return n, seen&highs == 0
}

func needsEscapes(s []byte) bool {
	n, _ := plainLen(s)
	return n < len(s)
}

// escapes maps each byte that has a two-character escape to the character after the backslash.
var escapes = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\f': 'f', '\n': 'n', '\r': 'r', '\t': 't'}

func appendEscaped(b, s []byte) []byte {
	const hex = "0123456789ABCDEF"
	for {
		n, _ := plainLen(s)
		b = append(b, s[:n]...)
		if n == len(s) {
			return b
		}
		if c := s[n]; escapes[c] != 0 {
			b = append(b, '\\', escapes[c])
		} else {
			b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
		s = s[n+1:]
	}
}

// escapedLen returns how many bytes appendEscaped appends.
func escapedLen(s []byte) (size int) {
	for {
		n, _ := plainLen(s)
		size += n
		if n == len(s) {
			return size
		}
		if escapes[s[n]] != 0 {
			size += len(`\n`)
		} else {
			size += len(`\u0000`)
		}
		s = s[n+1:]
	}
}

// AppendQuoted appends bytes as a JSON string.
func AppendQuoted(b, s []byte) []byte { return append(appendEscaped(append(b, '"'), s), '"') }
