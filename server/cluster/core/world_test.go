package core_test

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// world simulates machines, and the network between them, in virtual time. A run depends only on its seed.
type world struct {
	t      *testing.T
	rand   *rand.Rand
	ms     int64
	agenda agenda
	// tasks counts the tasks ever scheduled.
	tasks    int64
	machines []*machine
	// hosts finds a machine by IP address or by hostname.
	hosts  map[string]*machine
	lastIP int
	log    []entry
	layout

	// loss is the probability that a packet breaks its connection.
	loss float64
	// keys is how many keys watchedSlot must have, by the writes acknowledged to clients. It is 0 while they do not write
	// there.
	keys    int64
	referee referee
}

// layout is the shape of a cluster. Its first machines are the primaries; machine i replicates i modulo their number.
type layout struct {
	primaries, replicas int
	// slots is how many slots are served, starting at slot 0. Fewer slots make a run faster.
	slots     int
	timeoutMs int64
	// change adjusts every node's settings. It may be nil.
	change func(*core.Settings)
}

type entry struct {
	ms   int64
	by   *machine
	text string
}

type task struct {
	ms, serial int64
	do         func()
}

// agenda is a heap of tasks, the earliest first.
type agenda []*task

func (a agenda) Len() int      { return len(a) }
func (a agenda) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *agenda) Push(t any)   { *a = append(*a, t.(*task)) }

func (a agenda) Less(i, j int) bool {
	return a[i].ms < a[j].ms || a[i].ms == a[j].ms && a[i].serial < a[j].serial
}

func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

func newWorld(t *testing.T, seed uint64, l layout) *world {
	t.Helper()
	w := &world{t: t, rand: rand.New(rand.NewPCG(seed, 0)), ms: 1e12, hosts: map[string]*machine{}, layout: l}
	w.referee = newReferee(w)
	return w
}

func (w *world) at(ms int64, do func()) {
	w.tasks++
	heap.Push(&w.agenda, &task{ms, w.tasks, do})
}

func (w *world) run(ms int64) {
	until := w.ms + ms
	for len(w.agenda) > 0 && w.agenda[0].ms <= until {
		next := heap.Pop(&w.agenda).(*task)
		w.ms = next.ms
		next.do()
	}
	w.ms = until
}

func (w *world) fail(format string, args ...any) {
	w.t.Helper()
	var b strings.Builder
	for _, e := range w.log[max(0, len(w.log)-*logLines):] {
		fmt.Fprintf(&b, "%d %s: %s\n", e.ms-1e12, e.by.name, e.text)
	}
	for _, m := range w.machines[:min(len(w.machines), 12)] {
		if m.node != nil {
			fmt.Fprintf(&b, "as %s sees it:\n%s", m.name, m.node.Report().Describe("", topology.Client{}))
		}
	}
	w.t.Fatalf("%s%d: %s", &b, w.ms-1e12, fmt.Sprintf(format, args...))
}

// logged reports whether the machine by has logged a line that contains text.
func (w *world) logged(by *machine, text string) bool {
	return slices.ContainsFunc(w.log, func(e entry) bool { return e.by == by && strings.Contains(e.text, text) })
}

// await runs until a condition holds, and returns how long that took.
func (w *world) await(what string, limitMs int64, holds func() bool) (tookMs int64) {
	w.t.Helper()
	began := w.ms
	for ; !holds(); w.run(50) {
		if w.ms-began > limitMs {
			w.fail("not within %d ms: %s", limitMs, what)
		}
	}
	return w.ms - began
}

// slotsOf returns the slots that the primary with the given index starts with.
func (l layout) slotsOf(primary int) (slots topology.Slots) {
	for s := primary * l.slots / l.primaries; s < (primary+1)*l.slots/l.primaries; s++ {
		slots.Add(s)
	}
	return slots
}

// form adds the machines of a cluster, and joins them as an operator would.
func (w *world) form() []*machine {
	w.t.Helper()
	var joined []*machine
	for i := range w.primaries + w.replicas {
		m := w.addMachine()
		joined = append(joined, m)
		m.start()
		if i < w.primaries {
			slots := w.slotsOf(i)
			m.order(topology.Order{Verb: topology.AddSlots, Slots: &slots})
		}
		m.meet(joined[0])
	}
	w.await("all know each other", 10*w.timeoutMs, func() bool {
		return !slices.ContainsFunc(joined, func(m *machine) bool { return len(m.view.Nodes) < len(joined) })
	})
	for i, m := range joined[w.primaries:] {
		m.order(topology.Order{Verb: topology.Replicate, ID: joined[i%w.primaries].id()})
	}
	w.await("the cluster forms", 10*w.timeoutMs, func() bool { return w.agree(joined) })
	w.run(w.timeoutMs) // Wait until all nodes have heard that the replicas have data.
	return joined
}

// install gives the machines the nodes files of an already formed cluster, which is faster than form.
func (w *world) install() {
	w.t.Helper()
	var file nodesfile.File
	id := func(i int) string { return fmt.Sprintf("%040x", i+1) }
	for i := range w.primaries + w.replicas {
		m, shard := w.addMachine(), i%w.primaries
		n := nodesfile.Node{ID: id(i), ShardID: id(shard), Name: m.name, Epoch: uint64(shard + 1)}
		n.Endpoint = topology.Endpoint{IP: m.ip, TCPPort: clientPort, BusPort: busPort, Hostname: m.name}
		if i < w.primaries {
			n.Flags, n.Slots = wire.Primary, w.slotsOf(i)
		} else {
			n.Flags, n.Primary = wire.Replica, id(shard)
		}
		file.Nodes = append(file.Nodes, n)
	}
	for i, m := range w.machines {
		file.Nodes[i].Flags |= wire.Myself
		m.write(file.Format())
		file.Nodes[i].Flags &^= wire.Myself
		m.offset = 1
		m.start()
	}
	w.await("the cluster serves", 10*w.timeoutMs, w.settled)
}

// present returns the machines that are running and are on the majority side of the network.
func (w *world) present() []*machine {
	return slices.DeleteFunc(slices.Clone(w.machines), func(m *machine) bool { return !m.runs() || m.cut })
}

func (w *world) all(holds func(*machine) bool) bool {
	return !slices.ContainsFunc(w.present(), func(m *machine) bool { return !holds(m) })
}

func (w *world) settled() bool { return w.agree(w.present()) }

// agree reports whether the machines have converged: all serve, all know each other's true roles, none replicates a
// replica, and each slot has exactly one primary among them, to which all route it.
func (w *world) agree(machines []*machine) bool {
	var owned topology.Slots
	count := 0
	for _, m := range machines {
		own := m.view.Myself
		inChain := m.primary != nil && m.primary.primary != nil
		if !m.view.OK || inChain || m.holds || own.Shard().Failed {
			return false
		}
		if m.primary == nil {
			owned.Join(&own.Slots)
			count += own.Slots.Len()
		}
		for _, o := range machines {
			seen := o.view.Node(own.ID)
			if seen == nil || seen.Failed || seen.Slots != own.Slots || seen.IP != m.ip ||
				seen.Replica != (m.primary != nil) || m.primary != nil && seen.Shard().ID != m.primary.id() {
				return false
			}
		}
	}
	return count == w.slots && owned.Len() == w.slots
}

// routes reports whether all present machines serve, and route slot to owner.
func (w *world) routes(slot int, owner *machine) bool {
	return w.all(func(m *machine) bool {
		return m.view.OK && m.view.Owner(slot) != nil && m.view.Owner(slot).ID == owner.id()
	})
}
