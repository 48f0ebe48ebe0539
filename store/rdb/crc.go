package rdb

import (
	"encoding/binary"
	"hash/crc64"
)

// polynomial is the CRC-64 Jones polynomial, reflected: the highest bit stands for x⁰.
const polynomial = 0x95ac9329ac4bc9b5

// jones has the slicing-by-8 tables: jones[i] is for a byte that i more bytes follow. The standard library would
// rebuild them on each call, since it caches tables only for the ISO and ECMA polynomials.
var jones = func() (tables [8]crc64.Table) {
	tables[0] = *crc64.MakeTable(polynomial)
	for i := 1; i < len(tables); i++ {
		for c, sum := range &tables[i-1] {
			tables[i][c] = tables[0][byte(sum)] ^ sum>>8
		}
	}
	return tables
}()

// Checksum updates the format's CRC-64 sum with p. Start with 0; unlike the standard library's CRC, it inverts nothing.
func Checksum(sum uint64, p []byte) uint64 {
	if !canFold || len(p) < 2*foldBytes {
		return byTables(sum, p)
	}
	rest := [foldBytes]byte(p)
	binary.LittleEndian.PutUint64(rest[:], binary.LittleEndian.Uint64(p)^sum)
	for p = p[foldBytes:]; len(p) >= foldBytes; {
		n := min(len(p), foldStepMax) &^ (foldBytes - 1)
		fold(&rest, p[:n], &foldFactors)
		p = p[n:]
	}
	return byTables(byTables(0, rest[:]), p)
}

const (
	// foldBytes is how many bytes are folded at once by carry-less multiplication; see Gopal et al., "Fast CRC Computation
	// for Generic Polynomials Using PCLMULQDQ Instruction", 2009.
	foldBytes = 64
	// foldStepMax limits the bytes for one call of fold, because assembly cannot be preempted.
	foldStepMax = 256 << 10
)

// foldFactors are the multipliers that advance the first and second word of a 16-byte lane by foldBytes. The exponents
// are one lower because a product of reflected words gains a factor x.
var foldFactors = [2]uint64{power(8*foldBytes + 64 - 1), power(8*foldBytes - 1)}

// power returns xⁿ modulo the polynomial.
func power(n int) uint64 {
	v := uint64(1) << 63
	for range n {
		v = v>>1 ^ v&1*polynomial
	}
	return v
}

func byTables(sum uint64, p []byte) uint64 {
	for t := &jones; len(p) >= 8; p = p[8:] {
		x := sum ^ binary.LittleEndian.Uint64(p)
		sum = (t[7][byte(x)] ^ t[6][byte(x>>8)]) ^ (t[5][byte(x>>16)] ^ t[4][byte(x>>24)]) ^
			((t[3][byte(x>>32)] ^ t[2][byte(x>>40)]) ^ (t[1][byte(x>>48)] ^ t[0][x>>56]))
	}
	for _, c := range p {
		sum = jones[0][byte(sum)^c] ^ sum>>8
	}
	return sum
}
