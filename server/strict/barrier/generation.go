package barrier

// generation has the offset after the last change of some keys, by their hash. Every command of a busy primary looks
// twice and sets once, and a Go map would hash the hash each time. This is an open table with linear probing, at most
// half full. The zero value is empty.
type generation struct {
	slots []slot // Their number is a power of two, or 0.
	keys  int
}

type slot struct {
	hash uint64
	end  int64 // It is 0 in a free slot; no change ends there.
}

// find returns a key's offset, or 0.
func (g *generation) find(hash uint64) int64 {
	if g.keys == 0 {
		return 0
	}
	return g.slotOf(hash).end
}

// slotOf returns the key's slot, or the free one that it would take.
func (g *generation) slotOf(hash uint64) *slot {
	mask := uint64(len(g.slots) - 1)
	for i := hash; ; i++ {
		if s := &g.slots[i&mask]; s.end == 0 || s.hash == hash {
			return s
		}
	}
}

func (g *generation) set(hash uint64, end int64) {
	if 2*g.keys >= len(g.slots) {
		g.grow()
	}
	s := g.slotOf(hash)
	if s.end == 0 {
		g.keys++
	}
	*s = slot{hash, end}
}

func (g *generation) grow() {
	before := g.slots
	g.slots = make([]slot, max(2*len(before), 2*generationKeys))
	for _, s := range before {
		if s.end != 0 {
			*g.slotOf(s.hash) = s
		}
	}
}

// empty keeps the memory.
func (g *generation) empty() {
	clear(g.slots)
	g.keys = 0
}
