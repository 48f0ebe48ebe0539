package clustering

import (
	"fmt"
	"strings"

	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

func listNodes(c *engine.Call) error {
	c.Caller().KnowsCluster = true
	if c.Caller().HasShardPorts() {
		c.Reply.Verbatim("txt", describeShardPorts(routing.ViewOf(c), routing.AddressesOf(c)))
		return nil
	}
	c.Reply.Verbatim("txt", routing.BusOf(c.Server).Report().Describe("", routing.AddressesOf(c).Client))
	return nil
}

// describeShardPorts returns CLUSTER NODES for the view of a front port's client. Its nodes have no bus and no pings,
// and their epochs only have to differ.
func describeShardPorts(v *topology.View, a routing.Addresses) string {
	var b strings.Builder
	for i, n := range v.Nodes {
		flags := "master"
		if n == v.Myself {
			flags = "myself,master"
		}
		fmt.Fprintf(&b, "%s %s:%d@0 %s - 0 0 %d connected", n.ID, a.IP(n), a.Port(n), flags, i+1)
		for _, r := range n.Slots.Ranges() {
			fmt.Fprintf(&b, " %d", r.First)
			if r.Last != r.First {
				fmt.Fprintf(&b, "-%d", r.Last)
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func listReplicas(c *engine.Call) error {
	report := routing.BusOf(c.Server).Report()
	switch primary := routing.ViewOf(c).Node(string(c.Argv[2])); {
	case primary == nil:
		return errUnknownNode(c.Argv[2])
	case primary.Replica:
		return errNotPrimary
	default:
		c.Reply.Array(len(primary.Replicas))
		for _, r := range primary.Replicas {
			c.Reply.BulkString(report.Describe(r.ID, routing.AddressesOf(c).Client))
		}
		return nil
	}
}

func clusterInfo(c *engine.Call) error {
	c.Reply.Verbatim("txt", routing.BusOf(c.Server).Report().Info())
	return nil
}

func listLinks(c *engine.Call) error {
	links, w := routing.BusOf(c.Server).Report().Links(), c.Reply
	c.Reply.Array(len(links))
	for _, l := range links {
		direction, events := "to", "r"
		if l.Inbound {
			direction = "from"
		}
		if l.QueuedBytes > 0 {
			events = "rw"
		}
		w.Map(6)
		for _, word := range []string{"direction", direction, "node", l.Node, "create-time"} {
			w.BulkString(word)
		}
		w.Int(l.CreatedMs.Ms())
		w.BulkString("events")
		w.BulkString(events)
		for _, name := range []string{"send-buffer-allocated", "send-buffer-used"} {
			w.BulkString(name)
			w.Int(l.QueuedBytes)
		}
	}
	return nil
}

func countFailureReports(c *engine.Call) error {
	report, id := routing.BusOf(c.Server).Report(), string(c.Argv[2])
	if report.View().Node(id) == nil {
		return errUnknownNode(c.Argv[2])
	}
	c.Reply.Int(int64(report.FailureReports(id)))
	return nil
}
