package kindtest

import "valkey/store"

// toyCuts follow cuts through a long value. It changes at its ends alone, so what a walk has passed lies in front, what
// came after the cut behind.
type toyCuts struct {
	save    func(cut int, e *store.Element)
	running uint8
	walks   [store.CutsMax]toyWalk
}

type toyWalk struct {
	next   int // the node to emit next; 0 for the first
	passed int // nodes in front of it
	fresh  int // nodes that came after the cut
}

// Follow follows long values.
func (Toy) Follow(v store.Value, save func(cut int, e *store.Element)) store.Cuts {
	if !(toyValue{v}).long() {
		return nil
	}
	return &toyCuts{save: save}
}

func (c *toyCuts) Begin(cut int) {
	c.running |= 1 << cut
	c.walks[cut] = toyWalk{}
}

func (c *toyCuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// Abort has nothing to clear.
func (c *toyCuts) Abort(cut int) { c.running &^= 1 << cut }

func (c *toyCuts) Walk(v store.Value, cut, n int) (more bool) {
	t, w := toyValue{v}, &c.walks[cut]
	for ; n > 0 && w.passed+w.fresh < t.root(2); n-- {
		if w.next == 0 {
			w.next = t.root(0)
		}
		c.save(cut, &store.Element{Key: t.text(w.next)})
		w.next = t.next(w.next)
		w.passed++
	}
	if w.passed+w.fresh == t.root(2) {
		c.Abort(cut)
	}
	return c.Running(cut)
}

// removing emits the first node where a walk has yet to come to it.
func (c *toyCuts) removing(v toyValue, r int) {
	for cut := range c.walks {
		switch w := &c.walks[cut]; {
		case !c.Running(cut):
		case w.passed > 0:
			w.passed--
		case w.fresh < v.root(2):
			c.save(cut, &store.Element{Key: v.text(r)})
			w.next = 0
		default:
			w.fresh--
		}
	}
}
