// Package packed reads, validates and writes the formats that hold a small aggregate in one byte string: listpacks and
// intsets, which the data structures keep in memory and RDB files contain, and ziplists and zipmaps, which only old
// files have.
//
// A run is the elements of a listpack without its header and terminator. A list's node holds a run, because a run can
// grow at both ends. All functions here work on byte slices: they retain nothing, and allocate only through append.
//
// The Walk functions take untrusted bytes and report what is wrong with them. All others trust their input, which must
// have been accepted by a walk or written by this package. Start with this file, then listpack.go.
package packed

import (
	"bytes"
	"strconv"

	"valkey/internal/integer"
)

// Element is one element of a packed form: bytes, or a number.
type Element struct {
	// Text points into the bytes that were read.
	Text  []byte
	Num   int64
	IsNum bool
}

// Len returns how long the element is as text.
func (e Element) Len() int {
	if e.IsNum {
		return Digits(e.Num)
	}
	return len(e.Text)
}

// Append appends the element as text.
func (e Element) Append(dst []byte) []byte {
	if e.IsNum {
		return strconv.AppendInt(dst, e.Num, 10)
	}
	return append(dst, e.Text...)
}

// Bytes returns the element as text. A number is formatted into room.
func (e Element) Bytes(room *[IntTextMax]byte) []byte {
	if e.IsNum {
		return integer.Format(e.Num, room)
	}
	return e.Text
}

// Equal reports whether the element equals text. A number equals only its canonical decimal form.
func (e Element) Equal(text []byte) bool {
	if !e.IsNum {
		return bytes.Equal(e.Text, text)
	}
	n, ok := integer.Parse(text)
	return ok && n == e.Num
}

// IntTextMax is the longest decimal form of a 64-bit number.
const IntTextMax = integer.TextMax

// Digits returns the length of a number's decimal form.
func Digits(n int64) int {
	length, u := 1, uint64(n)
	if n < 0 {
		length, u = 2, -u
	}
	for ; u >= 10; u /= 10 {
		length++
	}
	return length
}

// littleEndian decodes a signed little-endian integer of up to 8 bytes.
func littleEndian(p []byte) int64 {
	var u uint64
	for i, c := range p {
		u |= uint64(c) << (8 * i)
	}
	unused := 64 - 8*len(p)
	return int64(u<<unused) >> unused
}
