// Package packed reads, checks and writes the forms in which small aggregates are one string of bytes: listpacks and
// intsets, which the structures above keep and RDB files carry, and ziplists and zipmaps, which only old files have.
//
// A run is the elements of a listpack without its head and its end: what a list's node holds, which can grow at both
// sides. Everything here is a function of bytes: nothing is kept, nothing is allocated but by append.
//
// Walk functions take bytes that nobody vouches for and say what is wrong with them. All others trust what they are
// given: a run that a walk has accepted, or that was written here. A reader starts with this file, then listpack.go.
package packed

import (
	"bytes"
	"strconv"

	"valkey/internal/integer"
)

// Element is one element of a packed form: bytes, or a number.
type Element struct {
	Text  []byte // part of what was read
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

// Bytes returns the element as text; that of a number is written to room.
func (e Element) Bytes(room *[IntTextMax]byte) []byte {
	if e.IsNum {
		return integer.Format(e.Num, room)
	}
	return e.Text
}

// Equal reports whether the element has that text. A number equals its canonical form alone.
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

// littleEndian returns a signed number of up to 8 bytes.
func littleEndian(p []byte) int64 {
	var u uint64
	for i, c := range p {
		u |= uint64(c) << (8 * i)
	}
	unused := 64 - 8*len(p)
	return int64(u<<unused) >> unused
}
