package repl

import (
	"strconv"
	"sync/atomic"
)

// AsideCommand and one argument are a message that a primary sends between two commands of its stream. It counts for no
// offset.
const AsideCommand = "ASIDE"

// asideKept is how many bytes of messages an Aside keeps that no reader needs. It sets the size of the blocks.
const asideKept = 256 << 10

// Aside is a log of messages that must reach a replica before the part of the stream that was made with them. So its
// readers take the stream only as far as it is sealed. All methods but Sealed want the engine lock.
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

// AppendAside appends a message that is made of parts, in wire form.
func AppendAside(b []byte, parts ...[]byte) []byte {
	b = appendAsideHeader(b, parts)
	for _, part := range parts {
		b = append(b, part...)
	}
	return append(b, "\r\n"...)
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

// Add adds a message that is made of parts. One of over a MiB is not copied, and must never change.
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

// link is write for bytes that become a block themselves.
func (h *History) link(data []byte) {
	b := &block{start: h.offset, data: data}
	b.used.Store(int64(len(data)))
	h.tail.next.Store(b)
	h.setTail(b)
	h.offset += int64(len(data))
	h.bytes += int64(len(data))
	h.memory += b.memory()
}

// Seal says that the log has all messages for the stream up to an offset, which lies between two commands. It reports
// whether messages have been added since the last call.
func (a *Aside) Seal(offset int64) (hasGrown bool) {
	a.sealedLog.Store(a.log.offset)
	a.sealedStream.Store(offset)
	a.log.trim()
	return a.log.TakeGrown()
}

// Sealed returns how far a reader may take the stream, once it has taken the log up to the other offset.
func (a *Aside) Sealed() (stream, log int64) {
	stream = a.sealedStream.Load() // It comes first, as the log may be further than that needs, but never behind.
	return stream, a.sealedLog.Load()
}

// Read begins to read at the end of the log.
func (a *Aside) Read() *Reader { return a.log.Read(a.log.offset) }

// End is History.End.
func (a *Aside) End(r *Reader) { a.log.End(r) }

// Age is History.Age.
func (a *Aside) Age() { a.log.Age() }
