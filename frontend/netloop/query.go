package netloop

import (
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// A connection's query buffer, Conn.in, holds what was received and is not executed: the part of a torn request, or
// what a held connection goes on receiving. A client whose requests arrive whole never has one: they are parsed where
// the loop's shared buffer received them. A buffer once made is kept, because a client that tears one request tears
// others, until the sweep finds the client idle or the buffer larger than it needs.
//
// A large one is mapped and not on the heap: it grows without being copied and, when it goes, is gone at once instead
// of at the collector's leisure. One for a big argument is a loan, if the handler has one to give.

// keep makes rest, which lies in the shared buffer, the contents of c's query buffer.
func (l *Loop) keep(c *Conn, rest []byte) {
	c.in, c.start = c.in[:0], 0
	if !l.reserve(c, len(rest), c.parser.Want()) {
		l.resize(c, len(rest))
	}
	c.in = append(c.in, rest...)
	l.publishQuery(c)
}

// consume takes n bytes off the front of c's query buffer.
func (l *Loop) consume(c *Conn, n int) {
	if c.loan != nil && n > 0 {
		l.endLoan(c, n)
		return
	}
	c.start += n
	if c.start == len(c.in) {
		c.in, c.start = c.in[:0], 0
	}
	l.publishQuery(c)
}

// reserve sees to room in c's query buffer for used bytes and some of what is expected behind them: want bytes, or an
// amount that nobody knows if want is 0. An announced length is believed up to queryTrusted; beyond it the buffer is at
// most twice what was received, so a lie about 512 MB costs its sender the sending. Room that is there is used up
// before the buffer grows, so that the work is linear however large the request becomes. It reports false if there is
// no memory for that.
func (l *Loop) reserve(c *Conn, used, want int) bool {
	l.borrow(c)
	some, size := min(want, readMax), used+want
	if want == 0 {
		some, size = queryMin/2, max(2*used, used+queryMin/2)
	}
	size = max(min(size, max(2*used, queryTrusted)), queryMin)
	inLoan := c.loan != nil && used < len(c.loan.buf)
	if inLoan {
		some, size = min(some, len(c.loan.buf)-used), min(size, len(c.loan.buf))
	}
	switch {
	case cap(c.in)-c.start-used >= some:
	case cap(c.in)-used >= some:
		c.in = c.in[:copy(c.in, c.in[c.start:])]
		c.start = 0
	case !inLoan && !l.mayMap(c, size):
		return false
	default:
		l.resize(c, size)
	}
	return true
}

// mayMap reports whether the allowance has room for c's query buffer to grow to a size.
func (l *Loop) mayMap(c *Conn, size int) bool {
	if size < mappedMin || l.server.allowance == nil {
		return true
	}
	if c.mapped {
		size -= cap(c.in)
	}
	return size <= l.server.allowance()
}

// resize moves what c's query buffer holds into one of another size, which must have room for it; 0 frees it.
func (l *Loop) resize(c *Conn, size int) {
	old := c.in
	if c.start > 0 {
		old = old[:copy(old, old[c.start:])]
	}
	c.in, c.start = l.moved(c, old, size), 0
	if size > queryMin && c.lists.add(inGrown) {
		l.grown = append(l.grown, c)
	}
	switch {
	case size > 0 && c.bufferPos < 0:
		c.bufferPos = int32(len(l.buffered))
		l.buffered = append(l.buffered, c)
	case size == 0 && c.bufferPos >= 0:
		last := len(l.buffered) - 1
		other := l.buffered[last]
		l.buffered[c.bufferPos], other.bufferPos = other, c.bufferPos
		l.buffered[last] = nil
		l.buffered = l.buffered[:last]
		c.bufferPos = -1
		c.hadBig = false
	}
	l.publishQuery(c)
}

// moved returns a buffer of the wanted size with the contents of old, which is used no more. Conn.mapped tells which
// kind of memory c has.
func (l *Loop) moved(c *Conn, old []byte, size int) []byte {
	if ln := c.loan; ln != nil {
		if size > 0 && size <= len(ln.buf) {
			return ln.buf[:len(old):size]
		}
		c.loan = nil
		defer ln.giveBack()
	}
	was := c.mapped
	if size >= mappedMin {
		var b []byte
		var err error
		if was {
			b, err = unix.Mremap(old[:cap(old)], size, unix.MREMAP_MAYMOVE)
		} else if b, err = unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE,
			unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_NORESERVE); err == nil {
			copy(b, old)
		}
		if err == nil {
			c.mapped = true
			return b[:len(old)]
		}
		// No mappings left, perhaps: the heap will do.
	}
	var b []byte
	if size > 0 {
		b = append(make([]byte, 0, size), old...)
	}
	if was {
		unmap(old[:cap(old)])
		c.mapped = false
	}
	return b
}

// Retain keeps the arguments of the command that was taken last valid until release is called, from any goroutine: the
// connection gives up its query buffer. size is the command's. Retain returns nil where a copy of the arguments is
// cheaper. It belongs to the handler's Run.
func (c *Conn) Retain(size int) (release func()) {
	l := c.loop
	if size < mappedMin || !c.mapped && c.loan == nil {
		return nil
	}
	t := &l.touched[slices.IndexFunc(l.touched, func(t touch) bool { return t.conn == c })]
	if !t.own || len(t.data)-c.taken > size {
		return nil
	}
	t.own = false // carryOver copies what follows the command
	free := l.takeBuffer(c)
	var released atomic.Bool // by one of the two: the caller and the round
	release = func() {
		if released.Swap(true) {
			l.server.group.Go(free) // owned by Run; ends by itself, after some 50 µs per MB
		}
	}
	l.done = append(l.done, release)
	return release
}

func unmap(mapping []byte) {
	_ = unix.Munmap(mapping) // cannot fail: it is ours and whole
}

// publishQuery stores what other goroutines may ask for; mostly nothing has changed. What they see as used is what
// nobody has understood yet; the arguments before it are the client's memory, too, and count in the capacity.
func (l *Loop) publishQuery(c *Conn) {
	c.peak = max(c.peak, c.queued())
	used := c.queued() - min(c.parser.Parsed(), c.queued())
	if int64(used) != c.queryUsed.Load() {
		c.queryUsed.Store(int64(used))
	}
	capacity := int64(cap(c.in))
	if c.stream != nil { // A socket's unread bytes are the kernel's, but these are ours.
		capacity += int64(c.stream.waiting.Unread())
	}
	if capacity != c.queryCap.Load() {
		c.queryCap.Store(capacity)
	}
}

// sweep takes memory back from query buffers: all that is not needed from a connection that has been idle, and from a
// busy one what its last peak did not come near.
func (l *Loop) sweep() {
	l.sweeps++
	if cap(l.argv) > argvKept && l.sweeps-l.argvUsedAt > 2 {
		l.argv = nil
	}
	if l.server.sweepPaused.Load() {
		return
	}
	copied := 0
	for range min(sweepMax, len(l.buffered)) {
		if copied >= sweepBytesMax {
			return
		}
		if l.sweepPos >= len(l.buffered) {
			l.sweepPos = 0
			if len(l.buffered) == 0 {
				return
			}
		}
		c := l.buffered[l.sweepPos]
		// An argument that is on its way needs the room that was made for it.
		peak := max(c.peak, min(c.queued()+c.parser.Want(), cap(c.in)))
		c.peak = c.queued()
		switch {
		case l.sweeps-c.activeAt > idleSweeps:
			if c.queued() < cap(c.in)-cap(c.in)/sweepGainParts {
				copied += c.queued()
				l.resize(c, c.queued())
			}
		case cap(c.in) > 2*queryMin && peak < cap(c.in)/2:
			copied += c.queued()
			l.resize(c, max(peak, queryMin))
		}
		l.sweepPos++
	}
}
