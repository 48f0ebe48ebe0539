package repl

import (
	"sync"
	"sync/atomic"
)

// Feed is a source of bytes for an [Outlet]: a Reader, an RDB file, or a snapshot in progress. Next and Sent work as in
// netloop.Source.
type Feed interface {
	Next(limit int) []byte
	Sent(n int)
}

// Outlet is the output of one replica's connection: first any text queued by Say, then the bytes of the current Feed.
// It implements netloop.Source. Say and Switch may be called from any goroutine.
type Outlet struct {
	mu struct {
		sync.Mutex // held briefly, and never during a call of the feed
		said       []byte
		feed       Feed
	}
	// from is the feed whose bytes Next last returned, or nil if they came from Say. Only the goroutine that calls Next
	// uses it.
	from  Feed
	taken atomic.Uint64
	total *atomic.Uint64

	// withheld points to the History's flag that pauses the feeds of all outlets; see [History.Withhold].
	withheld *atomic.Bool
}

// NewOutlet returns an empty outlet. The number of bytes that it sends is added to total.
func (h *History) NewOutlet(total *atomic.Uint64) *Outlet {
	return &Outlet{total: total, withheld: &h.withheld}
}

// Say queues text, to be sent before any more bytes of the feed. It must not be called while the feed is in the middle
// of a command or a snapshot.
func (o *Outlet) Say(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mu.said = append(o.mu.said, text...)
}

// Switch replaces the outlet's feed with f, which may be nil.
func (o *Outlet) Switch(f Feed) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mu.feed = f
}

// Next returns up to limit bytes to send.
func (o *Outlet) Next(limit int) []byte {
	o.mu.Lock()
	said, feed := o.mu.said, o.mu.feed
	o.mu.Unlock()
	if len(said) > 0 {
		o.from = nil
		return said[:min(len(said), limit)]
	}
	o.from = feed
	if feed == nil {
		return nil
	}
	b := feed.Next(limit)
	// Check after reading the feed: the flag is set before any bytes that must not be sent yet reach the feed.
	if o.withheld.Load() {
		return nil
	}
	return b
}

// Sent consumes n of the bytes that Next returned.
func (o *Outlet) Sent(n int) {
	o.taken.Add(uint64(n))
	o.total.Add(uint64(n))
	if o.from != nil {
		o.from.Sent(n)
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.said = o.mu.said[n:]; len(o.mu.said) == 0 {
		o.mu.said = nil
	}
}

// Empty reports whether all text queued by Say has been sent.
func (o *Outlet) Empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.mu.said) == 0
}

// Taken returns the total bytes sent.
func (o *Outlet) Taken() uint64 { return o.taken.Load() }
