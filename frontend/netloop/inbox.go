package netloop

import (
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// inbox is how other goroutines pass work to a loop. Its lists are bounded by the number of connections, since none is
// in a list twice.
type inbox struct {
	eventfd int
	// waiting and full prevent lost wake-ups. The loop sets waiting and then checks full; a sender sets full and then
	// checks waiting. At least one sees the other's flag, and the eventfd is written only if the loop is waiting.
	waiting atomic.Bool
	full    atomic.Bool
	mu      struct {
		sync.Mutex
		fresh    []*Conn // accepted, not yet opened
		notified []*Conn
		pulled   []*Conn // their Source may have more to send
		shut     bool    // no more wake-ups, as the eventfd is being closed
	}
}

// notify adds a connection whose Notify was called.
func (b *inbox) notify(c *Conn) {
	b.mu.Lock()
	b.mu.notified = append(b.mu.notified, c)
	b.mu.Unlock()
	b.wake()
}

// pull queues a connection whose [Source] may have more output to send, and wakes the loop.
func (b *inbox) pull(c *Conn) {
	b.mu.Lock()
	b.mu.pulled = append(b.mu.pulled, c)
	b.mu.Unlock()
	b.wake()
}

// adopt adds a connection that the loop is to serve from now on.
func (b *inbox) adopt(c *Conn) {
	b.mu.Lock()
	b.mu.fresh = append(b.mu.fresh, c)
	b.mu.Unlock()
	b.wake()
}

// wake ends the loop's wait, or keeps it from beginning one.
func (b *inbox) wake() {
	b.full.Store(true)
	if b.waiting.CompareAndSwap(true, false) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if !b.mu.shut {
			one := [8]byte{1}
			_, _ = unix.Write(b.eventfd, one[:]) // cannot fail: the counter is far from its limit
		}
	}
}

// shut ends wake-ups, so that the eventfd can be closed. It returns the connections that were never opened.
func (b *inbox) shut() []*Conn {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mu.shut = true
	fresh := b.mu.fresh
	b.mu.fresh = nil
	return fresh
}

// closeFresh closes the connections that were never opened, after the loop has ended.
func (b *inbox) closeFresh() {
	for _, c := range b.shut() {
		_ = unix.Close(int(c.fd))
	}
}

// takeNotified moves the notified connections to the end of dst.
func (b *inbox) takeNotified(dst []*Conn) []*Conn {
	if !b.full.Load() {
		return dst
	}
	b.mu.Lock()
	from := len(dst)
	dst = append(dst, b.mu.notified...)
	clear(b.mu.notified)
	b.mu.notified = b.mu.notified[:0]
	b.lookLocked()
	b.mu.Unlock()
	// Once the flag is cleared, Notify queues the connection again, so no later change is missed.
	open := dst[:from]
	for _, c := range dst[from:] {
		c.notified.Store(false)
		if !c.flow.Closed() {
			open = append(open, c)
		}
	}
	return open
}

// takeFresh removes and returns the new connections that the event loop has yet to start serving.
func (b *inbox) takeFresh() []*Conn {
	if !b.full.Load() {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	fresh := b.mu.fresh
	b.mu.fresh = nil
	b.lookLocked()
	return fresh
}

// takePulled moves the connections whose sources may have more to the end of dst.
func (b *inbox) takePulled(dst []*Conn) []*Conn {
	if !b.full.Load() {
		return dst
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	dst = append(dst, b.mu.pulled...)
	clear(b.mu.pulled)
	b.mu.pulled = b.mu.pulled[:0]
	b.lookLocked()
	return dst
}

// lookLocked clears full if all lists are empty.
func (b *inbox) lookLocked() {
	if len(b.mu.fresh) == 0 && len(b.mu.notified) == 0 && len(b.mu.pulled) == 0 {
		b.full.Store(false)
	}
}
