package block

import (
	"encoding/binary"
	"math/bits"

	"valkey/internal/integer"
	"valkey/store/packed"
)

// In a dense block, a length byte with numberBit stands for an unsigned number.
//
//	bits 0–3   the lowest bits of the number
//	bits 4–6   how many bytes of the element hold the other bits; 7 stands for 8
//	bit  7     numberBit
const (
	numberBit  = 0x80
	nibbleBits = 4
	widthMask  = 7
)

// Digits is a buffer for the decimal text of a number.
type Digits = [packed.IntTextMax]byte

// zigzag moves the sign to the lowest bit, so that small negative numbers are short too.
func zigzag(n int64) uint64 { return uint64(n<<1 ^ n>>63) }

func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }

// numberCode returns the byte that takes the place of a length for the number u. It holds numberBit, the stored width,
// and the lowest bits of u.
func numberCode(u uint64) byte {
	width := min((bits.Len64(u>>nibbleBits)+7)/8, widthMask)
	return numberBit | byte(width<<nibbleBits) | byte(u&(1<<nibbleBits-1))
}

// denseLen returns how many bytes a key or value takes in a dense block, given its length byte.
func denseLen(code byte) int {
	if code < numberBit {
		return int(code)
	}
	width := int(code >> nibbleBits & widthMask)
	return width + (width+1)>>3
}

// denseBytes returns the total size of the data that the length bytes in codes describe. It equals the sum of their
// denseLen, but handles eight codes at a time.
func denseBytes(codes []byte) (n int) {
	for ; len(codes) > 0; codes = codes[min(8, len(codes)):] {
		x := load8(codes)
		if x&highs != 0 {
			numbers := (x & highs >> 7) * 0xff
			widths := x >> nibbleBits & (widthMask * lows)
			widths += (widths + lows) >> 3 & lows
			x = x&^numbers | widths&numbers
		}
		n += sum8(x)
	}
	return n
}

// setNumber sets p to the dense encoding of u, and returns its length byte.
func (p *part) setNumber(u uint64) byte {
	code := numberCode(u)
	binary.LittleEndian.PutUint64(p.room[:], u>>nibbleBits)
	p.text, p.n = nil, denseLen(code)
	return code
}

// numberOf decodes a number from its length byte and its stored bytes.
func numberOf(code byte, stored []byte) uint64 {
	return load8(stored)<<nibbleBits | uint64(code&(1<<nibbleBits-1))
}

// splitKey divides an integer key into a one-byte tag and the remaining bits (rest). Only rest is stored as a number.
// The tag is the lowest byte mixed with rest, so that round numbers get different tags.
func splitKey(n int64) (tag byte, rest uint64) {
	u := zigzag(n)
	return byte(u) ^ mixOf(u>>8), u >> 8
}

func joinKey(tag byte, rest uint64) int64 { return unzigzag(rest<<8 | uint64(tag^mixOf(rest))) }

func mixOf(rest uint64) byte { return byte(rest * 0x9e3779b97f4a7c15 >> 56) }

// keyText decodes a key of a dense block, which stores integer keys in binary. Such a key is formatted into room.
func keyText(tag, code byte, stored []byte, room *Digits) []byte {
	if code < numberBit {
		return stored
	}
	return integer.Format(joinKey(tag, numberOf(code, stored)), room)
}

// valueText decodes a value of a dense block, which stores integers in binary. An integer is formatted into room.
func valueText(code byte, stored []byte, room *Digits) []byte {
	if code < numberBit {
		return stored
	}
	return integer.Format(unzigzag(numberOf(code, stored)), room)
}
