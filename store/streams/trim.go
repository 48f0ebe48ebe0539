package streams

import (
	"valkey/store/packed"
	"valkey/store/spine"
)

// Trim specifies which of a stream's oldest entries to remove.
type Trim struct {
	// Max is the number of entries to keep (MAXLEN), unless ByID is set.
	Max  int64
	ByID bool
	// Min is the lowest ID to keep (MINID), if ByID is set.
	Min ID
	// Whole removes only whole nodes, as with the ~ option.
	Whole bool
	// AtMost limits how many entries one call removes; 0 means no limit.
	AtMost int64

	// Acked keeps the entries that a consumer group still needs (see Referenced), and removes later ones instead.
	// If Acked or Gone is set, entries are removed one by one, and Whole does not apply.
	Acked bool
	Gone  func(ID) // is called with each removed ID, and must not change the stream
}

// Trim removes the oldest entries and returns how many.
func (s Stream) Trim(t Trim) (gone int64) {
	defer s.measure(s.a.Used())
	rt := s.root()
	sp := s.spine()
	read := MaxID
	if t.Acked {
		read = s.readByAll()
	}
	for n, more := sp.First(), sp.Nodes() > 0; more && (t.ByID || int64(rt.length) > t.Max); {
		h := readHead(sp.Run(n))
		live := int64(h.live)
		if t.AtMost > 0 && gone+live > t.AtMost || nodeID(&sp, n).Compare(read) > 0 {
			break
		}
		due, went := s.trimsNode(&t, &sp, n, live), int64(0)
		switch selects := t.Gone != nil || t.Acked; {
		case due && !selects:
			went = live
			rt.length -= uint64(live)
		case selects || !t.Whole:
			went = s.trimWithin(&t, &sp, n, h)
		}
		gone += went
		switch {
		case !due:
			more = false
		case went == live:
			n, more = removeNode(&sp, n)
		default:
			n, more = sp.Next(n)
		}
	}
	if gone > 0 {
		s.findFirst()
	}
	return gone
}

// readByAll returns the lowest last delivered ID among the groups, or MaxID if there is no group.
func (s Stream) readByAll() ID {
	least := MaxID
	for g := range s.EachGroup {
		if g.LastID().Compare(least) < 0 {
			least = g.LastID()
		}
	}
	return least
}

// removeNode removes a node, and returns the one that followed it.
func removeNode(sp *spine.Spine, n spine.Node) (next spine.Node, ok bool) {
	if next, ok = sp.Next(n); !ok {
		sp.Remove(n)
		return next, false
	}
	id := sp.ID(next)
	sp.Remove(n)
	return sp.Search(id)
}

// trimsNode reports whether t removes all entries of the node n. live is the number of undeleted entries in n.
func (s Stream) trimsNode(t *Trim, sp *spine.Spine, n spine.Node, live int64) bool {
	if !t.ByID {
		return int64(s.root().length)-live >= t.Max
	}
	return lastID(sp, n).Compare(t.Min) < 0
}

// lastID returns the ID of a node's last entry, deleted or not, and zero if it has none.
func lastID(sp *spine.Spine, n spine.Node) ID {
	c := cursor{run: sp.Run(n)}
	at := len(c.run) - packed.LastSize(c.run)
	c.at = at
	back := c.int()
	if back == 0 { // The last element is the 0 that ends the head, so the node has no entries.
		return ID{}
	}
	for range back {
		at -= packed.LastSize(c.run[:at])
	}
	c.at = at
	c.skip(1)
	return nodeID(sp, n).plus(c.int(), c.int())
}

// trimWithin turns the leading entries of a node that t selects into tombstones, and returns their number.
func (s Stream) trimWithin(t *Trim, sp *spine.Spine, n spine.Node, h head) (gone int64) {
	rt, base := s.root(), nodeID(sp, n)
	c := cursor{sp.Run(n), h.entries}
	for c.at < len(c.run) {
		start := c.at
		flags := c.int()
		id := base.plus(c.int(), c.int())
		if t.ByID && id.Compare(t.Min) >= 0 || !t.ByID && int64(rt.length) <= t.Max {
			break
		}
		if flags&flagSame != 0 {
			c.skip(h.fields + 1)
		} else {
			c.skip(2*int(c.int()) + 1)
		}
		if flags&flagTombstone != 0 || t.Acked && s.Referenced(id) {
			continue
		}
		c.at += setInt(sp, n, start, flags|flagTombstone)
		c.run = sp.Run(n)
		rt.length--
		gone++
		if t.Gone != nil {
			t.Gone(id)
		}
	}
	if gone > 0 {
		bury(sp, n, h, int(gone))
	}
	return gone
}

func nodeID(sp *spine.Spine, n spine.Node) ID {
	id := sp.ID(n)
	return ID{id[0], id[1]}
}
