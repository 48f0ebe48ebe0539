package vector

import (
	"math"
	"slices"
	"unsafe"
)

// format describes how a vector is stored in a row of 32-bit words. A plain row holds the floats. A packed row holds a
// 16-bit integer for each float, followed by their common scale. The scale is a power of two, so that unpacking is
// exact and packing again changes nothing. Each value is then off by at most 2⁻¹⁴ of the largest.
type format struct {
	// floats is the length of a vector, padded to a multiple of lineFloats.
	floats int
	packed bool
}

// scaleWords is the number of 32-bit words reserved for the scale factor of a vector that is packed into 16-bit
// integers. The padding keeps rows aligned for the assembly distance routines.
const scaleWords = 8

// stride returns the length of a row in 32-bit words.
func (f format) stride() int {
	if f.packed {
		return f.floats/2 + scaleWords
	}
	return f.floats
}

func view[T float32 | int16](row []uint32, n int) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(row))), n)
}

// write fills a row with a padded vector.
func (f format) write(row []uint32, v []float32) {
	if !f.packed {
		copy(view[float32](row, f.floats), v)
		return
	}
	var largest uint32
	for _, x := range v {
		largest = max(largest, math.Float32bits(x)&^signBit)
	}
	const integerBits, exponentMin = 15, -126
	_, exponent := math.Frexp(float64(math.Float32frombits(largest)))
	scale := math.Ldexp(1, max(exponent-integerBits, exponentMin))
	integers, inverse := view[int16](row, f.floats), 1/scale
	for i, x := range v {
		integers[i] = int16(min(max(int32(math.RoundToEven(float64(x)*inverse)), -math.MaxInt16), math.MaxInt16))
	}
	clear(row[f.floats/2:])
	row[f.floats/2] = math.Float32bits(float32(scale))
}

// read returns the vector in row. The result aliases a plain row; a packed row is unpacked into buf.
func (f format) read(buf *[]float32, row []uint32) []float32 {
	if !f.packed {
		return view[float32](row, f.floats)
	}
	*buf = slices.Grow((*buf)[:0], f.floats)[:f.floats]
	v, scale := *buf, math.Float32frombits(row[f.floats/2])
	for i, x := range view[int16](row, len(v)) {
		v[i] = float32(x) * scale
	}
	return v
}
