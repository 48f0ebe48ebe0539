package repl

import (
	"strconv"
	"sync/atomic"
)

// OutOfBandCommand is the name of an out-of-band message: a command with one argument that a primary sends between two
// commands of its stream, and that does not advance the replication offset. The word is released, and has nothing to do
// with SETASIDE.
const OutOfBandCommand = "ASIDE"

// outOfBandRetained is how many bytes of messages an [OutOfBandLog] retains after all readers have read them. It also
// determines the size of the log's memory blocks.
const outOfBandRetained = 256 << 10

// OutOfBandLog is a log of messages that are sent to replicas beside the replication stream. Each must arrive before
// the stream bytes that were produced with it. So readers may read the stream only as far as [OutOfBandLog.Seal] has
// declared this log complete. All methods but Sealed need the engine lock.
type OutOfBandLog struct {
	log    *History
	header []byte

	sealedStream, sealedLog atomic.Int64
}

// NewOutOfBandLog returns an empty log.
func NewOutOfBandLog() *OutOfBandLog {
	a := &OutOfBandLog{log: New(NoID, outOfBandRetained)}
	a.log.Activate()
	return a
}

// AppendOutOfBand appends to wire the RESP encoding of one message, whose content is the concatenation of parts. It
// does not copy them, and appends no empty slice.
func AppendOutOfBand(wire [][]byte, parts ...[]byte) [][]byte {
	wire = append(wire, appendOutOfBandHeader(nil, parts))
	for _, part := range parts {
		if len(part) > 0 {
			wire = append(wire, part)
		}
	}
	return append(wire, []byte("\r\n"))
}

func appendOutOfBandHeader(b []byte, parts [][]byte) []byte {
	length := 0
	for _, part := range parts {
		length += len(part)
	}
	b = append(b, "*2\r\n$5\r\n"+OutOfBandCommand+"\r\n$"...)
	return append(strconv.AppendInt(b, int64(length), 10), "\r\n"...)
}

// outOfBandCopiedMax is the longest part of a message that is copied.
const outOfBandCopiedMax = 1 << 20

// Add appends one message, the concatenation of parts. A part of over a MiB is not copied, so the caller must never
// modify it.
func (a *OutOfBandLog) Add(parts ...[]byte) {
	a.header = appendOutOfBandHeader(a.header[:0], parts)
	a.log.write(a.header)
	for _, part := range parts {
		if len(part) > outOfBandCopiedMax {
			a.log.link(part)
		} else {
			a.log.write(part)
		}
	}
	a.log.write(a.header[len(a.header)-len("\r\n"):])
}

// Lend is Add without any copy, so the caller must never modify parts.
func (a *OutOfBandLog) Lend(parts ...[]byte) {
	for _, part := range AppendOutOfBand(nil, parts...) {
		a.log.link(part)
	}
}

// link appends data like write, but without a copy: the slice becomes a block.
func (h *History) link(data []byte) {
	b := &block{start: h.offset, data: data, isShared: true}
	b.used.Store(int64(len(data)))
	h.tail.next.Store(b)
	h.setTail(b)
	h.offset += int64(len(data))
	h.bytes += int64(len(data))
	h.memory += b.memory()
	h.grown = true
}

// Seal declares that this log has all messages that belong to the replication stream up to offset, so that readers may
// send the stream that far. offset must lie between two commands. It reports whether messages have been added since the
// last call.
func (a *OutOfBandLog) Seal(offset int64) (hasGrown bool) {
	a.sealedLog.Store(a.log.offset)
	a.sealedStream.Store(offset)
	a.log.trim()
	return a.log.TakeGrown()
}

// Sealed returns the offsets that the last [OutOfBandLog.Seal] recorded. Once a reader has sent this log's messages as
// far as the result log, it may send the replication stream as far as the result stream.
func (a *OutOfBandLog) Sealed() (stream, log int64) {
	// Load stream first: a concurrent Seal can then make log newer than stream, but never older.
	stream = a.sealedStream.Load()
	return stream, a.sealedLog.Load()
}

// Read returns a reader that starts at the current end of the log.
func (a *OutOfBandLog) Read() *Reader { return a.log.Read(a.log.offset) }

// End releases a reader of the log; see [History.End].
func (a *OutOfBandLog) End(r *Reader) { a.log.End(r) }

// Age frees the log's unused spare blocks; see [History.Age].
func (a *OutOfBandLog) Age() { a.log.Age() }
