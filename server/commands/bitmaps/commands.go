// Package bitmaps holds the commands that treat a string as an array of bits. The inner loops are in package
// store/bits.
//
// Bit 0 is the most significant bit of the first byte. Start reading at setbit.go; span.go has the ranges that BITCOUNT
// and BITPOS share, and field.go the integers of BITFIELD.
package bitmaps

import (
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
)

// Commands lists the commands of this package.
var Commands = []engine.Command{BitCount, BitField, BitFieldRO, BitOp, BitPos, GetBit, SetBit}

// offset parses a bit offset, which must lie within the largest allowed string.
func offset(c *engine.Call, arg []byte) (int64, error) {
	at, ok := integer.Parse(arg)
	if !ok || at < 0 || at>>3 >= int64(c.StringMax()) {
		return 0, errOffset
	}
	return at, nil
}

// text returns the bytes of a string value, or nil if the key does not exist.
func text(en store.Entry, scratch *[20]byte) []byte {
	if !en.Exists() {
		return nil
	}
	return en.Bytes(scratch)
}
