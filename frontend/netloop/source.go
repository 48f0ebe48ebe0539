package netloop

import (
	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Source feeds a connection bytes that are not its own: those of a stream that many connections send, each from its
// own place in it. One loop at a time pulls from it, outside the handler's locks, whenever nothing that was queued
// with Send is left to write, so a byte is copied once, by the kernel, however many connections send it.
type Source interface {
	// Next gives what is to be written next, at most limit bytes; nothing if there is none now. The bytes stay as they
	// are until Sent takes them.
	Next(limit int) []byte

	// Sent takes n bytes off what Next gave.
	Sent(n int)
}

// sourceBox lets an interface be changed in one step.
type sourceBox struct{ Source }

// SetSource has the connection send what a source has, from now on; nil ends that. Any goroutine may call it; the loop
// may be in the middle of a pull from the source that was set before.
func (c *Conn) SetSource(s Source) {
	if s == nil {
		c.source.Store(nil)
		return
	}
	c.tap.CompareAndSwap(nil, &tap{conn: c})
	c.source.Store(&sourceBox{s})
	c.Pull()
}

// Pull says that the source may have more. Any goroutine may call it.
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
		c.pulled.Store(false) // before the source is asked: what comes later makes a new entry
		l.flushNow(c)
	}
}

// sourceShare is how much of a source the loop writes to one socket in a round. What the loop has just received may
// all have entered the source, so with a fixed share a replica would fall behind large writes on any network.
func (l *Loop) sourceShare() int { return flushMax + int(l.tally.received-l.receivedBefore[1]) }

// flushSource writes what c's source has, up to a budget. It returns false if the socket has failed.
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
	c.sourceFull = true // it has had its share of the round; epoll brings it back at once
	return true
}
