package roster

import (
	"fmt"

	"valkey/quorum/core/wire"
)

// The kinds of entries. An entry of an unknown kind is skipped, in the same way on every member.
const (
	// KindData carries data for the machine.
	KindData = 1
	// KindRemove is an operator's removal of the member whose myid is the data.
	KindRemove = 2
	// KindPrune is an operator's removal of the members whose Raft identities are listed in the entry's data. The
	// addresses of the remaining members become trusted.
	KindPrune = 3
	// KindYield makes the group give way to another group. The entry's data is that group's id and the primaries that it
	// claims.
	KindYield = 4
)

// BootShift is the number of low bits that a proposal's sequence number uses as a counter. The bits above hold the
// count of process starts, so the number keeps growing across restarts.
const BootShift = 40

// WindowSize is how many proposals of one member may be under way at a time.
const WindowSize = 2048

// Entry is a proposal as it is stored in the log. Raft and Seq identify it, so it may be proposed any number of times
// and is applied once.
type Entry struct {
	Kind byte
	// Raft is the proposer's identity.
	Raft uint64
	Seq  uint64
	// At is the proposer's wall-clock time, in nanoseconds since 1970.
	At   uint64
	Data []byte
}

// Encode returns the entry's encoding for the log.
func (e Entry) Encode() []byte {
	var c wire.Codec
	e.code(&c)
	return c.Buf
}

// DecodeEntry parses the result of Encode. An unknown kind is an error.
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
	// top is the highest sequence number applied.
	top uint64
	// bits has bit seq%WindowSize set if seq was applied, for the WindowSize numbers up to top.
	bits [WindowSize / 64]uint64
}

// Take marks a proposal as applied. It reports false if the proposal was applied before, or is too old to tell.
func (w *Window) Take(seq uint64) bool {
	if seq > w.top {
		for i := range min(seq-w.top, WindowSize) { // Clear the bits of the numbers that leave the window.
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
