package repl

import (
	"strconv"
	"sync/atomic"
)

// AsideCommand is the name of an aside message: a command with one argument that a primary sends between two commands
// of its stream, and that does not advance the replication offset.
const AsideCommand = "ASIDE"

// asideKept is how many bytes of messages an [Aside] log retains after all readers have read them. It also determines
// the size of the log's memory blocks.
const asideKept = 256 << 10

// Aside is a log of messages that are sent to replicas beside the replication stream. Each must arrive before the
// stream bytes that were produced with it. So readers may read the stream only as far as [Aside.Seal] has declared this
// log complete. All methods but Sealed need the engine lock.
type Aside struct {
	log    *History
	header []byte

	sealedStream, sealedLog atomic.Int64
}

// NewAside returns an empty log.
func NewAside() *Aside {
	a := &Aside{log: New(NoID, asideKept)}
	a.log.Activate()
	return a
}

// AppendAside appends to wire the RESP encoding of one message, whose content is the concatenation of parts. It does
// not copy them, and appends no empty slice.
func AppendAside(wire [][]byte, parts ...[]byte) [][]byte {
	wire = append(wire, appendAsideHeader(nil, parts))
	for _, part := range parts {
		if len(part) > 0 {
			wire = append(wire, part)
		}
	}
	return append(wire, []byte("\r\n"))
}

func appendAsideHeader(b []byte, parts [][]byte) []byte {
	length := 0
	for _, part := range parts {
		length += len(part)
	}
	b = append(b, "*2\r\n$5\r\n"+AsideCommand+"\r\n$"...)
	return append(strconv.AppendInt(b, int64(length), 10), "\r\n"...)
}

// asideCopiedMax is the longest part of a message that is copied.
const asideCopiedMax = 1 << 20

// Add appends one message, the concatenation of parts. A part of over a MiB is not copied, so the caller must never
// modify it.
func (a *Aside) Add(parts ...[]byte) {
	a.header = appendAsideHeader(a.header[:0], parts)
	a.log.write(a.header)
	for _, part := range parts {
		if len(part) > asideCopiedMax {
			a.log.link(part)
		} else {
			a.log.write(part)
		}
	}
	a.log.write(a.header[len(a.header)-len("\r\n"):])
}

// Lend is Add without any copy, so the caller must never modify parts.
func (a *Aside) Lend(parts ...[]byte) {
	for _, part := range AppendAside(nil, parts...) {
		a.log.link(part)
	}
}

// link appends data like write, but without a copy: the slice becomes a block.
func (h *History) link(data []byte) {
	b := &block{start: h.offset, data: data, isLent: true}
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
func (a *Aside) Seal(offset int64) (hasGrown bool) {
	a.sealedLog.Store(a.log.offset)
	a.sealedStream.Store(offset)
	a.log.trim()
	return a.log.TakeGrown()
}

// Sealed returns the offsets that the last [Aside.Seal] recorded. Once a reader has sent this log's messages as far as
// the result log, it may send the replication stream as far as the result stream.
func (a *Aside) Sealed() (stream, log int64) {
	// Load stream first: a concurrent Seal can then make log newer than stream, but never older.
	stream = a.sealedStream.Load()
	return stream, a.sealedLog.Load()
}

// Read returns a reader that starts at the current end of the log.
func (a *Aside) Read() *Reader { return a.log.Read(a.log.offset) }

// End releases a reader of the log; see [History.End].
func (a *Aside) End(r *Reader) { a.log.End(r) }

// Age frees the log's unused spare blocks; see [History.Age].
func (a *Aside) Age() { a.log.Age() }
