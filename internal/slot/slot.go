// Package slot maps keys to a cluster's hash slots, and has a type for sets of slots.
package slot

import "bytes"

const (
	// Bits is how many bits a slot's number has.
	Bits = 14
	// Count is how many slots there are.
	Count = 1 << Bits
)

// polynomial is that of CRC-16/XMODEM, which the cluster specification prescribes.
const polynomial = 0x1021

var table = makeTable()

func makeTable() (t [256]uint16) {
	for i := range t {
		crc := uint16(i) << 8
		for range 8 {
			carry := crc >> 15
			crc = crc<<1 ^ carry*polynomial
		}
		t[i] = crc
	}
	return t
}

// Of returns the slot of a key, 0 to Count-1. If the key has a hash tag, a non-empty text between its first { and the
// next }, only the tag is hashed.
func Of(key []byte) int {
	if from := bytes.IndexByte(key, '{') + 1; from > 0 {
		if n := bytes.IndexByte(key[from:], '}'); n > 0 {
			key = key[from : from+n]
		}
	}
	crc := uint16(0)
	for _, b := range key {
		crc = crc<<8 ^ table[byte(crc>>8)^b]
	}
	return int(crc % Count)
}
