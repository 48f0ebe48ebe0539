package netloop

import (
	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Source supplies output that the connection does not own, such as the replication stream, which many connections send
// from different offsets. One loop at a time pulls from it, outside the handler's locks, whenever the output queued
// with Send is all written. So the only copy of a byte is the kernel's, however many connections send it.
type Source interface {
	// Next returns up to limit bytes to write next, or none if there are none now. The bytes must stay unchanged until
	// Sent consumes them.
	Next(limit int) []byte

	// Sent consumes the first n bytes that Next has returned.
	Sent(n int)
}

// sourceBox wraps a Source, so that it can be stored in an atomic.Pointer.
type sourceBox struct{ Source }

// SetSource makes the connection send the bytes of s from now on; nil stops that. Any goroutine may call it, but the
// loop may still be in the middle of a pull from the previous source.
func (c *Conn) SetSource(s Source) {
	if s == nil {
		c.source.Store(nil)
		return
	}
	c.tap.CompareAndSwap(nil, &tap{conn: c})
	c.source.Store(&sourceBox{s})
	c.Pull()
}

// Pull tells the loop that the connection's Source may have more. Any goroutine may call it.
func (c *Conn) Pull() {
	if t := c.tap.Load(); t != nil {
		t.pulls.Add(1)
	}
	if c.pulled.CompareAndSwap(false, true) {
		c.loop.inbox.pull(c)
	}
}

// flushPulled writes to the connections whose sources may have more.
func (l *Loop) flushPulled() {
	l.pulled = l.inbox.takePulled(l.pulled[:0])
	for i, c := range l.pulled {
		l.pulled[i] = nil
		c.pulled.Store(false) // cleared before the Source is read, so that a later Pull queues c again
		l.flushNow(c)
	}
}

// sourceShare returns how many bytes of a Source the loop may write to one socket per iteration. The limit grows with
// the input just received, all of which may have entered the replication stream. With a fixed limit, a replica would
// fall behind large writes on any network.
func (l *Loop) sourceShare() int { return flushMax + int(l.tally.received-l.receivedBefore[1]) }

// flushSource writes up to budget bytes from c's Source. It returns false if the socket has failed.
func (l *Loop) flushSource(c *Conn, budget int) bool {
	c.sourceFull = false
	box := c.source.Load()
	if box == nil || !c.flow.Streams() {
		return true
	}
	for budget > 0 {
		b := box.Next(min(budget, flushMax))
		if len(b) == 0 {
			return true
		}
		n, errno := sockets.Write(c.fd, b)
		switch errno {
		case 0:
			box.Sent(n)
			budget -= n
			l.tally.writes++
		case unix.EINTR:
		case unix.EAGAIN:
			c.sourceFull = true
			c.noteFullSocket()
			return true
		default:
			l.losePeer(c)
			return false
		}
	}
	c.sourceFull = true // The round's budget is used up; watching for EPOLLOUT resumes it at once.
	return true
}
