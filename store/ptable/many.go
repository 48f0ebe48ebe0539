package ptable

import (
	"valkey/store/block"
	"valkey/store/mem"
)

const (
	// groupMax is how many keys have their buckets prefetched together.
	groupMax = 32
	// cachedBytes is the table size up to which prefetching is skipped, as the whole table is soon cached anyway.
	cachedBytes = 64 << 10
)

// eachHashed calls f with the index and hash of each of n keys in turn, until f returns false. The buckets are
// prefetched in groups, so that their cache misses overlap. f may change the table.
func (t *Table) eachHashed(n int, key func(i int) []byte, f func(i int, hash uint64) bool) {
	var room [groupMax]uint64
	for from := 0; from < n; from += groupMax {
		hashes := room[:min(n-from, groupMax)]
		for i := range hashes {
			hashes[i] = t.Hash(key(from + i))
		}
		if t.Bytes() > cachedBytes {
			t.prefetchAll(hashes)
		}
		for i, hash := range hashes {
			if !f(from+i, hash) {
				return
			}
		}
	}
}

func (t *Table) prefetchAll(hashes []uint64) {
	const lineUnits = 64 / 8
	rt := t.root()
	var slots [groupMax]mem.Ref
	var lines [3 * groupMax]mem.Ref
	for i, hash := range hashes {
		slots[i] = t.slotRef(rt, rt.home(hash))
	}
	t.a.PrefetchAll(slots[:len(hashes)])
	for i := range hashes { // Fetch the first, second and last cache line, without branching on the block's size.
		s := *mem.At[slot](t.a, slots[i])
		lines[3*i] = s.ref()
		lines[3*i+1] = s.ref() + lineUnits
		lines[3*i+2] = s.ref() + mem.Ref(s.size()/8)
	}
	t.a.PrefetchAll(lines[:3*len(hashes)])
}

// DeleteAll deletes many keys, and returns how many of them existed. Buckets are merged only at the end, and not at all
// if the table has become empty, since it is then about to be freed.
func (t *Table) DeleteAll(keys [][]byte) (deleted int) {
	rt := t.root()
	t.eachHashed(len(keys), func(i int) []byte { return keys[i] }, func(i int, hash uint64) bool {
		if t.delete(rt, hash, keys[i]) {
			deleted++
		}
		return rt.count > 0
	})
	for i := 0; i < deleted && rt.count > 0 && rt.sparse(); i++ {
		t.shrink(rt)
	}
	return deleted
}

// delete is Delete without the merging of buckets.
func (t *Table) delete(rt *root, hash uint64, key []byte) bool {
	if rt.count == 0 {
		return false
	}
	n := rt.home(hash)
	var k block.Block
	k.Open(t.a, t.memory(*t.slot(rt, n)), rt.shape)
	i := k.Find(block.TagOf(hash), key)
	if i >= 0 {
		t.remove(rt, n, &k, i)
	}
	return i >= 0
}
