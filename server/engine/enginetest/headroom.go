package enginetest

import "valkey/server/engine/reclaim"

// Headroom is a fake reclaim.Headroom, which has no memory limit until a test sets one.
type Headroom struct {
	reclaim.Boundless
	limited bool
	left    int
}

// Limit makes h grant only the given number of further bytes.
func (h *Headroom) Limit(bytes int) { h.limited, h.left = true, bytes }

// Heap implements reclaim.Headroom.
func (h *Headroom) Heap(n int) bool {
	if !h.limited {
		return true
	}
	if n > h.left {
		return false
	}
	h.left -= n
	return true
}

// Tight implements reclaim.Headroom.
func (h *Headroom) Tight() bool { return h.limited }

// Pages implements reclaim.Headroom.
func (h *Headroom) Pages(n int) bool { return h.Heap(n) }
