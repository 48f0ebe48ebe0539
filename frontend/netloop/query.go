package netloop

import (
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// A connection's query buffer, Conn.in, holds input that has not been executed: an incomplete request, or whatever
// arrives while the connection is held. A client whose requests arrive whole never has one, since they are parsed in
// the loop's shared buffer. A client that splits one request tends to split others, so the buffer is kept until a sweep
// finds the client idle or the buffer oversized.
//
// A large buffer is allocated with mmap, so that it grows without copying and is freed at once, without waiting for the
// garbage collector. A buffer for a big argument is borrowed from the handler (a loan) if possible.

// keep copies rest, which lies in the shared buffer, into c's query buffer, replacing its contents.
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

// reserve makes c's query buffer large enough for used bytes plus some of the want bytes expected next; want is 0 if
// the amount is unknown. An announced length is trusted up to queryTrusted. Beyond that the buffer is at most twice
// what was received, so a client must send much of 512 MB to get that much allocated. Existing capacity is used before
// the buffer grows, which keeps the work linear in the size of the request. reserve returns false if there is no
// memory.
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
	case !inLoan && (!l.mayMap(c, size) || !l.mayLeaveLoan(c)):
		return false
	default:
		l.resize(c, size)
	}
	return true
}

// mayLeaveLoan reports whether there is memory for the copy that c's query buffer needs if it has outgrown a loan.
func (l *Loop) mayLeaveLoan(c *Conn) bool {
	return c.loan == nil || l.server.mayReceive == nil || l.server.mayReceive(c.queued())
}

// mayMap reports whether Config.Allowance, the limit on memory-mapped buffers, lets c's query buffer grow to size
// bytes.
func (l *Loop) mayMap(c *Conn, size int) bool {
	if size < mappedMin || l.server.allowance == nil {
		return true
	}
	if c.mapped {
		size -= cap(c.in)
	}
	return size <= l.server.allowance()
}

// resize changes the capacity of c's query buffer to size, which must be enough for its contents. A size of 0 frees the
// buffer.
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

// moved returns a buffer of capacity size with the contents of old, which it frees. It updates c.mapped and c.loan to
// match the new memory.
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
		// Mapping failed, perhaps at the limit on mappings. Fall back to the heap.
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

// Retain keeps the arguments of the most recently taken command valid until release is called, from any goroutine. It
// does so by detaching the connection's query buffer. size is the command's Size. Retain returns nil if copying the
// arguments is cheaper. Call it only from the handler's Run.
func (c *Conn) Retain(size int) (release func()) {
	l := c.loop
	if size < mappedMin || !c.mapped && c.loan == nil {
		return nil
	}
	t := &l.touched[slices.IndexFunc(l.touched, func(t touch) bool { return t.conn == c })]
	if !t.own || len(t.data)-c.taken > size {
		return nil
	}
	t.own = false // makes carryOver copy the input that follows the command
	free := l.takeBuffer(c)
	var released atomic.Bool // The caller and the loop each call release; the second call frees the buffer.
	release = func() {
		if released.Swap(true) {
			l.server.group.Go(free) // Server.Run waits for this goroutine, which takes some 50 µs per MB.
		}
	}
	l.done = append(l.done, release)
	return release
}

func unmap(mapping []byte) {
	_ = unix.Munmap(mapping) // cannot fail: it is a whole mapping that we made
}

// publishQuery publishes the query buffer's sizes for Conn.QueryBuffer, storing only what has changed. Only unparsed
// bytes count as used; the parsed arguments before them are still counted in the capacity.
func (l *Loop) publishQuery(c *Conn) {
	c.peak = max(c.peak, c.queued())
	used := c.queued() - min(c.parser.Parsed(), c.queued())
	if int64(used) != c.queryUsed.Load() {
		c.queryUsed.Store(int64(used))
	}
	capacity := int64(cap(c.in))
	if c.stream != nil { // A multiplexed connection buffers its unread input here, not in the kernel.
		capacity += int64(c.stream.waiting.Unread())
	}
	if capacity != c.queryCap.Load() {
		c.queryCap.Store(capacity)
	}
}

// sweep shrinks query buffers. An idle connection's buffer shrinks to its contents; a busy connection's shrinks to its
// recent peak, if that was less than half of the capacity.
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
		// Keep the capacity that was reserved for an argument that is still arriving.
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
