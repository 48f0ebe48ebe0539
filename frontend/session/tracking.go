package session

import (
	"slices"
	"strings"
)

// Tracking is what CLIENT TRACKING has set for a client.
type Tracking struct {
	Redirect  uint64 // who gets the messages; 0: the client itself
	Broadcast bool
	OptIn     bool
	OptOut    bool
	NoLoop    bool
	Caching   bool     // CLIENT CACHING came before
	Broken    bool     // there was a message for Redirect, which is gone
	Prefixes  []string // of the keys that Broadcast tells of, sorted; none begins with another but the empty one

	bytes int // that Prefixes takes
}

// Remembers reports whether the client wants to hear of changes of the keys that it reads now.
func (t *Tracking) Remembers() bool {
	return !t.Broadcast && (!t.OptIn || t.Caching) && (!t.OptOut || !t.Caching)
}

// Redirection is the client that gets the invalidation messages of this one: 0 itself, -1 none.
func (c *Client) Redirection() int64 {
	if c.Tracking == nil {
		return -1
	}
	return int64(c.Tracking.Redirect)
}

// Track switches tracking on for a client, or changes it. The prefixes come to those that it has; none are all keys.
func (f *Front) Track(c *Client, t *Tracking, prefixes []string) {
	if old := c.Tracking; old != nil {
		t.Caching = old.Caching
		t.Prefixes = old.Prefixes
		t.bytes = old.bytes
	}
	c.Tracking = t
	if to := f.Clients.ByID(t.Redirect); to != nil && to.Kept != nil {
		to.Kept.Target = true
		to.Wake() // Its front port needs the new state.
	} else if to != nil {
		c.Pin() // On another server that id would be another client's.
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

// Overlap finds the first of some prefixes that begins with another one or begins it, and that other one: one that
// the client has, or one that comes later in the list. A key would be told twice.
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

// overlapping is the place of the first prefix of the client that overlaps with another one, or -1. As none of them
// begins with another, it is a neighbor of that one's place, or the empty prefix.
func (t *Tracking) overlapping(p string) int {
	at, _ := slices.BinarySearch(t.Prefixes, p)
	for _, i := range [...]int{0, at - 1, at} {
		if i >= 0 && i < len(t.Prefixes) && overlap(t.Prefixes[i], p) {
			return i
		}
	}
	return -1
}

// firstOverlap is the place of the first prefix that overlaps with a later one, or behind the end. There may be very
// many, so they are not compared with one another: in their order, what begins a text stands before it.
func firstOverlap(prefixes []string) int {
	order := make([]int, len(prefixes))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return strings.Compare(prefixes[i], prefixes[j]) })
	type link struct {
		text  string
		least int // the first place in the list of this one and those that begin it
	}
	first, chain := len(prefixes), []link(nil) // each of the chain begins with the one before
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
