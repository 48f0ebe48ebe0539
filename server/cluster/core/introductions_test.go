package core_test

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"valkey/protocol/shardlist"
	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

// introduce plays the sentinels: it sends the shards' servers the list of them, once a second, until each knows
// exactly those.
func (w *strictWorld) introduce(what string) {
	w.t.Helper()
	var nodes []shardlist.Node
	servers := slices.Concat(w.shards...)
	for _, m := range servers {
		client := netip.AddrPortFrom(netip.MustParseAddr(m.ip), clientPort)
		nodes = append(nodes, shardlist.Node{ID: m.id(), Client: client, BusPort: busPort})
	}
	knowsAll := func(m *machine) bool {
		isAmiss := func(other *machine) bool {
			return !m.node.Report().Linked(other.id()) || m.view.Node(other.id()).IP != other.ip
		}
		return len(m.view.Nodes) == len(nodes) && !slices.ContainsFunc(servers, isAmiss) && w.directs(m)
	}
	isConfused := func(m *machine) bool { return !knowsAll(m) }
	for end := w.ms + 3*w.timeoutMs; slices.ContainsFunc(servers, isConfused); w.run(1000) {
		if w.ms > end {
			w.fail("%s does not heal", what)
		}
		for _, m := range servers {
			m.order(topology.Order{Verb: topology.Introduce, Nodes: nodes})
		}
	}
}

func withoutHostname(s *core.Settings) { s.Endpoint.Hostname = "" }

func TestIntroductionsHealTheRoster(t *testing.T) {
	faults := map[string]func(*strictWorld){
		"new addresses": func(w *strictWorld) {
			w.restart(w.machines, (*machine).readdress)
		},
		"exchanged addresses": func(w *strictWorld) {
			w.restart(w.machines, func(m *machine) {
				other := w.machines[w.rand.IntN(len(w.machines))]
				m.ip, other.ip = other.ip, m.ip
				w.hosts[m.ip], w.hosts[other.ip] = m, other
			})
		},
		"lost nodes files": func(w *strictWorld) {
			w.restart(w.shards[1], func(m *machine) { m.write(nil) })
		},
		"a stray copy that has taken a place": func(w *strictWorld) {
			original, clone := w.shards[1][w.rand.IntN(3)], w.addMachine()
			clone.write(original.disk)
			clone.shard.Map, clone.change = original.shard.Map, withoutHostname
			original.crash()
			clone.start()
			w.run(3000)
			original.start()
		},
		"a copy that is promoted": func(w *strictWorld) {
			original, clone := w.shards[1][w.rand.IntN(3)], w.addMachine()
			clone.write(original.disk)
			clone.shard.Map, clone.offset = original.shard.Map, 1
			clone.change = withoutHostname
			clone.start()
			w.shards[1] = append(w.shards[1], clone)
			w.at(w.ms+w.rand.Int64N(4000), func() { w.promote(1, 3) })
			w.run(2000)
			clone.order(topology.Order{Verb: topology.RenewID})
			w.run(2000)
		},
	}
	for name, fault := range faults {
		for seed := range uint64(8) {
			w := newStrictWorld(t, seed, 2)
			w.restart(w.machines, func(m *machine) { m.change = withoutHostname })
			w.run(w.timeoutMs)
			fault(w)
			w.introduce(fmt.Sprintf("seed %d with %s", seed, name))
		}
	}
}

// restart stops all of machines, changes each, and starts them.
func (w *strictWorld) restart(machines []*machine, change func(*machine)) {
	for _, step := range []func(*machine){(*machine).crash, change, (*machine).start} {
		for _, m := range machines {
			step(m)
		}
		w.run(w.rand.Int64N(1000))
	}
}

func TestIntroductionRespectsLinksAndBans(t *testing.T) {
	w := newStrictWorld(t, 1, 2)
	w.introduce("a new cluster")
	m, linked, forgotten := w.shards[0][0], w.shards[1][1], w.shards[1][2]
	before := m.node.Report().LinksDigest()
	m.order(topology.Order{Verb: topology.Forget, ID: forgotten.id()})
	at := netip.AddrPortFrom(netip.MustParseAddr(forgotten.ip), clientPort)
	m.order(topology.Order{Verb: topology.Introduce, Nodes: []shardlist.Node{
		{ID: linked.id(), Client: at, BusPort: busPort}, {ID: forgotten.id(), Client: at, BusPort: busPort},
	}})
	w.run(100)
	if m.view.Node(forgotten.id()) != nil || m.view.Node(linked.id()).IP != linked.ip {
		w.fail("the order has overruled a ban or a working link")
	}
	if m.node.Report().LinksDigest() == before {
		w.fail("the digest does not show the loss of a node")
	}
}

func TestIntroductionByShard(t *testing.T) {
	w := newStrictWorld(t, 1, 2)
	w.restart(w.shards[1], func(m *machine) { m.write(nil) })
	m, older := w.shards[1][0], w.shards[0][0]
	shard := older.shard.Map.Shard
	at := netip.AddrPortFrom(netip.MustParseAddr(older.ip), clientPort+1) // This stands for its TLS port.
	m.order(topology.Order{Verb: topology.Introduce, Nodes: []shardlist.Node{{ID: shard, Client: at, BusPort: busPort}}})
	w.await("the shard is reached", 2000, func() bool {
		if met := m.view.Node(older.id()); met != nil && met.TCPPort != clientPort {
			w.fail("clients are sent to port %d", met.TCPPort)
		}
		return m.node.Report().Linked(shard)
	})
}
