package bitmaps

import (
	"math"

	"valkey/internal/integer"
	"valkey/server/engine"
)

// field is an integer of up to 64 bits somewhere in a string.
type field struct {
	at     int64 // its first bit
	width  int
	signed bool
}

// parse reads a type, such as i16 or u8, and a place, where # counts fields of that width.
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

// end returns how many bytes a string has that the field fits into.
func (f field) end() int { return int((f.at + int64(f.width) + 7) / 8) }

// get returns the field of a string; what lies behind the end of that is zero.
func (f field) get(w *engine.Write) uint64 {
	var scratch [20]byte
	return f.extend(get(text(w.Entry(), &scratch), f.at, f.width))
}

// extend makes a signed field a number of 64 bits.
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

// overflow is what becomes of a number that does not fit.
type overflow uint8

const (
	wraps overflow = iota
	saturates
	fails
)

// add returns the sum of a number and an increment, as far as it fits into the field, and whether it did. The number
// may be any if the increment is 0.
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

// get returns some bits of b as a number; those behind its end are zero.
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

// put writes a number into some bits of b.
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
