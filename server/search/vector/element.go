package vector

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
)

// Element is the type of the numbers in a user's vector. An index computes with 32-bit floats, which hold the 16-bit
// types exactly and a Float64 to seven digits.
type Element uint8

// The element types.
const (
	Float32 Element = iota
	Float64
	// Float16 is IEEE 754 binary16.
	Float16
	// BFloat16 is the upper 16 bits of a Float32.
	BFloat16
)

var elementNames = [...]string{Float32: "FLOAT32", Float64: "FLOAT64", Float16: "FLOAT16", BFloat16: "BFLOAT16"}

// ElementNamed returns the element type with the given FT.CREATE name, which must be in upper case.
func ElementNamed(name string) (e Element, ok bool) {
	i := slices.Index(elementNames[:], name)
	return Element(max(i, 0)), i >= 0
}

// String returns the name that FT.CREATE has for the type.
func (e Element) String() string { return elementNames[e] }

// Bytes returns the size of one number in a blob.
func (e Element) Bytes() int { return [...]int{Float32: 4, Float64: 8, Float16: 2, BFloat16: 2}[e] }

// Decode decodes a blob of little-endian numbers, reusing the memory of dst.
func (e Element) Decode(dst []float32, blob []byte) ([]float32, error) {
	n := len(blob) / e.Bytes()
	if len(blob)%e.Bytes() != 0 || n > DimMax {
		return dst[:0], ErrDimension
	}
	dst = slices.Grow(dst[:0], n)[:n]
	switch e {
	case Float32:
		for i := range dst {
			dst[i] = math.Float32frombits(binary.LittleEndian.Uint32(blob[4*i:]))
		}
	case Float64:
		for i := range dst {
			dst[i] = float32(math.Float64frombits(binary.LittleEndian.Uint64(blob[8*i:])))
		}
	case Float16:
		for i := range dst {
			dst[i] = widenFloat16(binary.LittleEndian.Uint16(blob[2*i:]))
		}
	case BFloat16:
		for i := range dst {
			dst[i] = math.Float32frombits(uint32(binary.LittleEndian.Uint16(blob[2*i:])) << 16)
		}
	}
	return dst, nil
}

// DecodeJSON decodes a JSON array of numbers, reusing the memory of dst. Each number is rounded to type e, so that a
// query blob of the same numbers is at distance 0.
func (e Element) DecodeJSON(dst []float32, array []byte) ([]float32, error) {
	dst = dst[:0]
	for word := range bytes.SplitSeq(bytes.Trim(array, "[] "), []byte{','}) {
		if word = bytes.TrimSpace(word); len(word) == 0 {
			continue
		}
		if len(dst) == DimMax {
			return dst[:0], ErrDimension
		}
		x, err := strconv.ParseFloat(string(word), 64)
		if err != nil {
			return dst[:0], ErrNotFinite
		}
		dst = append(dst, e.round(x))
	}
	return dst, nil
}

// round returns the nearest number of the type, or infinity beyond its range.
func (e Element) round(x float64) float32 {
	switch e {
	case Float16:
		const largest = 65504
		if x = roundToBits(x, 11, -24); math.Abs(x) > largest {
			x *= math.Inf(1)
		}
	case BFloat16:
		x = roundToBits(x, 8, -133)
	case Float32, Float64:
	}
	return float32(x)
}

// roundToBits rounds x to the given number of significant bits, where the last bit is worth at least 2^exponentMin.
func roundToBits(x float64, bits, exponentMin int) float64 {
	_, exponent := math.Frexp(x)
	last := max(exponent-bits, exponentMin)
	return math.Ldexp(math.RoundToEven(math.Ldexp(x, -last)), last)
}

// widenFloat16 converts a Float16 to a float32 by shifting its bits into place. The multiplication corrects the
// exponent's bias, for subnormal numbers too.
func widenFloat16(h uint16) float32 {
	const exponent = 0x7c00
	bits := uint32(h&0x8000)<<16 | uint32(h&0x7fff)<<13
	if h&exponent == exponent {
		return math.Float32frombits(bits | exponentBits)
	}
	return math.Float32frombits(bits) * 0x1p112
}
