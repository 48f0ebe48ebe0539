package roster

import (
	"fmt"

	"valkey/quorum/core/wire"
)

// The kinds of entries. Every member skips an entry of an unknown kind alike.
const (
	KindData   = 1 // for the machine
	KindRemove = 2 // an operator removes the member whose myid is the data
	KindPrune  = 3 // an operator removes the members whose identities are the data, and trusts the rest
	KindYield  = 4 // the group gives way to another; the data are that group's id and claims
)

// BootShift splits a proposal's number into the count of process starts and a counter, so that it grows over restarts.
const BootShift = 40

// WindowSize is how many proposals of one member may be under way at a time.
const WindowSize = 2048

// Entry is a proposal as it stands in the log. Raft and Seq identify it, so it may be proposed any number of times and
// is applied once.
type Entry struct {
	Kind byte
	Raft uint64 // the proposer's identity
	Seq  uint64
	At   uint64 // the proposer's wall clock, in nanoseconds since 1970
	Data []byte
}

// Encode gives the entry's form in the log.
func (e Entry) Encode() []byte {
	var c wire.Codec
	e.code(&c)
	return c.Buf
}

// DecodeEntry reads one.
func DecodeEntry(b []byte) (e Entry, err error) {
	c := wire.Reader(b)
	e.code(c)
	if c.Err == nil && (e.Kind < KindData || e.Kind > KindYield) {
		return e, fmt.Errorf("entry of unknown kind %d", e.Kind)
	}
	return e, c.Err
}

func (e *Entry) code(c *wire.Codec) {
	c.Byte(&e.Kind)
	c.Fixed(&e.Raft)
	c.Uint(&e.Seq)
	c.Fixed(&e.At)
	c.Rest(&e.Data)
}

// Window remembers which of a member's last WindowSize proposals have been applied.
type Window struct {
	top  uint64                  // the highest applied number
	bits [WindowSize / 64]uint64 // bit seq%WindowSize, for the numbers up to top
}

// Take marks a proposal as applied. It reports false if the proposal was applied before, or is too old to tell.
func (w *Window) Take(seq uint64) bool {
	if seq > w.top {
		for i := range min(seq-w.top, WindowSize) { // the bits of the numbers that leave the window
			w.bits[(seq-i)%WindowSize/64] &^= 1 << ((seq - i) % 64)
		}
		w.top = seq
	}
	if w.top-seq >= WindowSize || w.Has(seq) {
		return false
	}
	w.bits[seq%WindowSize/64] |= 1 << (seq % 64)
	return true
}

// Has reports whether a proposal is known to be applied.
func (w *Window) Has(seq uint64) bool {
	return seq <= w.top && w.top-seq < WindowSize && w.bits[seq%WindowSize/64]&(1<<(seq%64)) != 0
}
