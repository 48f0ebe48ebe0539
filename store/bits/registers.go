package bits

import "math/bits"

// A HyperLogLog has 16,384 registers of 6 bits. The raw layout uses a byte for each; the dense layout packs them,
// starting at the lowest bits.
const (
	registerBits = 14
	// Registers is the number of registers in a HyperLogLog.
	Registers = 1 << registerBits
	// DenseBytes is the size of the registers in the dense layout.
	DenseBytes = Registers * 6 / 8

	// RegisterMax is the largest value that a register can hold. Adding elements never produces more than runMax.
	RegisterMax = 63
	runMax      = 64 - registerBits + 1

	countStep  = 256
	mergeGroup = 32
	// mergeGroups is how many groups of mergeGroup registers the assembly handles. The last group is left to Go, since the
	// assembly accesses bytes past a group's end.
	mergeGroups  = Registers/mergeGroup - 1
	registerWord = 8
)

// Raw holds the registers of a HyperLogLog unpacked, one byte each.
type Raw [Registers]byte

// Merge raises each register of raw to the one in dense, where that is greater. dense must have DenseBytes bytes.
func (raw *Raw) Merge(dense []byte) {
	dense = dense[:DenseBytes]
	from := 0
	if hasAVX2 {
		mergeAVX2(&raw[0], &dense[0], mergeGroups)
		from = mergeGroups * mergeGroup
	}
	mergeGo(raw, dense, from)
}

// mergeGo is Merge in pure Go, starting at register from, a multiple of eight.
func mergeGo(raw *Raw, dense []byte, from int) {
	for i := from; i < Registers; i += registerWord {
		var x uint64
		if at := i * 6 / 8; at+8 <= len(dense) {
			x = word(dense[at:]) & (1<<48 - 1)
		} else {
			x = word(dense[at-2:]) >> 16
		}
		r := raw[i : i+registerWord]
		put(r, greater(word(r), apart(x)))
	}
}

// apart unpacks eight 6-bit registers into eight bytes.
func apart(x uint64) uint64 {
	x = x&0xffffff | x&0xffffff000000<<8
	x = x&0x00000fff00000fff | x&0x00fff00000fff000<<4
	return x&0x003f003f003f003f | x&0x0fc00fc00fc00fc0<<2
}

// together is the inverse of apart: it packs eight bytes into eight 6-bit registers.
func together(x uint64) uint64 {
	x = x&0x003f003f003f003f | x&0x3f003f003f003f00>>2
	x = x&0x00000fff00000fff | x&0x0fff00000fff0000>>4
	return x&0xffffff | x&0xffffff00000000>>8
}

// greater returns the bytewise maximum of a and b. No byte may exceed 127.
func greater(a, b uint64) uint64 {
	const high = 0x8080808080808080
	m := (a | high) - b&^uint64(high)
	m &= high // The high bit is set in each byte where a ≥ b.
	m = m - m>>7 | m
	return a&m | b&^m
}

// Pack writes the registers to dense, in the dense layout.
func (raw *Raw) Pack(dense []byte) {
	dense = dense[:DenseBytes]
	from := 0
	if hasAVX2 {
		packAVX2(&dense[0], &raw[0], mergeGroups)
		from = mergeGroups * mergeGroup
	}
	packGo(raw, dense, from)
}

// packGo is Pack in pure Go, starting at register from, a multiple of eight.
func packGo(raw *Raw, dense []byte, from int) {
	for i := from; i < Registers; i += registerWord {
		x, at := together(word(raw[i:])), i*6/8
		if at+8 <= len(dense) {
			put(dense[at:], x) // The two extra bytes are overwritten by the next iteration.
			continue
		}
		d := dense[at : at+6]
		d[0] = byte(x)
		d[1] = byte(x >> 8)
		d[2] = byte(x >> 16)
		d[3] = byte(x >> 24)
		d[4] = byte(x >> 32)
		d[5] = byte(x >> 40)
	}
}

// Histogram adds to h[v] the number of registers that have the value v.
func (raw *Raw) Histogram(h *[RegisterMax + 1]int) {
	var part [4][RegisterMax + 1]uint32 // Four partial histograms keep equal neighbours from stalling on one counter.
	zeros := 0
	for i := 0; i < Registers; i += registerWord {
		x := word(raw[i:])
		if x == 0 { // Nearly all words are zero while the cardinality is low.
			zeros += registerWord
			continue
		}
		part[0][x&63]++
		part[1][x>>8&63]++
		part[2][x>>16&63]++
		part[3][x>>24&63]++
		part[0][x>>32&63]++
		part[1][x>>40&63]++
		part[2][x>>48&63]++
		part[3][x>>56&63]++
	}
	h[0] += zeros
	for i := range h {
		h[i] += int(part[0][i] + part[1][i] + part[2][i] + part[3][i])
	}
}

// denseGet returns register i of the dense layout.
func denseGet(dense []byte, i int) byte {
	at, shift := i*6/8, uint(i*6%8)
	x := uint16(dense[at])
	if shift > 2 {
		x |= uint16(dense[at+1]) << 8
	}
	return byte(x>>shift) & RegisterMax
}

// denseSet sets register i of the dense layout to v.
func denseSet(dense []byte, i int, v byte) {
	at, shift := i*6/8, uint(i*6%8)
	dense[at] = dense[at]&^byte(RegisterMax<<shift) | v<<shift
	if shift > 2 {
		dense[at+1] = dense[at+1]&^byte(RegisterMax>>(8-shift)) | v>>(8-shift)
	}
}

const hashSeed = 0xadc83b19

// place hashes an element to its register and to the value for that register: 1 plus the number of trailing zeros in
// the rest of the hash.
func place(element []byte) (register int, run byte) {
	h := murmur64(element, hashSeed)
	return int(h & (Registers - 1)), byte(1 + bits.TrailingZeros64(h>>registerBits|1<<(64-registerBits)))
}

// murmur64 is MurmurHash64A by Austin Appleby, in the public domain, on little-endian words.
func murmur64(b []byte, seed uint64) uint64 {
	const m = 0xc6a4a7935bd1e995
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := word(b) * m
		k ^= k >> 47
		h = (h ^ k*m) * m
	}
	if len(b) > 0 {
		var k uint64
		for i, c := range b {
			k |= uint64(c) << (8 * i)
		}
		h = (h ^ k) * m
	}
	h = (h ^ h>>47) * m
	return h ^ h>>47
}
