package index

import (
	"math/bits"

	"valkey/store/mem"
)

// entryUnits is how much of an entry is fetched: 96 bytes hold a usual key with a small value, in three cache lines at
// most.
const entryUnits = 96 / 8

// Lookahead prefetches the memory of many lookups at once: first their buckets, then their entries.
//
// A prefetch stays in the processor's instruction window until its address is translated, which takes as long as a
// cache miss. Misses therefore overlap only if few instructions lie between them, so all addresses of one level are
// collected before any is prefetched. The zero value is ready to use.
type Lookahead struct {
	buckets []mem.Ref
	// tags[i] is the tag to search for in buckets[i].
	tags  []byte
	lines []mem.Ref
}

// Add queues a lookup of hash in x. It does nothing while the index is so small that its entries are likely cached
// anyway. The index must not change before Fetch.
func (l *Lookahead) Add(x *Partitioned, hash uint64) {
	if x.Len() < prefetchEntries {
		return
	}
	if ix := x.In(hash); ix.count > 0 {
		l.buckets, l.tags = append(l.buckets, ix.refOf(ix.home(hash))), append(l.tags, tagOf(hash))
	}
}

// Len returns how many lookups are queued for Fetch.
func (l *Lookahead) Len() int { return len(l.buckets) }

// Fetch prefetches the start of each entry whose tag matches a queued lookup, and empties the queue.
func (l *Lookahead) Fetch(a *mem.Arena) {
	if len(l.buckets) == 1 { // A single lookup has no other misses to overlap with.
		l.buckets, l.tags = l.buckets[:0], l.tags[:0]
	}
	for len(l.buckets) > 0 {
		a.PrefetchAll(l.buckets)
		lines, linked := l.lines[:0], 0
		for i, r := range l.buckets {
			b, tag := mem.At[bucket](a, r), l.tags[i]
			m := b.match(tag)
			if m == 0 && b.linked() {
				l.buckets[linked], l.tags[linked] = b.next(), tag
				linked++
			}
			for ; m != 0; m &= m - 1 {
				entry := b.ref(bits.TrailingZeros32(m))
				lines = append(lines, entry, entry+bucketUnits, entry+entryUnits-1)
			}
		}
		a.PrefetchAll(lines)
		l.buckets = l.buckets[:linked]
		l.tags = l.tags[:linked]
		l.lines = lines
	}
}
