package barrier

// generation maps key hashes to the offset after each key's last change. It is an open-addressing hash table with
// linear probing, at most half full. A Go map would hash the hash again, and every command on a busy primary does two
// lookups and one insert. The zero value is empty.
type generation struct {
	// slots has a length that is a power of two, or 0.
	slots []slot
	keys  int
}

type slot struct {
	hash uint64
	// end is the offset after the key's last change. 0 marks a free slot, since no change ends there.
	end int64
}

// find returns the offset stored for hash, or 0 if there is none.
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

// empty removes all keys, but keeps the table's memory.
func (g *generation) empty() {
	clear(g.slots)
	g.keys = 0
}
