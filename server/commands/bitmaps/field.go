package bitmaps

import (
	"math"

	"valkey/internal/integer"
	"valkey/server/engine"
)

// field is an integer of up to 64 bits somewhere in a string.
type field struct {
	// at is the offset of the field's first bit.
	at     int64
	width  int
	signed bool
}

// parse reads the field's type from kind, such as i16 or u8, and its bit offset from place. An offset written as #n
// means n times the field's width.
func (f *field) parse(c *engine.Call, kind, place []byte) error {
	f.signed = len(kind) > 0 && kind[0] == 'i'
	if !f.signed && (len(kind) == 0 || kind[0] != 'u') {
		return errField
	}
	width, ok := integer.Parse(kind[1:])
	if !ok || width < 1 || width > 64 || width == 64 && !f.signed {
		return errField
	}
	f.width = int(width)
	if len(place) == 0 || place[0] != '#' {
		var err error
		f.at, err = offset(c, place)
		return err
	}
	n, ok := integer.Parse(place[1:])
	if !ok || n < 0 || n > math.MaxInt64/width || n*width>>3 >= int64(c.StringMax()) {
		return errOffset
	}
	f.at = n * width
	return nil
}

// end returns the length in bytes that a string needs to contain the field.
func (f field) end() int { return int((f.at + int64(f.width) + 7) / 8) }

// get reads the field from the string that w is writing. Bits past the end of the string are zero.
func (f field) get(w *engine.Write) uint64 {
	var scratch [20]byte
	return f.extend(get(text(w.Entry(), &scratch), f.at, f.width))
}

// extend sign-extends v to 64 bits if the field is signed.
func (f field) extend(v uint64) uint64 {
	if !f.signed {
		return v
	}
	unused := 64 - f.width
	return uint64(int64(v<<unused) >> unused)
}

// limits returns the smallest and the largest number that the field holds.
func (f field) limits() (lowest, highest uint64) {
	if f.signed {
		return f.extend(1 << (f.width - 1)), 1<<(f.width-1) - 1
	}
	return 0, 1<<f.width - 1
}

// overflow is BITFIELD's OVERFLOW mode: what happens to a number that does not fit its field.
type overflow uint8

const (
	wraps overflow = iota
	saturates
	fails
)

// add returns v+by, wrapped or saturated as o says, and whether the sum fit the field. v may be outside the field's
// range only if by is 0, which is how SET uses add.
func (f field) add(v uint64, by int64, o overflow) (sum uint64, fits bool) {
	lowest, highest := f.limits()
	sum = v + uint64(by)
	var above, below bool
	if f.signed {
		n := int64(v)
		above = n > int64(highest) || by > 0 && n > int64(highest)-by
		below = n < int64(lowest) || by < 0 && n < int64(lowest)-by
	} else {
		above = v > highest || by > 0 && uint64(by) > highest-v
		below = by < 0 && -uint64(by) > v
	}
	switch {
	case !above && !below:
		return sum, true
	case o == wraps:
		return f.extend(sum & (math.MaxUint64 >> (64 - f.width))), false
	case above:
		return highest, false
	}
	return lowest, false
}

// get returns width bits of b, starting at bit offset at, as a number. Bits past the end of b are zero.
func get(b []byte, at int64, width int) (v uint64) {
	for width > 0 {
		c := byte(0)
		if at/8 < int64(len(b)) {
			c = b[at/8]
		}
		there := 8 - int(at%8)
		n := min(there, width)
		v = v<<n | uint64(c>>(there-n))&(1<<n-1)
		at += int64(n)
		width -= n
	}
	return v
}

// put writes the low width bits of v into b, starting at bit offset at.
func put(b []byte, at int64, width int, v uint64) {
	for width > 0 {
		there := 8 - int(at%8)
		n := min(there, width)
		mask := byte(1<<n-1) << (there - n)
		b[at/8] = b[at/8]&^mask | byte(v>>(width-n))<<(there-n)&mask
		at += int64(n)
		width -= n
	}
}
