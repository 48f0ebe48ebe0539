package aof

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"

	"valkey/frontend/resp"
)

// A checksum is the annotation "#CK:" with eight hexadecimal digits: the CRC-32C of all earlier commands and
// annotations of the part, except the checksums. It is cumulative, so it also detects a missing or repeated stretch. A
// bare "#CK:" restarts the sum. A process writes that before it continues an existing part, whose end may come from
// another program.
const (
	checksumPrefix  = resp.ChecksumNote
	checksumRestart = checksumPrefix + "\r\n"
)

// checksumEvery is the most bytes that an AOF without position notes leaves without a checksum at the end of a batch.
// Where there are position notes, a checksum follows each.
const checksumEvery = 4 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum is a running sum. As an io.Writer it adds what is written.
type checksum uint32

func (c *checksum) add(p []byte) { *c = checksum(crc32.Update(uint32(*c), castagnoli, p)) }

func (c *checksum) Write(p []byte) (int, error) {
	c.add(p)
	return len(p), nil
}

func (c *checksum) appendNote(b []byte) []byte {
	var sum [crc32.Size]byte
	binary.BigEndian.PutUint32(sum[:], uint32(*c))
	return append(hex.AppendEncode(append(b, checksumPrefix...), sum[:]), '\r', '\n')
}

// sums is the state of a Log's checksums. Its offsets count all bytes ever appended, like Log.mu.appended.
type sums struct {
	sum checksum
	// added is the offset up to which sum covers the increment. All later bytes are still in the buffer.
	added int64
	// noted is the offset at which the last checksum line ends.
	noted int64
	// reopened is true if the increment has earlier content and nothing has been appended yet, so the sum must be
	// restarted.
	reopened bool
}

// The methods of Log in this file need its lock.

// beginSums starts the sum of an increment.
func (l *Log) beginSums(reopened bool) {
	l.mu.sums = sums{added: l.mu.appended, noted: l.mu.appended, reopened: reopened}
}

// continueSums must precede every append. The first time in a reopened increment, it writes any "#MEANING:" line and
// restarts the checksum.
func (l *Log) continueSums() {
	if m := &l.mu; m.sums.reopened {
		m.buf = append(append(m.buf, m.meaningNote...), checksumRestart...)
		m.appended += int64(len(m.meaningNote) + len(checksumRestart))
		m.meaningNote = ""
		l.beginSums(false)
	}
}

// sumBuffer adds the new part of the buffer to the sum. One pass over a batch costs far less than one for each command.
func (l *Log) sumBuffer() {
	m := &l.mu
	m.sums.sum.add(m.buf[len(m.buf)-int(m.appended-m.sums.added):])
	m.sums.added = m.appended
}

// unchecked is how many bytes follow the last checksum.
func (l *Log) unchecked() int64 { return l.mu.appended - l.mu.sums.noted }

// noteSum appends a checksum.
func (l *Log) noteSum() {
	m := &l.mu
	l.sumBuffer()
	before := len(m.buf)
	m.buf = m.sums.sum.appendNote(m.buf)
	m.appended += int64(len(m.buf) - before)
	m.sums.added, m.sums.noted = m.appended, m.appended
}

// basePrefix begins the annotation in an increment that records the size of its base. A base's own checksums are at its
// end and are lost with it, so only this shows that the base was emptied, cut short or left out of the manifest.
const basePrefix = resp.BaseNote

// noteBase appends the "#BASE:" annotation, if the base's size is still to be recorded.
func (l *Log) noteBase() {
	m := &l.mu
	if m.unnotedBase == 0 {
		return
	}
	before := len(m.buf)
	m.buf = append(strconv.AppendInt(append(m.buf, basePrefix...), m.unnotedBase, 10), '\r', '\n')
	m.appended += int64(len(m.buf) - before)
	m.unnotedBase = 0
}

// Mismatch is the first stretch of a part that fails its checksum: it is damaged, or has been edited.
type Mismatch struct{ From, To int64 }

func (m *Mismatch) String() string {
	return fmt.Sprintf("the bytes from offset %d to %d do not match their checksum", m.From, m.To)
}

// verifier compares the checksums of a part with its content.
type verifier struct {
	sum checksum
	// verified is the offset at which the last checksum line ends.
	verified int64
	mismatch *Mismatch
}

// check verifies the checksum line at offset start. v.sum must already include everything before it.
func (v *verifier) check(line []byte, start int64) {
	var want [len(checksumRestart) + 2*crc32.Size]byte
	switch {
	case string(line) == checksumRestart:
		v.sum = 0
	case v.mismatch == nil && !bytes.Equal(line, v.sum.appendNote(want[:0])):
		v.mismatch = &Mismatch{From: v.verified, To: start}
	}
	v.verified = start + int64(len(line))
}

// Mismatch returns the first stretch read so far that fails its checksum, or nil. The part must have been read from its
// start.
func (r *Reader) Mismatch() *Mismatch { return r.sums.mismatch }

// BaseBytes returns the base's size according to the part's first "#BASE:" line, or 0 if none has been read.
func (r *Reader) BaseBytes() int64 { return r.baseBytes }

// verify reads a part between two offsets only to verify its checksums. It ignores other errors, which the caller has
// found in an earlier pass.
func verify(part io.ReaderAt, from, to int64) *Reader {
	r := NewReader(io.NewSectionReader(part, from, to-from), from)
	for b := new(Batch); r.Mismatch() == nil && r.Next(b) == nil; {
		continue
	}
	return r
}
