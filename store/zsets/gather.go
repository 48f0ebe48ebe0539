package zsets

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/tree"
)

// Gathering makes a sorted set of members that come in no order and whose scores change until all have come, as those
// of a union do. Their order is found once, at the end.
type Gathering struct {
	ed      *store.Edit
	set     Set // big, without an order
	entries []mem.Ref
	longest int
}

// Gather begins with a value that was just made; members is about how many there will be.
func Gather(ed *store.Edit, members int) Gathering {
	g := Gathering{ed: ed, set: grow(ed)}
	table := g.set.members(nil)
	table.Reserve(members)
	return g
}

// Score returns the place of a member's score, and whether the member is new.
func (g *Gathering) Score(member []byte) (score *float64, added bool) {
	hash := g.set.Hash.Sum64(member)
	r := g.set.lookup(hash, member)
	if r == 0 {
		added = true
		r = g.set.newEntry(hash, member, 0)
		g.entries = append(g.entries, r)
		g.longest = max(g.longest, len(member))
	}
	return mem.At[float64](g.set.Arena, r), added
}

// ordered is an entry with its score as a number that has the same order.
type ordered struct {
	key   uint64
	entry mem.Ref
}

// ahead is for how many entries memory is asked before they are looked at.
const ahead = 8

// End puts the members in order. With pack, a set that may be small becomes it, which turns a score of -0 into 0.
func (g *Gathering) End(pack bool) {
	s, all := g.set, make([]ordered, len(g.entries))
	for i, r := range g.entries {
		all[i] = ordered{tree.Order(tree.Score(s.Arena, r)), r}
	}
	slices.SortFunc(all, func(a, b ordered) int {
		if a.key != b.key {
			return cmp.Compare(a.key, b.key)
		}
		return bytes.Compare(tree.Member(s.Arena, a.entry), tree.Member(s.Arena, b.entry))
	})
	if pack && len(all) <= s.Limits.ZSet.Entries && g.longest <= s.Limits.ZSet.Value &&
		len(all)*g.longest <= store.PackedBytesMax {
		g.pack(all)
		return
	}
	t := s.order()
	for i, o := range all {
		if i+ahead < len(all) {
			s.Arena.Prefetch(all[i+ahead].entry)
		}
		t.Append(o.entry)
	}
}

// pack makes the set a small one.
func (g *Gathering) pack(all []ordered) {
	s := g.set
	body := binary.LittleEndian.AppendUint32(nil, uint32(len(all)))
	for _, o := range all {
		body = packed.Append(body, tree.Member(s.Arena, o.entry))
		body = appendScore(body, tree.Score(s.Arena, o.entry))
		tree.FreeEntry(s.Arena, o.entry)
	}
	table, t := s.members(nil), s.order()
	table.Clear()
	t.Drain(1, nil)
	s.Arena.Free(mem.Ref(binary.LittleEndian.Uint64(s.Body)), rootBytes)
	copy(g.ed.Resize(store.Listpack, len(body)).Body, body)
}
