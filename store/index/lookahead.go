package index

import (
	"math/bits"

	"valkey/store/mem"
)

// entryUnits is how much of an entry is fetched: 96 bytes hold a usual key with a small value, in three cache lines at
// most.
const entryUnits = 96 / 8

// Lookahead fetches the memory of many searches at once: their buckets, then their entries.
//
// A prefetch stays in the processor's window until its address is translated, which takes as long as a cache miss. So
// misses overlap only if few instructions lie between them, and each level's addresses are collected before any is
// asked for. The zero value is ready.
type Lookahead struct {
	buckets []mem.Ref
	tags    []byte // of the searches in those buckets
	lines   []mem.Ref
}

// Add announces a search. It does nothing while the index is so small that its entries are likely in a cache anyway.
// The index must not change before Fetch.
func (l *Lookahead) Add(x *Partitioned, hash uint64) {
	if x.Len() < prefetchEntries {
		return
	}
	if ix := x.In(hash); ix.count > 0 {
		l.buckets, l.tags = append(l.buckets, ix.refOf(ix.home(hash))), append(l.tags, tagOf(hash))
	}
}

// Len is how many searches wait for Fetch.
func (l *Lookahead) Len() int { return len(l.buckets) }

// Fetch asks for the beginning of each entry that the searches may mean, and forgets them.
func (l *Lookahead) Fetch(a *mem.Arena) {
	if len(l.buckets) == 1 { // it has nothing to overlap with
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
