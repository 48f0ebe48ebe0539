package netloop

import (
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// tap lets any event loop flush a replica connection's pending stream (its Source) to the socket. A loop flushes the
// taps before it sends replies, so a command is in every replica's socket before its client is answered, whichever
// loops serve the replicas. Waiting for the other loops instead would cost two wake-ups per round. Errors and full
// sockets are left to the connection's own loop, which Pull wakes.
type tap struct {
	conn *Conn
	// pulls counts the calls of Conn.Pull. served is the value of pulls as of the last drain; if the two are equal, there
	// is nothing new to write.
	pulls, served atomic.Uint64

	// Only the connection's loop uses held and listed.
	held   bool // The connection's loop holds mu.
	listed bool // The tap is in Server.taps.

	// mu guards the source, the writing side of the socket and of TLS, and the fields below.
	mu sync.Mutex
	// open says that other loops may write: the socket is alive, and no other output must go before the Source's bytes.
	open bool
	// records holds the TLS records that another loop has encrypted but could not write, because the socket was full.
	records []byte
}

// hold locks c's [tap], through which other event loops write to c's socket, until letGo. It returns nil if c has no
// tap, because it has never had a [Source].
func (c *Conn) hold() *tap {
	t := c.tap.Load()
	if t == nil || t.held {
		return t
	}
	t.mu.Lock()
	t.held = true
	if len(t.records) > 0 {
		c.tls.out = append(c.tls.out, t.records...)
		t.records = t.records[:0]
	}
	return t
}

// letGo unlocks the tap after hold. It does nothing if a nested call has already unlocked it.
func (t *tap) letGo() {
	if !t.held {
		return
	}
	c := t.conn
	// A connection that is a stream of a multiplexed link can be written only by its own loop.
	alive := c.flow.Streams() && c.stream == nil
	t.open, t.held = alive && c.sentAll(), false
	t.mu.Unlock()
	if alive != t.listed {
		t.listed = alive
		c.loop.server.taps.set(t, alive)
	}
}

// tapList is a copy-on-write set of taps, so that each round can read it without a lock.
type tapList struct{ all atomic.Pointer[[]*tap] }

func (l *tapList) set(t *tap, listed bool) {
	for {
		var next []*tap
		old := l.all.Load()
		if old != nil {
			next = slices.DeleteFunc(slices.Clone(*old), func(o *tap) bool { return o == t })
		}
		if listed {
			next = append(next, t)
		}
		if l.all.CompareAndSwap(old, &next) {
			return
		}
	}
}

// flushTaps writes the pending Source data of other loops' connections, if this loop is about to send replies.
func (l *Loop) flushTaps() {
	all := l.server.taps.all.Load()
	if all == nil || len(l.flushes) == 0 {
		return
	}
	for _, t := range *all {
		if t.conn.loop != l && t.served.Load() != t.pulls.Load() {
			l.tally.writes += t.drain(l.sourceShare())
		}
	}
}

// drain writes up to budget bytes from the Source, and returns the number of system calls.
func (t *tap) drain(budget int) (writes uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	pulls, source := t.pulls.Load(), t.conn.source.Load()
	for ; t.open && source != nil && budget > 0; writes++ {
		b := source.Next(min(budget, flushMax))
		if len(b) == 0 {
			break
		}
		n, whole := t.write(b)
		if n > 0 {
			source.Sent(n)
			budget -= n
		}
		if !whole {
			t.open = false
			t.conn.Pull()
		}
	}
	t.served.Store(pulls)
	return writes
}

// write writes a prefix of b, and returns its length. whole is false if the socket is full or has failed.
func (t *tap) write(b []byte) (n int, whole bool) {
	c := t.conn
	if c.tls == nil {
		n = writeOnce(c.fd, b)
		return n, n == len(b)
	}
	c.tls.divert = &t.records
	n, err := c.tls.conn.Write(b[:min(len(b), sealMax)])
	c.tls.divert = nil
	t.records = slices.Delete(t.records, 0, writeOnce(c.fd, t.records))
	return n, err == nil && len(t.records) == 0
}

// writeOnce makes one write to a socket, and returns the number of bytes written, which is 0 after an error.
func writeOnce(fd int32, b []byte) int {
	for len(b) > 0 {
		if n, errno := sockets.Write(fd, b); errno == 0 {
			return n
		} else if errno != unix.EINTR {
			break
		}
	}
	return 0
}
