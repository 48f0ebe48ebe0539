package frontsim

import (
	"fmt"
	"slices"
	"time"
)

// cut drops the packets between m and others, in one direction or in both.
func (w *world) cut(m *machine, others []*machine, length time.Duration) {
	others = slices.DeleteFunc(slices.Clone(others), func(other *machine) bool { return other == m })
	direction := pick(w, []string{"to and from", "to and from", "to", "from"})
	change := func(by int) {
		for _, other := range others {
			if direction != "from" {
				m.cuts[other] += by
			}
			if direction != "to" {
				other.cuts[m] += by
			}
		}
	}
	change(1)
	w.begin(length, fmt.Sprintf("%v loses the packets %s %v", m, direction, others), func() { change(-1) })
}

// cutPath separates a front port from the primary, or from all of the fleet's machines.
func cutPath(w *world) func(time.Duration) {
	p, isWhole := pick(w, w.ports), w.Chance(2)
	return func(length time.Duration) {
		others := []*machine{primaryOf(p)}
		if isWhole || others[0] == p.machine {
			others = p.process.first().standing.fleet.machines()
		}
		if p.machine.mayTrouble(length) {
			w.cut(p.machine, others, length)
		}
	}
}

func (f *fleet) machines() (all []*machine) {
	for _, m := range f.w.machines {
		if m.sentinel != nil && m.sentinel.fleet == f {
			all = append(all, m)
		}
	}
	return all
}

// drawMachine prefers the machines that matter most.
func (w *world) drawMachine() *machine {
	p := pick(w, w.ports)
	return pick(w, []*machine{p.machine, p.machine, primaryOf(p), pick(w, w.machines)})
}

func isolateMachine(w *world) func(time.Duration) {
	m := w.drawMachine()
	return func(length time.Duration) {
		if m.mayTrouble(length) {
			w.cut(m, w.machines, length)
		}
	}
}

func dropLargePackets(w *world) func(time.Duration) {
	p := pick(w, w.ports)
	return func(length time.Duration) {
		m, others := p.machine, p.process.first().standing.fleet.machines()
		change := func(by int) {
			for _, other := range others {
				if other != m {
					m.largeCuts[other] += by
					other.largeCuts[m] += by
				}
			}
		}
		change(1)
		w.begin(length, fmt.Sprintf("%v loses full-sized packets to and from %v", m, others), func() { change(-1) })
	}
}

// breakFlows does something to the connections from one port of a front port to the servers: to all, or to some.
func (w *world) breakFlows(what string, harm func(*socket)) func(time.Duration) {
	p, odds := pick(w, w.ports), pick(w, []int{1, 1, 2})
	return func(time.Duration) {
		r := p.process.drawPort()
		w.Logf("fault: a firewall %s flows of %v", what, r)
		r.standing.disturb()
		for _, s := range r.standing.links {
			if s.peer != nil && w.Chance(odds) {
				harm(s)
			}
		}
	}
}

func forgetFlows(w *world) func(time.Duration) {
	return w.breakFlows("forgets", func(s *socket) { s.isForgotten = true })
}

func resetFlows(w *world) func(time.Duration) {
	return w.breakFlows("resets", func(s *socket) {
		s.dialer.standing.severedAt = w.Now
		s.fail(errReset)
		if w.Chance(2) {
			s.peer.fail(errReset)
		}
	})
}
