package link

import (
	"bytes"
	"encoding/binary"
)

const (
	wordBytes = 8
	// markWords is the number of words in an EOF mark, one at each offset. So among words that lie this far apart, one
	// falls wholly inside any mark.
	markWords = markBytes - wordBytes + 1
	// filterBits is the length of a word's hash.
	filterBits = 12
)

// endMark finds the EOF mark in a snapshot. bytes.Index is slow for this when the data has many hexadecimal digits, as
// the mark does. So endMark reads only one word in markWords, and searches around those that may be part of the mark.
type endMark struct {
	text []byte
	// filter is set for the hashes of the mark's words.
	filter [1 << filterBits]bool
}

// newEndMark takes a text of markBytes.
func newEndMark(text []byte) *endMark {
	m := &endMark{text: text}
	for at := range markWords {
		m.filter[hashWord(text[at:])] = true
	}
	return m
}

func hashWord(b []byte) uint64 {
	const multiplier = 0x9e3779b97f4a7c15 // Fibonacci hashing
	return binary.LittleEndian.Uint64(b) * multiplier >> (64 - filterBits)
}

// index returns where the first whole mark in b begins, or -1.
func (m *endMark) index(b []byte) int {
	for at := 0; at+wordBytes <= len(b); at += markWords {
		if !m.filter[hashWord(b[at:])] {
			continue
		}
		from := max(0, at-markWords+1)
		if i := bytes.Index(b[from:min(len(b), at+markBytes)], m.text); i >= 0 {
			return from + i
		}
	}
	return -1
}
