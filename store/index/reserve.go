package index

// reserveMax is the most entries that Reserve makes room for, some 150 MB of buckets: a size that was read from a
// damaged file must not take all memory.
const reserveMax = 1 << 24

// ReserveBytes returns about how many bytes Reserve allocates.
func ReserveBytes(entries int) int { return min(max(entries, 0), reserveMax) / fillMax * bucketBytes }

// Reserve presizes an empty index for the given number of entries, up to reserveMax, so that inserting them splits no
// bucket. Fresh memory is not touched, so reserving for millions takes about a millisecond.
func (ix Index) Reserve(entries int) {
	if ix.count != 0 || entries <= 0 {
		return
	}
	want := (min(entries, reserveMax) + fillMax - 1) / fillMax
	if ix.buckets == 0 && want > 1 {
		ix.firstCap = min(want, segmentBuckets)
		ix.addSegment(0, ix.arena.Alloc(ix.firstCap*bucketBytes))
		ix.setBuckets(1)
		ix.at(ix.refOf(0))[metaAt] = 0
	}
	for ix.buckets < uint64(want) {
		if n := ix.buckets; n >= segmentBuckets && n%segmentBuckets == 0 {
			ix.addSegment(int(n/segmentBuckets), ix.arena.AllocZero(segmentBuckets*bucketBytes))
			ix.setBuckets(min(n+segmentBuckets, uint64(want)))
			continue
		}
		ix.addBucket()
	}
}
