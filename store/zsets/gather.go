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

// Gathering builds a sorted set from members that arrive unordered and whose scores keep changing, as in a union. They
// are sorted once, in End.
type Gathering struct {
	ed *store.Edit
	// few holds the members until there are too many for it. Then large is set, and they are in set.
	few   fewMembers
	large bool
	// set is the sorted set being built, in the large encoding. Its tree stays empty until End.
	set     Set
	entries []mem.Ref
	longest int
}

// Begin starts a Gathering in a newly created value; members is the expected number of members.
func (g *Gathering) Begin(ed *store.Edit, members int) {
	g.ed = ed
	if members > fewMax {
		g.enlarge(members)
	}
}

// enlarge moves the members into a large set with room for the given number.
func (g *Gathering) enlarge(members int) {
	g.set, g.large = grow(g.ed), true
	table := g.set.members(nil)
	table.Reserve(members)
	for i := range g.few.n {
		score, _ := g.scoreInSet(g.few.member(i))
		*score = g.few.scores[i]
	}
}

// Score returns a pointer to a member's score, adding the member with score 0 if it is new. The pointer is valid until
// the next call.
func (g *Gathering) Score(member []byte) (score *float64, added bool) {
	g.longest = max(g.longest, len(member))
	if !g.large {
		if score, added = g.few.score(member); score != nil {
			return score, added
		}
		g.enlarge(2 * fewMax)
	}
	return g.scoreInSet(member)
}

func (g *Gathering) scoreInSet(member []byte) (score *float64, added bool) {
	hash := g.set.Hash.Sum64(member)
	r := g.set.lookup(hash, member)
	if r == 0 {
		added = true
		r = g.set.newEntry(hash, member, 0)
		g.entries = append(g.entries, r)
	}
	return mem.At[float64](g.set.Arena, r), added
}

// ordered is an entry with its score converted to an integer sort key.
type ordered struct {
	key   uint64
	entry mem.Ref
}

// ahead is the prefetch distance, in entries.
const ahead = 8

// End sorts the members and completes the set. If it is to be stored and the limits allow it, the set becomes small,
// which turns a score of -0 into 0. Any other set keeps its scores, in either encoding.
func (g *Gathering) End(stored bool) {
	if !g.large {
		if stored && g.fitsSmall(g.few.n) || !stored && !g.few.hasNegativeZero() {
			var room [2 * fewBytesMax]byte
			g.becomeSmall(g.few.appendPacked(room[:0]))
			return
		}
		g.enlarge(g.few.n)
	}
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
	if stored && g.fitsSmall(len(all)) {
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

func (g *Gathering) fitsSmall(members int) bool {
	limits := g.ed.Value().Limits.ZSet
	return members <= limits.Entries && g.longest <= limits.Value && members*g.longest <= store.PackedBytesMax
}

func (g *Gathering) becomeSmall(body []byte) { copy(g.ed.Resize(store.Listpack, len(body)).Body, body) }

// pack makes the large set a small one.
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
	g.becomeSmall(body)
}
