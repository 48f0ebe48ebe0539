// Package nodesfile reads and writes nodes.conf in Valkey's format, and the lines of CLUSTER NODES.
//
// Start reading at format.go.
package nodesfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Node is one node's line in the nodes file or in CLUSTER NODES.
type Node struct {
	ID, ShardID string
	topology.Endpoint
	// Name is the human-readable node name.
	Name  string
	Flags wire.Flags
	// Primary is the ID of the node's primary. It is empty if there is none or it is unknown.
	Primary string

	// PingSentMs and PongReceivedMs are Unix times, or 0 for none.
	PingSentMs, PongReceivedMs clock.Wall
	Epoch                      uint64
	Connected                  bool
	Slots                      topology.Slots
	// Migrating and Importing map a slot to the ID of the node at the other end. Only the line flagged myself has them.
	Migrating, Importing map[int]string
}

// File is a whole nodes file.
type File struct {
	Nodes                       []Node
	CurrentEpoch, LastVoteEpoch uint64
	// BusTLS is set if the port in a node's address is its TLS port. The plain port is then an auxiliary field.
	BusTLS bool
	// Current says that the node is a replica whose data was recent enough for an election when the file was written.
	Current bool
	// Warnings describe, with line numbers, what Parse found edited, or had to repair or skip.
	Warnings []string
}

func (n *Node) isMyself() bool { return n.Flags.Has(wire.Myself) }

var flagWords = []struct {
	flag wire.Flags
	word string
}{
	{wire.Myself, "myself"}, {wire.Primary, "master"}, {wire.Replica, "slave"}, {wire.Suspected, "fail?"},
	{wire.Failed, "fail"}, {wire.Handshake, "handshake"}, {wire.NoAddress, "noaddr"}, {wire.NoFailover, "nofailover"},
}

// IsText reports whether s can be used as a name or address in a line: it has no character that the format reserves.
func IsText(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return c <= ',' || strings.ContainsRune(";<=>?@[]^{|}~\\\x7f", c)
	})
}

// Format returns the file's text.
func (f *File) Format() []byte {
	var lines []string
	for i := range f.Nodes {
		n := &f.Nodes[i]
		port := n.TCPPort
		if f.BusTLS {
			port = n.TLSPort
		}
		lines = append(lines, n.line(n.IP, port, ","+n.Hostname+n.auxiliary(f.BusTLS)))
	}
	lines = append(lines, fmt.Sprintf("vars currentEpoch %d lastVoteEpoch %d", f.CurrentEpoch, f.LastVoteEpoch))
	return []byte(strings.Join(slices.Insert(lines, len(f.Nodes), sumsLine(lines, f)), "\n") + "\n")
}

// Describe returns the node's line of CLUSTER NODES.
func (n *Node) Describe(client topology.Client) string {
	names := ""
	if n.Hostname != "" {
		names = "," + n.Hostname
	}
	return n.line(n.IPFor(client), n.PortFor(client), names)
}

func (n *Node) auxiliary(busTLS bool) string {
	var b strings.Builder
	add := func(name string, present bool, value string) {
		if present {
			b.WriteString("," + name + "=" + value)
		}
	}
	add("availability-zone", n.Zone != "", n.Zone)
	add("client-tls-port", n.ClientTLSPort != 0, fmt.Sprint(n.ClientTLSPort))
	add("client-tcp-port", n.ClientTCPPort != 0, fmt.Sprint(n.ClientTCPPort))
	add("client-ipv6", n.ClientIPv6 != "", n.ClientIPv6)
	add("client-ipv4", n.ClientIPv4 != "", n.ClientIPv4)
	add("tls-port", !busTLS, fmt.Sprint(n.TLSPort))
	add("tcp-port", busTLS, fmt.Sprint(n.TCPPort))
	add("nodename", n.Name != "", n.Name)
	add("shard-id", true, n.ShardID)
	return b.String()
}

func (n *Node) line(ip string, port int, names string) string {
	var words []string
	for _, f := range flagWords {
		if n.Flags.Has(f.flag) {
			words = append(words, f.word)
		}
	}
	flags := strings.Join(words, ",")
	primary := n.Primary
	link := "disconnected"
	if flags == "" {
		flags = "noflags"
	}
	if primary == "" {
		primary = "-"
	}
	if n.Connected {
		link = "connected"
	}
	b := fmt.Appendf(nil, "%s %s:%d@%d%s %s %s %d %d %d %s", n.ID, ip, port, n.BusPort, names, flags, primary,
		n.PingSentMs, n.PongReceivedMs, n.Epoch, link)
	for _, r := range n.Slots.Ranges() {
		b = fmt.Appendf(b, " %d", r.First)
		if r.Last != r.First {
			b = fmt.Appendf(b, "-%d", r.Last)
		}
	}
	open := slices.AppendSeq(slices.Collect(maps.Keys(n.Migrating)), maps.Keys(n.Importing))
	slices.Sort(open)
	for _, s := range slices.Compact(open) {
		if target, ok := n.Migrating[s]; ok {
			b = fmt.Appendf(b, " [%d->-%s]", s, target)
		} else {
			b = fmt.Appendf(b, " [%d-<-%s]", s, n.Importing[s])
		}
	}
	return string(b)
}
