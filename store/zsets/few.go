package zsets

import (
	"bytes"
	"encoding/binary"
	"slices"

	"valkey/store/packed"
)

// The limits of fewMembers. Up to them, a linear search costs less than building a hash table and a tree.
const (
	fewMax      = 16
	fewBytesMax = 512
)

// fewMembers holds the first members of a Gathering, without allocating.
type fewMembers struct {
	n      int
	scores [fewMax]float64
	// Member i is text[starts[i]:starts[i+1]].
	starts [fewMax + 1]uint16
	text   [fewBytesMax]byte
}

func (f *fewMembers) member(i int) []byte { return f.text[f.starts[i]:f.starts[i+1]] }

// score is like Gathering.Score, but returns nil if a new member does not fit.
func (f *fewMembers) score(member []byte) (score *float64, added bool) {
	for i := range f.n {
		if bytes.Equal(f.member(i), member) {
			return &f.scores[i], false
		}
	}
	start := int(f.starts[f.n])
	if f.n == fewMax || len(member) > fewBytesMax-start {
		return nil, false
	}
	f.n++
	f.starts[f.n] = uint16(start + copy(f.text[start:], member))
	return &f.scores[f.n-1], true
}

func (f *fewMembers) hasNegativeZero() bool {
	return slices.ContainsFunc(f.scores[:f.n], isNegativeZero)
}

// appendPacked appends the body of a small set with these members.
func (f *fewMembers) appendPacked(body []byte) []byte {
	var order [fewMax]int
	for i := range f.n {
		at := i
		for ; at > 0 && f.precedes(i, order[at-1]); at-- {
			order[at] = order[at-1]
		}
		order[at] = i
	}
	body = binary.LittleEndian.AppendUint32(body, uint32(f.n))
	for _, i := range order[:f.n] {
		body = appendScore(packed.Append(body, f.member(i)), f.scores[i])
	}
	return body
}

func (f *fewMembers) precedes(a, b int) bool {
	if f.scores[a] != f.scores[b] {
		return f.scores[a] < f.scores[b]
	}
	return bytes.Compare(f.member(a), f.member(b)) < 0
}
