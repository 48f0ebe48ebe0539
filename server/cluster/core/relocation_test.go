package core_test

import (
	"slices"
	"testing"

	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

// copyCluster starts all servers once more, on new machines with copies of their disks.
func (w *strictWorld) copyCluster(prepare func(*machine)) *strictWorld {
	copied := &strictWorld{world: w.world}
	for _, originals := range w.shards {
		var servers []*machine
		for _, original := range originals {
			m := w.addMachine()
			m.write(original.disk)
			m.shard.Map, m.offset = original.shard.Map, 1
			prepare(m)
			m.start()
			servers = append(servers, m)
		}
		copied.shards = append(copied.shards, servers)
	}
	return copied
}

// mustNotName fails if a server of w could send a client to a server of other.
func (w *strictWorld) mustNotName(other *strictWorld) {
	w.t.Helper()
	for _, m := range slices.Concat(w.shards...) {
		for _, stranger := range slices.Concat(other.shards...) {
			names := func(n *topology.Node) bool { return n.IP == stranger.ip || n.Hostname == stranger.name }
			if m.runs() && slices.ContainsFunc(m.view.Nodes, names) {
				w.fail("%s names %s", m.name, stranger.name)
			}
		}
	}
}

func TestCopiedClusterStaysApart(t *testing.T) {
	for seed := range uint64(6) {
		w := newStrictWorld(t, seed, 2)
		w.run(1000)
		copied := w.copyCluster(func(m *machine) {
			if seed%2 == 0 {
				m.change = func(s *core.Settings) { s.Endpoint.IP = m.ip }
			}
		})
		stayApart := func() {
			for range 2 * w.timeoutMs / core.TickMs {
				w.mustNotName(copied)
				copied.mustNotName(w)
				w.run(core.TickMs)
			}
		}
		rebooted := w.shards[0][seed%3]
		rebooted.crash()
		stayApart()

		// The copies' files now have their own addresses.
		w.restart(slices.Concat(copied.shards...), func(*machine) {})
		rebooted.start()
		stayApart()
		for _, m := range slices.Concat(copied.shards...) {
			if m.sentPackets > 0 {
				w.fail("%s has used the bus", m.name)
			}
		}

		copied.promote(0, 1)
		copied.promote(1, 0)
		copied.introduce("the copy, with sentinels of its own,")
		stayApart()
	}
}

func TestMovedReplicaNeedsOnlyItsPrimary(t *testing.T) {
	w := newStrictWorld(t, 1, 3)
	w.restart(w.machines, func(m *machine) { m.change = withoutHostname })
	w.run(w.timeoutMs)
	moved := w.shards[0][1]
	w.restart([]*machine{moved}, (*machine).readdress)
	if moved.view.Owner(0) != nil || !moved.view.Unplaced.Has(0) {
		w.fail("clients are sent to %v", moved.view.Owner(0))
	}
	w.shards[0][0].meet(moved)
	w.await("it is back", 2000, func() bool {
		return w.all(func(m *machine) bool { return w.directs(m) && m.view.Node(moved.id()).IP == moved.ip })
	})
}

func TestOnePortInCommonIsTheSamePlace(t *testing.T) {
	for port, keepsAddresses := range map[int]bool{clientPort: true, clientPort + 1: false} {
		w := newStrictWorld(t, 1, 2)
		w.run(1000)
		m := w.shards[0][1]
		m.crash()
		m.change = func(s *core.Settings) { s.Endpoint.TCPPort, s.Endpoint.BusPort = port, busPort+1 }
		m.start()
		if m.view.Unplaced.Empty() != keepsAddresses {
			t.Errorf("at port %d, %d slots have no address", port, m.view.Unplaced.Len())
		}
	}
}
