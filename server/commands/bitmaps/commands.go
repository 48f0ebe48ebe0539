// Package bitmaps holds the commands that see a string as bits; package store/bits has the loops.
//
// Bits are counted from the highest of the first byte on. Start reading at setbit.go; span.go has the ranges that
// BITCOUNT and BITPOS share, field.go the integers of BITFIELD.
package bitmaps

import (
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
)

// Commands is the family.
var Commands = []engine.Command{BitCount, BitField, BitFieldRO, BitOp, BitPos, GetBit, SetBit}

// offset reads the place of a bit, which a string that may exist has to have.
func offset(c *engine.Call, arg []byte) (int64, error) {
	at, ok := integer.Parse(arg)
	if !ok || at < 0 || at>>3 >= int64(c.StringMax()) {
		return 0, errOffset
	}
	return at, nil
}

// text returns the bytes of a string that may be missing.
func text(en store.Entry, scratch *[20]byte) []byte {
	if !en.Exists() {
		return nil
	}
	return en.Bytes(scratch)
}
