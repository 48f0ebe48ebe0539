// Package integer parses and formats integers in canonical decimal form. That is the only form that the protocol and
// the commands accept, and the only one in which a string is stored as a number.
package integer

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// Parse parses an int64: an optional minus sign and digits, with no leading zero and no other bytes. It rejects "-0".
func Parse(b []byte) (n int64, ok bool) {
	if len(b) == 1 && b[0] == '0' {
		return 0, true
	}
	digits := b
	if len(b) > 0 && b[0] == '-' {
		digits = b[1:]
	}
	// 19 digits cannot overflow uint64, so one check at the end is enough.
	if len(digits) == 0 || len(digits) > 19 || digits[0] == '0' {
		return 0, false
	}
	var u uint64
	for _, c := range digits {
		c -= '0'
		if c > 9 {
			return 0, false
		}
		u = u*10 + uint64(c)
	}
	if len(digits) < len(b) {
		return -int64(u), u <= -math.MinInt64
	}
	return int64(u), u <= math.MaxInt64
}

// TextMax is the length of the longest integer.
const TextMax = 20

// Format writes n in decimal to the end of the buffer room, and returns that text. It takes half the time of
// strconv.AppendInt.
func Format(n int64, room *[TextMax]byte) []byte {
	const zeros = '0' * 0x0101010101010101
	u := uint64(n)
	if n < 0 {
		u = -u
	}
	end := TextMax
	for ; u >= 1e8; u /= 1e8 {
		binary.LittleEndian.PutUint64(room[end-8:], eightDigits(u%1e8)|zeros)
		end -= 8
	}
	first := eightDigits(u)
	if end >= 8 {
		binary.LittleEndian.PutUint64(room[end-8:], first|zeros)
	} else {
		binary.LittleEndian.PutUint32(room[:], uint32((first|zeros)>>32)) // At most three digits are left.
	}
	start := end - 8 + bits.TrailingZeros64(first|1<<56)/8
	if n < 0 {
		start--
		room[start] = '-'
	}
	return room[start:]
}

// eightDigits returns the decimal digits of a number below 1e8, one to a byte, the first in the lowest. Each step
// divides all parts of the word at once, by a multiplication that is exact for numbers of their size.
func eightDigits(u uint64) uint64 {
	fours := u/1e4 | u%1e4<<32
	hundreds := fours * 10486 >> 20 & 0x0000007f0000007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f000f000f000f
	return tens | (twos-10*tens)<<8
}
