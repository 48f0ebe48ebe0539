package kindtest

import "valkey/store"

// toyCuts tracks the snapshots that are walking a long Toy value. Such a value changes only at its ends, so the nodes
// that a snapshot has emitted are always at the front, and those added after it began are at the back.
type toyCuts struct {
	save    func(cut int, e *store.Element)
	running uint8
	walks   [store.CutsMax]toyWalk
}

type toyWalk struct {
	// next is the node to emit next; 0 means the first.
	next int
	// passed counts the nodes before next.
	passed int
	// fresh counts the nodes added since the snapshot began.
	fresh int
}

// Follow implements store.Piecewise. Only long values are emitted in pieces.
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

// Abort ends snapshot number cut at once, as Toy nodes have no per-snapshot flags to clear.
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

// removing must be called before the first node, r, is removed. It emits the node to the running snapshots that still
// need it.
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
