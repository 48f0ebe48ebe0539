package rdb

import (
	"encoding/binary"
	"hash/crc64"
)

// jones has the tables for taking eight bytes at a time: jones[i] is for a byte that i more follow. The standard
// library would build them again in each call, as it keeps tables only for the ISO and ECMA polynomials.
var jones = func() (tables [8]crc64.Table) {
	tables[0] = *crc64.MakeTable(0x95ac9329ac4bc9b5)
	for i := 1; i < len(tables); i++ {
		for c, sum := range &tables[i-1] {
			tables[i][c] = tables[0][byte(sum)] ^ sum>>8
		}
	}
	return tables
}()

// Checksum continues the format's CRC over p. It begins with 0 and inverts nothing, unlike the standard library's.
func Checksum(sum uint64, p []byte) uint64 {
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
