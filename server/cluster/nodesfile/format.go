// Package nodesfile reads and writes nodes.conf in Valkey's format, and the lines of CLUSTER NODES.
//
// Start reading at format.go.
package nodesfile

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Node is one line.
type Node struct {
	ID, ShardID string
	topology.Endpoint
	Name    string // for people
	Flags   wire.Flags
	Primary string // its ID; empty if there is none or it is unknown

	PingSentMs, PongReceivedMs int64 // Unix time; 0 for none
	Epoch                      uint64
	Connected                  bool
	Slots                      topology.Slots
	Migrating, Importing       map[int]string // the ID at the other end; only the node's own line has them
}

// File is a whole nodes file.
type File struct {
	Nodes                       []Node
	CurrentEpoch, LastVoteEpoch uint64
}

// sumsVariable holds a CRC-32 of each line, the last of which ends before it. Valkey skips a variable that it does not
// know, and writes the file without it.
const sumsVariable = "lineSums"

var flagWords = []struct {
	flag wire.Flags
	word string
}{
	{wire.Myself, "myself"}, {wire.Primary, "master"}, {wire.Replica, "slave"}, {wire.Suspected, "fail?"},
	{wire.Failed, "fail"}, {wire.Handshake, "handshake"}, {wire.NoAddress, "noaddr"}, {wire.NoFailover, "nofailover"},
}

// IsText reports whether s can stand in a line without being taken for part of the format.
func IsText(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return c <= ',' || c > 'z' || strings.ContainsRune(";<=>?@[]^`\\", c)
	})
}

func sum(line string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(line))) }

// Format returns the file's text.
func (f *File) Format() []byte {
	var lines, sums []string
	for i := range f.Nodes {
		n := &f.Nodes[i]
		lines = append(lines, n.line(n.TCPPort, ","+n.Hostname+n.auxiliary()))
	}
	lines = append(lines, fmt.Sprintf("vars currentEpoch %d lastVoteEpoch %d", f.CurrentEpoch, f.LastVoteEpoch))
	for _, line := range lines {
		sums = append(sums, sum(line))
	}
	return fmt.Appendf(nil, "%s %s %s\n", strings.Join(lines, "\n"), sumsVariable, strings.Join(sums, ","))
}

// Describe returns the node's line of CLUSTER NODES, which shows a port as given.
func (n *Node) Describe(port int) string {
	if n.Hostname == "" {
		return n.line(port, "")
	}
	return n.line(port, ","+n.Hostname)
}

func (n *Node) auxiliary() string {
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
	add("tls-port", true, fmt.Sprint(n.TLSPort))
	add("nodename", n.Name != "", n.Name)
	add("shard-id", true, n.ShardID)
	return b.String()
}

func (n *Node) line(port int, names string) string {
	var words []string
	for _, f := range flagWords {
		if n.Flags.Has(f.flag) {
			words = append(words, f.word)
		}
	}
	flags, primary, link := strings.Join(words, ","), n.Primary, "disconnected"
	if flags == "" {
		flags = "noflags"
	}
	if primary == "" {
		primary = "-"
	}
	if n.Connected {
		link = "connected"
	}
	b := fmt.Appendf(nil, "%s %s:%d@%d%s %s %s %d %d %d %s", n.ID, n.IP, port, n.BusPort, names, flags, primary,
		n.PingSentMs, n.PongReceivedMs, n.Epoch, link)
	for _, r := range n.Slots.Ranges() {
		if b = fmt.Appendf(b, " %d", r.First); r.Last != r.First {
			b = fmt.Appendf(b, "-%d", r.Last)
		}
	}
	for _, s := range slices.Sorted(maps.Keys(n.Migrating)) {
		b = fmt.Appendf(b, " [%d->-%s]", s, n.Migrating[s])
	}
	for _, s := range slices.Sorted(maps.Keys(n.Importing)) {
		b = fmt.Appendf(b, " [%d-<-%s]", s, n.Importing[s])
	}
	return string(b)
}
