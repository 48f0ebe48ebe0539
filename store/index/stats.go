package index

import "fmt"

// histogramMax is the longest chain that a histogram tells apart.
const histogramMax = 50

// Stats describes the shape of an index.
type Stats struct {
	Entries int
	// Buckets counts the main buckets, without overflow buckets.
	Buckets int
	// Overflow counts the overflow buckets.
	Overflow int
	Bytes    int
	// Capacity is how many entries fit before the table grows.
	Capacity int

	// Longest is the length of the longest chain. It and Histogram are set only if Stats is asked to walk the table.
	Longest int
	// Histogram counts the chains of each length. The last element includes all longer chains.
	Histogram [histogramMax + 1]int
}

// Stats returns the shape of the index; walk asks for the fields that need a walk through it.
func (ix Index) Stats(walk bool) Stats {
	s := Stats{Entries: ix.count, Buckets: int(ix.buckets), Overflow: ix.overflow, Bytes: ix.Bytes(),
		Capacity: int(ix.buckets) * fillMax}
	if !walk {
		return s
	}
	for n := range ix.buckets {
		length := ix.length(ix.at(ix.refOf(n)))
		s.Longest = max(s.Longest, length)
		s.Histogram[min(length, histogramMax)]++
	}
	return s
}

// Check verifies the whole index and returns the first thing found wrong.
func (ix Index) Check() error {
	entries, overflow := 0, 0
	for n := range ix.buckets {
		b := ix.at(ix.refOf(n))
		for head := true; ; head = false {
			count := b.count()
			if count > slots || b.linked() && count != slots-1 || !head && count == 0 {
				return fmt.Errorf("index: bucket %d: a link of its chain has %d entries (linked: %v)", n, count, b.linked())
			}
			for slot := range count {
				hash := ix.hash(b.ref(slot))
				if ix.home(hash) != n || b[tagsAt+slot] != tagOf(hash) {
					return fmt.Errorf("index: bucket %d, slot %d: hash %x, tag %x", n, slot, hash, b[tagsAt+slot])
				}
			}
			entries += count
			if !b.linked() {
				break
			}
			overflow++
			b = ix.at(b.ref(slots - 1))
		}
	}
	if entries != ix.count || overflow != ix.overflow {
		return fmt.Errorf("index: counted %d entries, %d overflow buckets; recorded %d, %d",
			entries, overflow, ix.count, ix.overflow)
	}
	return nil
}

// Stats returns the combined hash table statistics of all partitions; see [Index.Stats].
func (x *Partitioned) Stats(walk bool) Stats {
	var all Stats
	for i := range x.states {
		ix := x.partition(i)
		s := ix.Stats(walk)
		all.Entries += s.Entries
		all.Buckets += s.Buckets
		all.Overflow += s.Overflow
		all.Bytes += s.Bytes
		all.Capacity += s.Capacity
		all.Longest = max(all.Longest, s.Longest)
		for length, n := range s.Histogram {
			all.Histogram[length] += n
		}
	}
	return all
}

// Check verifies the whole index and returns the first thing found wrong.
func (x *Partitioned) Check() error {
	entries := 0
	for i := range x.states {
		if n := x.sizes.before(i); n != entries {
			return fmt.Errorf("index: %d entries before partition %d, recorded are %d", entries, i, n)
		}
		ix := x.partition(i)
		if err := ix.Check(); err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
		entries += ix.Len()
	}
	if entries != x.Len() {
		return fmt.Errorf("index: %d entries, recorded are %d", entries, x.Len())
	}
	return nil
}
