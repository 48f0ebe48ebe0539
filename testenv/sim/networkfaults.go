package sim

import "time"

// Faults of the network.

// sever cuts address a off from b for the duration away, in one direction or both.
func (f *Fleet) sever(a, b string, oneWay bool, away time.Duration) {
	f.Net.cut(a, b)
	f.After(away, func() { f.Net.mend(a, b) })
	if !oneWay {
		f.sever(b, a, true, away)
	}
}

// isolate cuts address a off from all others for the duration away.
func (f *Fleet) isolate(a string, away time.Duration) {
	for _, b := range sortedKeys(f.Net.endpoints) {
		if a != b {
			f.sever(a, b, false, away)
		}
	}
}

// partition cuts a random subset of the sentinels and servers off from the others, in one direction or both.
func (f *Fleet) partition(away time.Duration) {
	var all []string
	for _, n := range f.Nodes {
		all = append(all, n.addr())
	}
	for _, s := range f.Servers {
		all = append(all, s.addr())
	}
	side := map[string]bool{}
	for _, a := range all {
		side[a] = f.Chance(3)
	}
	oneWay := f.Chance(3)
	for _, a := range all {
		for _, b := range all {
			if side[a] && !side[b] {
				f.sever(a, b, oneWay, away)
			}
		}
	}
	f.Logf("cut off: %v, one way: %t", side, oneWay)
}

// cutFromLeader cuts a sentinel off from the group's leader, and from nothing else.
func (f *Fleet) cutFromLeader(t target) {
	if l := f.leader(); l != nil && l != t.n {
		f.Logf("%s is cut off from %s, which leads", t.n.addr(), l.addr())
		f.sever(t.n.addr(), l.addr(), f.Chance(4), t.away)
	}
}

// star cuts all links between sentinels except those to and from the target sentinel.
func (f *Fleet) star(t target) {
	f.Logf("all sentinels reach %s only", t.n.addr())
	for i, a := range f.Nodes {
		for _, b := range f.Nodes[:i] {
			if a != t.n && b != t.n {
				f.sever(a.addr(), b.addr(), false, t.away)
			}
		}
	}
}

// oneWay cuts a sentinel off from another, or from a server, in one direction.
func (f *Fleet) oneWay(t target) {
	a, b := t.n.addr(), f.Nodes[f.Rand.IntN(len(f.Nodes))].addr()
	if f.Chance(3) {
		b = t.s.addr()
	}
	if f.Chance(2) {
		a, b = b, a
	}
	if a != b {
		f.Logf("nothing gets from %s to %s", a, b)
		f.sever(a, b, true, t.away)
	}
}

// halves splits the sentinels into two halves that cannot reach each other. Either both halves see all servers, or the
// servers are split as well.
func (f *Fleet) halves(t target) {
	side, apart := map[string]bool{}, f.Chance(3)
	all := []string{}
	for i, n := range f.Nodes {
		side[n.addr()] = i%2 == 0
		all = append(all, n.addr())
	}
	for i, s := range f.Servers {
		side[s.addr()] = i%2 == 0
		if apart {
			all = append(all, s.addr())
		}
	}
	f.Logf("two halves do not see each other, with servers of their own: %t", apart)
	for i, a := range all {
		for _, b := range all[:i] {
			if side[a] != side[b] {
				f.sever(a, b, false, t.away)
			}
		}
	}
}
