package tree

import (
	"encoding/binary"
	"math"

	"valkey/store/mem"
)

// An entry is a score (8 bytes), the member's length (2 bytes, and 4 more if it is long) and the member.
const (
	scoreBytes  = 8
	lengthBytes = 2
	longBytes   = 6
	longLength  = 1<<16 - 1
)

// EntrySize returns the size of an entry with a member of n bytes.
func EntrySize(n int) int {
	if n >= longLength {
		return scoreBytes + longBytes + n
	}
	return scoreBytes + lengthBytes + n
}

// NewEntry allocates an entry and returns its address. The score must not be NaN.
func NewEntry(a *mem.Arena, score float64, member []byte) mem.Ref {
	r := a.Alloc(EntrySize(len(member)))
	PutEntry(a, r, score, member)
	return r
}

// PutEntry writes an entry at r, in memory that the caller has allocated. That may be the end of a larger record.
func PutEntry(a *mem.Arena, r mem.Ref, score float64, member []byte) {
	n := EntrySize(len(member))
	b := a.Bytes(r, n)
	binary.LittleEndian.PutUint64(b, math.Float64bits(score))
	binary.LittleEndian.PutUint16(b[scoreBytes:], uint16(min(len(member), longLength)))
	if len(member) >= longLength {
		binary.LittleEndian.PutUint32(b[scoreBytes+lengthBytes:], uint32(len(member)))
	}
	copy(b[n-len(member):], member)
}

// FreeEntry frees an entry and returns how much memory it took.
func FreeEntry(a *mem.Arena, r mem.Ref) int {
	n := EntryBytes(a, r)
	a.Free(r, n)
	return mem.Cap(n)
}

// EntryBytes returns the bytes of an entry.
func EntryBytes(a *mem.Arena, r mem.Ref) int { return EntrySize(len(Member(a, r))) }

// Score returns an entry's score as it was given.
func Score(a *mem.Arena, r mem.Ref) float64 { return *mem.At[float64](a, r) }

// SetScore changes an entry's score. The entry must not be in a tree.
func SetScore(a *mem.Arena, r mem.Ref, score float64) { *mem.At[float64](a, r) = score }

// Member returns an entry's member.
func Member(a *mem.Arena, r mem.Ref) []byte {
	head := scoreBytes + lengthBytes
	b := a.Bytes(r, head)
	n := int(binary.LittleEndian.Uint16(b[scoreBytes:]))
	if n == longLength {
		b = a.Bytes(r, scoreBytes+longBytes)
		n, head = int(binary.LittleEndian.Uint32(b[head:])), scoreBytes+longBytes
	}
	return a.Bytes(r, head+n)[head:]
}

// Order maps a score to an unsigned integer that sorts the same way. −0 and 0 map to the same integer.
func Order(score float64) uint64 {
	b := math.Float64bits(score + 0) // −0 + 0 = 0
	if b>>63 == 1 {
		return ^b
	}
	return b | 1<<63
}

func (t *Tree) key(r mem.Ref) uint64 { return Order(Score(t.a, r)) }
