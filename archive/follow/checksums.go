package follow

import (
	"hash/maphash"
	"sync"
)

// checksums remembers those of the encrypted objects that a follower has written last, by a hash of their names.
type checksums struct {
	mu             sync.Mutex
	recent, former map[uint64]uint32
}

// checksumsKept is how many objects are remembered at least. That is over a day, after which most are in bundles.
const checksumsKept = 100_000

var nameSeed = maphash.MakeSeed()

func (c *checksums) add(name string, sum uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil || len(c.recent) == checksumsKept {
		c.recent, c.former = map[uint64]uint32{}, c.recent
	}
	c.recent[maphash.String(nameSeed, name)] = sum
}

func (c *checksums) of(name string) (sum uint32, isKnown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := maphash.String(nameSeed, name)
	if sum, isKnown = c.recent[key]; !isKnown {
		sum, isKnown = c.former[key]
	}
	return sum, isKnown
}
