package netloop

import (
	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// queueFlush schedules c's output to be written at the end of the round.
func (l *Loop) queueFlush(c *Conn) {
	if c.lists.add(inFlush) {
		l.flushes = append(l.flushes, c)
	}
}

// flushAll writes the output of all connections and multiplexed links that were queued during this iteration of the
// loop.
func (l *Loop) flushAll() {
	for i, c := range l.flushes {
		l.flushes[i] = nil
		if c.lists.has(inFlush) { // Otherwise it has been flushed since it was queued.
			l.flushNow(c)
		}
	}
	l.flushes = l.flushes[:0]
	l.flushLinks()
}

// flushNow writes c's output, unless its socket is known to be full; epoll then reports when it is writable again.
func (l *Loop) flushNow(c *Conn) {
	c.lists.remove(inFlush)
	if c.events&unix.EPOLLOUT == 0 {
		l.flush(c)
	}
	if c.out.bytes > 0 && (c.stream == nil || c.stream.mustWait()) {
		c.out.tighten(l.recycle)
	}
}

// flush writes until c's queue and Source are empty, the socket is full, or c has used up its write budget for the
// round.
func (l *Loop) flush(c *Conn) {
	if !c.flow.Writes() {
		return
	}
	if c.stream != nil {
		l.flushStream(c.stream)
		return
	}
	if t := c.hold(); t != nil {
		defer t.letGo()
	}
	if c.tls != nil {
		l.flushSecure(c)
		return
	}
	budget := flushMax
	for c.out.bytes > 0 && budget > 0 {
		n, errno := l.write(c)
		if errno != 0 {
			if errno == unix.EINTR {
				continue
			}
			if errno == unix.EAGAIN {
				break
			}
			l.losePeer(c)
			return
		}
		budget -= n
		c.out.advance(n, l.recycle)
		c.bytesOut.Add(uint64(n))
		l.tally.written += uint64(n)
		l.tally.writes++
	}
	c.publishUnsent()
	if c.out.bytes == 0 && !l.flushSource(c, l.sourceShare()) {
		return
	}
	l.follow(c)
}

func (l *Loop) write(c *Conn) (n int, errno unix.Errno) {
	if len(c.out.rest) == 0 {
		c.out.offer(1)
		return sockets.Write(c.fd, c.out.first.bytes[c.out.sent:])
	}
	iov := c.out.vectors(l.iov[:0])
	c.out.offer(min(len(iov), chunksOffered))
	n, errno = rawWritev(c.fd, iov)
	clear(iov)
	return n, errno
}

// recycle disposes of a finished chunk. It schedules the chunk's done callback, and keeps its buffer for reuse within
// the limits recycledMax and recycledBytes.
func (l *Loop) recycle(c chunk) {
	if c.done != nil {
		l.done = append(l.done, c.done)
	}
	buf := c.bytes
	if !c.piece && cap(buf) <= recycledMax && l.spareBytes+cap(buf) <= recycledBytes {
		l.spares = append(l.spares, buf[:0])
		l.spareBytes += cap(buf)
	}
}

// endShared runs the callbacks in l.done, which release the shared chunks that were sent or dropped.
func (l *Loop) endShared() {
	for i, done := range l.done {
		l.done[i] = nil
		done()
	}
	l.done = l.done[:0]
}

// recycled returns a spare reply buffer, or nil.
func (l *Loop) recycled() []byte {
	last := len(l.spares) - 1
	if last < 0 {
		return nil
	}
	buf := l.spares[last]
	l.spares[last] = nil
	l.spares = l.spares[:last]
	l.spareBytes -= cap(buf)
	return buf
}
