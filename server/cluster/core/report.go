package core

import (
	"fmt"
	"strconv"
	"strings"

	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

func (n *Node) buildView() *topology.View {
	v := &topology.View{OK: n.detector.ok || n.settings.Strict}
	for _, m := range n.members {
		m.shown = nil
		if m.is(wire.Handshake) {
			continue
		}
		node := &topology.Node{
			ID: m.id, ShardID: m.shard, Endpoint: m.Endpoint, Replica: m.is(wire.Replica), Failed: m.is(wire.Failed),
			Offset: m.offset, Slots: m.slots,
		}
		if m.isUnplaced() {
			v.Unplaced.Join(&m.slots)
			node.Slots, node.Failed = topology.Slots{}, true
		}
		m.shown, v.Nodes = node, append(v.Nodes, node)
	}
	for _, m := range n.members {
		if m.primary != nil && m.primary.shown != nil {
			primary := m.primary.shown
			m.shown.Primary, primary.Replicas = primary, append(primary.Replicas, m.shown)
		}
	}
	// In a strict cluster whose shard has no known primary, show the shard's slots as this node's, since it has their
	// keys.
	if d := &n.directory; d.shown != nil && d.head == nil {
		n.myself.shown.Slots = *d.shown.Owned
	}
	v.IndexSlots(n.view)
	find := func(m *member) *topology.Node { return m.shown }
	v.Myself = n.myself.shown
	v.Migrating = convertMarks(n.migrating, find)
	v.Importing = convertMarks(n.importing, find)
	return v
}

// Report answers questions about a node between its steps.
type Report struct{ n *Node }

// Report returns read access to n's state.
func (n *Node) Report() Report { return Report{n} }

// View returns the topology of the latest Route action.
func (r Report) View() *topology.View { return r.n.view }

// ConfigEpoch returns this node's config epoch.
func (r Report) ConfigEpoch() uint64 { return r.n.myself.epoch }

// FailureReports returns how many voters report that the node id is down.
func (r Report) FailureReports(id string) int {
	if m := r.n.index[id]; m != nil {
		return len(m.reports)
	}
	return 0
}

// Standings returns the status of every member, including those still in a handshake.
func (r Report) Standings() (all []topology.Standing) {
	for _, m := range r.n.members {
		all = append(all, topology.Standing{
			ID: m.id, Pending: m.is(wire.Handshake | wire.NoAddress), Suspected: m.is(wire.Suspected),
			NoFailover: m.is(wire.NoFailover),
		})
	}
	return all
}

// Reaches reports whether this node has an outbound link to the node id, even if it is still being dialed.
func (r Report) Reaches(id string) bool { return r.n.index[id] != nil && r.n.index[id].out != nil }

// Describe returns the CLUSTER NODES line of the node id, with the address that suits client. If id is empty, it
// returns the lines of all nodes, including those in a handshake, each ending in a newline.
func (r Report) Describe(id string, client topology.Client) string {
	if id != "" {
		line := r.n.line(r.n.index[id])
		return line.Describe(client)
	}
	var b strings.Builder
	for _, m := range r.n.members {
		b.WriteString(r.Describe(m.id, client) + "\n")
	}
	return b.String()
}

// Link is a connection with a member.
type Link struct {
	ID        LinkID
	Node      string
	CreatedMs clock.Wall
}

// Links lists the connections with members.
func (r Report) Links() (links []Link) {
	for _, m := range r.n.members {
		for _, l := range []*link{m.out, m.in} {
			if l != nil {
				links = append(links, Link{l.id, m.id, r.n.now.Clocks.WallOf(l.createdMs)})
			}
		}
	}
	return links
}

// Info returns the text of CLUSTER INFO, except for the link counters that the shell adds.
func (r Report) Info() string {
	n := r.n
	type tally struct{ slots, nodes, voters int }
	var healthy, suspected, failed tally
	for _, m := range n.members {
		t := &healthy
		if m.is(wire.Failed) {
			t = &failed
		} else if m.is(wire.Suspected) {
			t = &suspected
		}
		t.slots, t.nodes = t.slots+m.slotCount, t.nodes+1
		if m.votes() {
			t.voters++
		}
	}
	state := "fail"
	if n.detector.ok {
		state = "ok"
	}
	b := fmt.Appendf(make([]byte, 0, 1<<10), "cluster_state:%s\r\n", state)
	field := func(name string, value int64) {
		b = append(append(append(b, "cluster_"...), name...), ':')
		b = append(strconv.AppendInt(b, value, 10), "\r\n"...)
	}
	for _, f := range []struct {
		name  string
		value int
	}{
		{"slots_assigned", healthy.slots + suspected.slots + failed.slots}, {"slots_ok", healthy.slots},
		{"slots_pfail", suspected.slots}, {"slots_fail", failed.slots},
		{"nodes_pfail", suspected.nodes}, {"nodes_fail", failed.nodes},
		{"voting_nodes_pfail", suspected.voters}, {"voting_nodes_fail", failed.voters},
		{"known_nodes", len(n.members)}, {"size", n.voters()},
	} {
		field(f.name, int64(f.value))
	}
	b = fmt.Appendf(b, "cluster_current_epoch:%d\r\ncluster_my_epoch:%d\r\n", n.currentEpoch, n.myself.head().epoch)
	sent, received := &n.bus.stats.sent, &n.bus.stats.received
	sent.listMessages("sent", field)
	received.listMessages("received", field)
	both := func(name string, of func(*traffic) int64) {
		field("stats_"+name+"_sent", of(sent))
		field("stats_"+name+"_received", of(received))
	}
	both("bytes", func(t *traffic) int64 { return total(t.bytes) })
	both("pubsub_bytes", func(t *traffic) int64 { return t.bytes[wire.Publish] + t.bytes[wire.PublishShard] })
	both("module_bytes", func(t *traffic) int64 { return t.bytes[wire.Module] })
	return string(b)
}

func (t *traffic) listMessages(direction string, field func(string, int64)) {
	for kind, count := range t.messages {
		if count > 0 {
			field("stats_messages_"+wire.Type(kind).String()+"_"+direction, count)
		}
	}
	field("stats_messages_"+direction, total(t.messages))
}

func total(counts [wire.Types]int64) (sum int64) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
