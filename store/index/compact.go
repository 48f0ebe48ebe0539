package index

// SlotBytes is the size of one slot of a bucket: a reference and a tag.
const SlotBytes = 6

// Compact defragments the overflow buckets of the n buckets from cursor on, with mem.Arena.Move. It returns the next
// cursor, or zero at the end.
func (ix Index) Compact(cursor uint64, n int) (next uint64) {
	if ix.count == 0 {
		return 0
	}
	for range n {
		at, depth := ix.place(cursor)
		for b := ix.at(ix.refOf(at)); b.linked(); b = ix.at(b.next()) {
			if to, moved := ix.arena.Move(b.next(), bucketBytes); moved {
				b.setRef(slots-1, to)
			}
		}
		cursor = after(cursor, depth)
		if cursor == 0 {
			break
		}
	}
	return cursor
}

// Compact is Index.Compact within one partition.
func (x *Partitioned) Compact(cursor uint64, n int) (next uint64) {
	if x.Len() == 0 {
		return 0
	}
	p, within := x.cut(cursor)
	return x.join(p, x.partition(p).Compact(within, n))
}
