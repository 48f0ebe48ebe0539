// Package bits has the inner loops for bitmaps (counting, combining and finding bits) and for HyperLogLogs, whose
// sparse and dense encodings it reads and writes byte for byte as Valkey does.
//
// Counting and merging use assembly on amd64 with AVX2, and Go otherwise; a fuzz test checks that both give the same
// results. All functions work on plain byte slices. Start with bits.go, then hll.go.
package bits

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Count returns how many bits of b are set.
func Count(b []byte) int {
	n := 0
	if whole := len(b) &^ (countStep - 1); hasAVX2 && whole > 0 {
		if hasAVX512 {
			n = countAVX512(&b[0], whole)
		} else {
			n = countAVX2(&b[0], whole)
		}
		b = b[whole:]
	}
	return n + countGo(b)
}

func countGo(b []byte) (n int) {
	for len(b) >= 32 {
		n += bits.OnesCount64(binary.LittleEndian.Uint64(b)) + bits.OnesCount64(binary.LittleEndian.Uint64(b[8:])) +
			bits.OnesCount64(binary.LittleEndian.Uint64(b[16:])) + bits.OnesCount64(binary.LittleEndian.Uint64(b[24:]))
		b = b[32:]
	}
	for len(b) >= 8 {
		n += bits.OnesCount64(binary.LittleEndian.Uint64(b))
		b = b[8:]
	}
	for _, c := range b {
		n += bits.OnesCount8(c)
	}
	return n
}

// And sets dst to dst AND src. A shorter src is treated as padded with zeros.
func And(dst, src []byte) {
	n := min(len(dst), len(src))
	clear(dst[n:])
	d, s := dst[:n], src[:n]
	for len(d) >= 32 && len(s) >= 32 {
		put(d, word(d)&word(s))
		put(d[8:], word(d[8:])&word(s[8:]))
		put(d[16:], word(d[16:])&word(s[16:]))
		put(d[24:], word(d[24:])&word(s[24:]))
		d, s = d[32:], s[32:]
	}
	for i := range d {
		d[i] &= s[i]
	}
}

// Or sets dst to dst OR src; src must not be longer than dst.
func Or(dst, src []byte) {
	d, s := dst[:len(src)], src
	for len(d) >= 32 && len(s) >= 32 {
		put(d, word(d)|word(s))
		put(d[8:], word(d[8:])|word(s[8:]))
		put(d[16:], word(d[16:])|word(s[16:]))
		put(d[24:], word(d[24:])|word(s[24:]))
		d, s = d[32:], s[32:]
	}
	for i := range d {
		d[i] |= s[i]
	}
}

// Xor sets dst to dst XOR src; src must not be longer than dst.
func Xor(dst, src []byte) {
	d, s := dst[:len(src)], src
	for len(d) >= 32 && len(s) >= 32 {
		put(d, word(d)^word(s))
		put(d[8:], word(d[8:])^word(s[8:]))
		put(d[16:], word(d[16:])^word(s[16:]))
		put(d[24:], word(d[24:])^word(s[24:]))
		d, s = d[32:], s[32:]
	}
	for i := range d {
		d[i] ^= s[i]
	}
}

// Not inverts all bits of b.
func Not(b []byte) {
	for len(b) >= 32 {
		put(b, ^word(b))
		put(b[8:], ^word(b[8:]))
		put(b[16:], ^word(b[16:]))
		put(b[24:], ^word(b[24:]))
		b = b[32:]
	}
	for i := range b {
		b[i] = ^b[i]
	}
}

func word(b []byte) uint64 { return binary.LittleEndian.Uint64(b) }

func put(b []byte, x uint64) { binary.LittleEndian.PutUint64(b, x) }

const page = 4096

var (
	zeroes = make([]byte, page)
	ones   = bytes.Repeat([]byte{0xff}, page)
)

// Find returns the index of the first 1 bit (or 0 bit, if set is false), or -1 if there is none. Bit 0 is the most
// significant bit of the first byte.
func Find(b []byte, set bool) int {
	skip, without := byte(0xff), ones
	if set {
		skip, without = 0, zeroes
	}
	at := 0
	for len(b)-at >= page && bytes.Equal(b[at:at+page], without) { // bytes.Equal is vectorized.
		at += page
	}
	skips := uint64(skip) * 0x0101010101010101
	for len(b)-at >= 32 && word(b[at:]) == skips && word(b[at+8:]) == skips && word(b[at+16:]) == skips &&
		word(b[at+24:]) == skips {
		at += 32
	}
	for ; at < len(b); at++ {
		if c := b[at] ^ skip; c != 0 {
			return at*8 + bits.LeadingZeros8(c)
		}
	}
	return -1
}
