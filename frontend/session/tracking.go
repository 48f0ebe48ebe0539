package session

import (
	"slices"
	"strings"
)

// Tracking is what CLIENT TRACKING has set for a client.
type Tracking struct {
	Redirect  uint64 // id of the client that gets the invalidations; 0 for the client itself
	Broadcast bool
	OptIn     bool
	OptOut    bool
	NoLoop    bool
	Caching   bool     // CLIENT CACHING preceded the current command
	Broken    bool     // an invalidation could not be sent, because the Redirect client is gone
	Prefixes  []string // BCAST prefixes, sorted; none is a prefix of another, except ""

	bytes int // memory counted for Prefixes
}

// Remembers reports whether the keys that the client's current command reads are to be tracked.
func (t *Tracking) Remembers() bool {
	return !t.Broadcast && (!t.OptIn || t.Caching) && (!t.OptOut || !t.Caching)
}

// Redirection returns the id of the client that gets c's invalidations: 0 for c itself, and -1 if tracking is off.
func (c *Client) Redirection() int64 {
	if c.Tracking == nil {
		return -1
	}
	return int64(c.Tracking.Redirect)
}

// Track switches tracking on for a client, or changes its options. prefixes are added to the client's existing ones; in
// broadcast mode, an empty list means all keys.
func (f *Front) Track(c *Client, t *Tracking, prefixes []string) {
	if old := c.Tracking; old != nil {
		t.Caching = old.Caching
		t.Prefixes = old.Prefixes
		t.bytes = old.bytes
	}
	c.Tracking = t
	if to := f.Clients.ByID(t.Redirect); to != nil && to.Kept != nil {
		to.Kept.Target = true
		to.Wake() // The redirect target's session state has changed, and must be sent to its front port.
	} else if to != nil {
		// Keep c on this server: the target cannot move with it, and elsewhere the target's id would be another client's.
		c.Pin()
	}
	if !c.tracked {
		c.tracked = true
		f.Trackers.Known++
	}
	if t.Broadcast && len(prefixes) == 0 && !slices.Contains(t.Prefixes, "") {
		prefixes = []string{""}
	}
	for _, p := range prefixes {
		t.Prefixes = append(t.Prefixes, f.Trackers.join(c, p))
		t.bytes += prefixBytes + max(0, len(p)-prefixFree)
	}
	slices.Sort(t.Prefixes)
}

// Untrack switches tracking off for a client.
func (f *Front) Untrack(c *Client) {
	if c.Tracking == nil {
		return
	}
	for _, p := range c.Tracking.Prefixes {
		f.Trackers.leave(c, p)
	}
	c.Tracking = nil
}

// Overlap finds the first of prefixes that overlaps another, which would report a key twice. Two prefixes overlap if
// one begins with the other. other is one of the client's existing prefixes if had is set, and otherwise a later
// element of prefixes.
func (t *Tracking) Overlap(prefixes []string) (prefix, other string, had, found bool) {
	first := firstOverlap(prefixes)
	if t != nil {
		for _, p := range prefixes[:min(first+1, len(prefixes))] {
			if at := t.overlapping(p); at >= 0 {
				return p, t.Prefixes[at], true, true
			}
		}
	}
	if first == len(prefixes) {
		return "", "", false, false
	}
	prefix = prefixes[first]
	at := slices.IndexFunc(prefixes[first+1:], func(p string) bool { return overlap(prefix, p) })
	return prefix, prefixes[first+1+at], false, true
}

// overlapping returns the index of the first of t.Prefixes that overlaps p, or -1. They are sorted and do not overlap
// each other, so only the empty prefix and the neighbors of p's sorted position can.
func (t *Tracking) overlapping(p string) int {
	at, _ := slices.BinarySearch(t.Prefixes, p)
	for _, i := range [...]int{0, at - 1, at} {
		if i >= 0 && i < len(t.Prefixes) && overlap(t.Prefixes[i], p) {
			return i
		}
	}
	return -1
}

// firstOverlap returns the index of the first prefix that overlaps a later one, or len(prefixes). The list may be very
// long, so it avoids comparing all pairs: in sorted order, a string comes after all of its prefixes.
func firstOverlap(prefixes []string) int {
	order := make([]int, len(prefixes))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return strings.Compare(prefixes[i], prefixes[j]) })
	type link struct {
		text string
		// least is the lowest index in prefixes among text and the strings that are its prefixes.
		least int
	}
	first, chain := len(prefixes), []link(nil) // Each text in chain is a prefix of the next.
	for _, i := range order {
		p := prefixes[i]
		for len(chain) > 0 && !strings.HasPrefix(p, chain[len(chain)-1].text) {
			chain = chain[:len(chain)-1]
		}
		least := i
		if len(chain) > 0 {
			least = min(least, chain[len(chain)-1].least)
			first = min(first, least)
		}
		chain = append(chain, link{p, least})
	}
	return first
}

func overlap(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
