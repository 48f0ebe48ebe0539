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

// checksumEvery is the most bytes that may lack a checksum at the end of a batch, in an AOF without annotations of the
// replication position. In an AOF with such annotations, a checksum follows each of them.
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
	// added is the offset up to which sum covers the incremental file. All later bytes are still in the buffer.
	added int64
	// noted is the offset at which the last checksum line ends.
	noted int64
	// reopened is true if the incremental file has earlier content and nothing has been appended yet, so the checksum must
	// be restarted.
	reopened bool
}

// The methods of Log in this file need its lock.

// beginSums starts the checksum of an incremental AOF file. reopened says that the file already has content.
func (l *Log) beginSums(reopened bool) {
	l.mu.sums = sums{added: l.mu.appended, noted: l.mu.appended, reopened: reopened}
}

// continueSums must precede every append. At the first append to a reopened incremental file, it writes any pending
// "#MEANING:" annotation (see NoteMeaning) and restarts the checksum.
func (l *Log) continueSums() {
	if m := &l.mu; m.sums.reopened {
		m.buf = append(append(m.buf, m.meaningNote...), checksumRestart...)
		m.appended += int64(len(m.meaningNote) + len(checksumRestart))
		m.meaningNote = ""
		l.beginSums(false)
	}
}

// sumBuffer adds the newly buffered bytes to the checksum. One pass over a batch costs far less than one for each
// command.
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

// basePrefix begins the annotation in an incremental file that records the size of its base file. A base's own
// checksums are at its end and are lost with it, so only this shows that the base was emptied, cut short or left out of
// the manifest.
const basePrefix = resp.BaseNote

// noteBase appends the "#BASE:" annotation, which records the size of the AOF's base file, unless that has been done
// already.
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

// Mismatch is the first byte range of an AOF file that fails its checksum: it is damaged, or has been edited.
type Mismatch struct{ From, To int64 }

func (m *Mismatch) String() string {
	return fmt.Sprintf("the bytes from offset %d to %d do not match their checksum", m.From, m.To)
}

// verifier compares the checksum lines in one AOF file with its content.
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

// Mismatch returns the first byte range read so far that fails its checksum, or nil. The file must have been read from
// its start.
func (r *Reader) Mismatch() *Mismatch { return r.sums.mismatch }

// BaseBytes returns the size of the AOF's base file according to this file's first "#BASE:" line, or 0 if none has been
// read.
func (r *Reader) BaseBytes() int64 { return r.baseBytes }

// verify reads an AOF file between two offsets only to verify its checksums. It ignores other errors, which the caller
// has found in an earlier pass.
func verify(part io.ReaderAt, from, to int64) *Reader {
	r := NewReader(io.NewSectionReader(part, from, to-from), from)
	for b := new(Batch); r.Mismatch() == nil && r.Next(b) == nil; {
		continue
	}
	return r
}
