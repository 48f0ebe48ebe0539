package vfs

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
)

// CrashClone returns a copy of the file system as it might be after a power loss now; m is unaffected. Everything
// synced survives. For each file and folder independently, seed picks how many of the changes since its last sync
// survive, and how much of the next one if that is an append. Seed 0 keeps nothing unsynced.
func (m *Mem) CrashClone(seed uint64) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := crash{clones: map[*node]*node{}}
	if seed != 0 {
		c.rng = rand.New(rand.NewPCG(seed, 0))
	}
	return &Mem{root: c.clone(m.root)}
}

// crash is the state of one CrashClone. clones maps each node to its copy, so that a node with two names (hard links)
// is copied only once.
type crash struct {
	// rng is nil if nothing unsynced survives.
	rng    *rand.Rand
	clones map[*node]*node
}

func (c *crash) clone(n *node) *node {
	if done, ok := c.clones[n]; ok {
		return done
	}
	out := &node{mode: n.mode}
	c.clones[n] = out
	if n.mode.IsDir() {
		out.names = maps.Clone(n.durableNames)
		for _, l := range n.links[:c.draw(len(n.links))] {
			l.change(out.names)
		}
		// Visit the entries in sorted order, so that a seed always gives the same result.
		for _, name := range slices.Sorted(maps.Keys(out.names)) {
			out.names[name] = c.clone(out.names[name])
		}
	} else {
		out.data = bytes.Clone(n.durable)
		kept := c.draw(len(n.writes))
		for _, w := range n.writes[:kept] {
			out.data = w.change(out.data)
		}
		if kept < len(n.writes) {
			out.data = append(out.data, n.writes[kept].data[:c.draw(len(n.writes[kept].data))]...)
		}
	}
	out.sync()
	return out
}

// draw returns a random number from 0 to n inclusive, or 0 if there is no seed.
func (c *crash) draw(n int) int {
	if c.rng == nil {
		return 0
	}
	return c.rng.IntN(n + 1)
}

func (n *node) append(p []byte) {
	w := write{data: bytes.Clone(p)}
	if len(w.data) == 0 {
		return
	}
	n.data = w.change(n.data)
	n.writes = append(n.writes, w)
}

func (n *node) truncate(size int64) {
	if size == int64(len(n.data)) {
		return
	}
	w := write{size: size}
	n.data = w.change(n.data)
	n.writes = append(n.writes, w)
}

func (n *node) apply(l link) {
	l.change(n.names)
	n.links = append(n.links, l)
}

// sync makes the node's current state durable.
func (n *node) sync() {
	n.durable = bytes.Clone(n.data)
	n.durableNames = maps.Clone(n.names)
	n.writes, n.links = nil, nil
}

func (w write) change(data []byte) []byte {
	switch {
	case w.data != nil:
		return append(data, w.data...)
	case w.size <= int64(len(data)):
		return data[:w.size]
	default:
		return append(data, make([]byte, w.size-int64(len(data)))...)
	}
}

func (l link) change(names map[string]*node) {
	if l.gone != "" {
		delete(names, l.gone)
	}
	if l.node != nil {
		names[l.name] = l.node
	}
}
