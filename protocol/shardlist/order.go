package shardlist

import (
	"net/netip"
	"strconv"
	"strings"
)

const (
	orderPrefix = "shard:"
	takenPrefix = "taken="
)

// Node says where a running server can be met on the cluster bus.
type Node struct {
	// ID is the node's. For a primary of 0.6.0, which does not tell that to sentinels, it is the ID of its shard.
	ID string
	// Client is the IP address with the client port.
	Client  netip.AddrPort
	BusPort uint16
}

// Order tells a server which shard it belongs to, and which nodes it has to know. It is the last argument of
// "SLAVEOF SYNC", which the sentinels' user may already run. Orders may be lost, late or repeated.
//
// The reply is a bulk string with the IDs of those of Nodes that the server has no links with, separated by spaces.
type Order struct {
	Identity
	// Taken is a node ID that belongs to another running server, or "". A server that has it draws a new one.
	Taken string
	Nodes []Node
}

// Command is the order as a sentinel sends it.
func (o Order) Command() []string { return []string{"SLAVEOF", "SYNC", o.String()} }

// String is "shard:<shard> [sole] [taken=<node>] <node>@<ip>:<port>@<bus port>...".
func (o Order) String() string {
	words := o.words()
	if o.Taken != "" {
		words = append(words, takenPrefix+o.Taken)
	}
	for _, n := range o.Nodes {
		words = append(words, n.ID+"@"+n.Client.String()+"@"+strconv.Itoa(int(n.BusPort)))
	}
	return orderPrefix + strings.Join(words, " ")
}

// IsOrder reports whether the last argument of "SLAVEOF SYNC" is meant as an [Order].
func IsOrder(word string) bool { return strings.HasPrefix(word, orderPrefix) }

// ParseOrder reads what [Order.String] writes.
func ParseOrder(text string) (Order, error) {
	identity, words, ok := cutIdentity(strings.TrimPrefix(text, orderPrefix))
	if !ok {
		return Order{}, errMalformed
	}
	o := Order{Identity: identity}
	for _, word := range words {
		if id, found := strings.CutPrefix(word, takenPrefix); found && IsID(id) {
			o.Taken = id
			continue
		}
		n, ok := parseNode(word)
		if !ok {
			return Order{}, errMalformed
		}
		o.Nodes = append(o.Nodes, n)
	}
	return o, nil
}

func parseNode(word string) (n Node, ok bool) {
	id, rest, _ := strings.Cut(word, "@")
	address, bus, _ := strings.Cut(rest, "@")
	client, addressErr := netip.ParseAddrPort(address)
	busPort, portErr := strconv.ParseUint(bus, 10, 16)
	return Node{ID: id, Client: client, BusPort: uint16(busPort)}, IsID(id) && addressErr == nil && portErr == nil
}
