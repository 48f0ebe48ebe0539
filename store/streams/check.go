package streams

import (
	"fmt"

	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/mem"
	"valkey/store/packed"
)

// checker is a cursor over the listpack elements of an untrusted stream node. Each element is well formed, but together
// they may not form valid entries.
type checker struct {
	cursor
	bad bool
}

func (c *checker) int() int64 {
	if c.bad = c.bad || c.at == len(c.run); c.bad {
		return 0
	}
	if c.run[c.at] >= smallInt {
		if text, ok := packed.FirstText(c.run[c.at:]); ok {
			_, ok = integer.Parse(text)
			c.bad = !ok
		}
	}
	return c.cursor.int()
}

// skip skips n listpack elements. It sets c.bad if n is negative or the node ends first.
func (c *checker) skip(n int64) {
	for c.bad = c.bad || n < 0; n > 0 && !c.bad; n-- {
		if c.bad = c.at == len(c.run); !c.bad {
			c.at += packed.Size(c.run[c.at:])
		}
	}
}

// sound reports whether run, a sequence of listpack elements, is a valid stream node.
func sound(run []byte) bool {
	c := checker{cursor: cursor{run: run}}
	live := c.int()
	dead := c.int()
	fields := c.int()
	c.skip(fields)
	if c.int() != 0 {
		return false
	}
	for c.at < len(run) && !c.bad {
		flags := c.int()
		own := fields
		elements := fields + entryFixed
		_, _ = c.int(), c.int() // Skip the two parts of the ID.
		if flags&flagSame == 0 {
			own = c.int()
			c.skip(own)
			elements = 2*own + entryFixed + 1
		}
		c.skip(own)
		c.bad = c.int() != elements || c.bad
		if flags&flagTombstone != 0 {
			dead--
		} else {
			live--
		}
	}
	return !c.bad && live == 0 && dead == 0
}

// Check verifies the nodes and groups, and the totals recorded in the root.
func (Kind) Check(v store.Value) error {
	if len(v.Body) == 0 {
		return nil
	}
	s := Of(v)
	r, sp := s.root(), s.spine()
	if err := sp.Check(); err != nil {
		return fmt.Errorf("streams: %w", err)
	}
	bytes := mem.Cap(rootBytes) + sp.Bytes() + s.dedupMemory()
	bytes += r.groups.bytes(s.a, func(g mem.Ref) int { return Group{s, g}.outside() })
	length, last := 0, ID{}
	for i := range sp.Nodes() {
		n := sp.Nth(i)
		id := nodeID(&sp, n)
		if run := sp.Run(n); !sound(run) || i > 0 && id.Compare(last) <= 0 {
			return fmt.Errorf("streams: node %d, %v behind %v: %q", i, id, last, run)
		}
		length += readHead(sp.Run(n)).live
		last = id
	}
	for g := range s.EachGroup {
		if err := g.check(); err != nil {
			return fmt.Errorf("streams: group %q: %w", g.Name(), err)
		}
	}
	if length != s.Len() || last.Compare(r.last) > 0 || bytes != int(r.bytes) {
		return fmt.Errorf("streams: %d entries up to %v, %d bytes; recorded %d, %v, %d",
			length, last, bytes, s.Len(), r.last, r.bytes)
	}
	return nil
}

// check verifies a group.
func (g Group) check() (err error) {
	all := g.queue()
	if err := all.check(); err != nil {
		return err
	}
	left := all.Len()
	if r := g.rec(); r.indexed && r.deliveries.len(g.s.a) != left {
		return fmt.Errorf("%d of %d pending entries are in the index", r.deliveries.len(g.s.a), left)
	}
	for c := range g.EachConsumer {
		own := c.queue()
		if err := own.check(); err != nil {
			return err
		}
		c.Each(ID{}, func(p Pending) bool {
			if group, ok := all.get(p.ID); !ok || group != p || g.Owner(group) != c {
				err = fmt.Errorf("%v is not pending for the group as it is for %q", p.ID, c.Name())
			}
			return err == nil
		})
		left -= own.Len()
	}
	if err == nil && left != 0 {
		err = fmt.Errorf("%d entries are pending for no consumer", left)
	}
	return err
}

func (q *queue) check() error {
	if err := q.Check(); err != nil {
		return err
	}
	var last ID
	n := 0
	q.each(ID{}, func(p Pending) bool {
		n++
		if n > 1 && p.ID.Compare(last) <= 0 {
			return false
		}
		last = p.ID
		return true
	})
	if n != q.Len() {
		return fmt.Errorf("entry %d of %d is out of order", n, q.Len())
	}
	return nil
}
