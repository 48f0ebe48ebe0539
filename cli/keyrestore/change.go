package keyrestore

import (
	"iter"
	"slices"

	"valkey/internal/slot"
	"valkey/store/rdb"
)

// Limits on the sum of [keyChange.weight].
const (
	// batchBytes limits the keys that are compared or saved at once.
	batchBytes = 2 << 20
	// pipelineBytes limits the keys whose commands are sent before their replies are read, and so a server's buffers.
	pipelineBytes = 512 << 10
	// scriptBytes limits the keys of one script, during which a server serves nobody else.
	scriptBytes = 64 << 10
	// keyOverheadBytes stands for the work that even the smallest key causes.
	keyOverheadBytes = 64
)

// keyValue is what a key holds. The zero value stands for a missing key.
type keyValue struct {
	// payload is in the form of DUMP.
	payload []byte
	// expireAt is in Unix milliseconds, or -1 without a deadline.
	expireAt int64
	// memory is how many bytes the key takes in a server.
	memory int64
}

func (v *keyValue) exists() bool { return len(v.payload) > 0 }

func (v *keyValue) equals(other *keyValue) bool {
	return v.expireAt == other.expireAt && rdb.SamePayload(v.payload, other.payload)
}

func (v *keyValue) weight() int64 { return max(v.memory, int64(len(v.payload))) }

// keyChange takes a key from the value that was last read to the dump's.
type keyChange struct {
	key         []byte
	old, wanted keyValue
	// savedAt identifies old in the dump of replaced values. It is 0 until that is saved.
	savedAt int64
}

func (c *keyChange) differs() bool { return !c.old.equals(&c.wanted) }

func (c *keyChange) weight() int64 {
	return keyOverheadBytes + int64(len(c.key)) + c.old.weight() + c.wanted.weight()
}

func (c *keyChange) isLarge() bool { return c.weight() > scriptBytes }

// differing removes the changes that would change nothing.
func differing(changes []keyChange) []keyChange {
	return slices.DeleteFunc(changes, func(c keyChange) bool { return !c.differs() })
}

// growth is by how many bytes some changes will have grown a server: in the end, and at most on the way.
type growth struct{ final, peak int64 }

func (g *growth) add(changes []keyChange) {
	for i := range changes {
		c := &changes[i]
		if c.isLarge() { // The new value and its payload exist beside the old one.
			g.peak = max(g.peak, g.final+c.wanted.memory+int64(len(c.wanted.payload)))
		}
		g.final += c.wanted.memory - c.old.memory
		g.peak = max(g.peak, g.final)
	}
}

// runs splits changes into runs that weigh at most limit, or have a single key. With bySlot, no run spans slots.
func runs(changes []keyChange, limit int64, bySlot bool) iter.Seq[[]keyChange] {
	return func(yield func([]keyChange) bool) {
		for rest := changes; len(rest) > 0; {
			n, weight := 1, rest[0].weight()
			for ; n < len(rest); n++ {
				weight += rest[n].weight()
				if weight > limit || bySlot && slot.Of(rest[n].key) != slot.Of(rest[0].key) {
					break
				}
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}
