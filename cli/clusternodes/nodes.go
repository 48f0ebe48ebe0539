// Package clusternodes parses the reply to CLUSTER NODES.
package clusternodes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
)

// Node is what one node of a cluster says of another, or of itself.
type Node struct {
	ID string
	// Address is the HOST:PORT for clients. A node that has met no other leaves its host empty.
	Address string
	BusPort string
	Flags   []string
	// Primary is the id of the node that this one replicates, or "".
	Primary string
	Epoch   string
	// Connected is set if the link on the cluster bus is up.
	Connected bool
	Slots     slot.Set
	// Migrating and Importing map each open slot to the id of the node at the other end. A node lists only its own.
	Migrating, Importing map[int]string
}

// Has reports whether the node has a flag, such as myself.
func (n *Node) Has(flag string) bool { return slices.Contains(n.Flags, flag) }

// Suspected reports whether the node is taken to be down, whether or not a majority agrees.
func (n *Node) Suspected() bool { return n.Has("fail") || n.Has("fail?") }

// Parse returns the nodes in the order of their lines. It skips short lines and malformed slots.
func Parse(text string) (nodes []Node) {
	const id, address, flags, primary, epoch, link, slots = 0, 1, 2, 3, 6, 7, 8 // column indexes
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < slots {
			continue
		}
		n := Node{
			ID: f[id], Flags: strings.Split(f[flags], ","), Primary: strings.TrimPrefix(f[primary], "-"), Epoch: f[epoch],
			Connected: f[link] == "connected", Migrating: map[int]string{}, Importing: map[int]string{},
		}
		endpoint, _, _ := strings.Cut(f[address], ",") // A host name may follow.
		n.Address, n.BusPort, _ = strings.Cut(endpoint, "@")
		for _, word := range f[slots:] {
			n.addSlots(word)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// addSlots reads 7, 7-12, [7->-id] for a migrating slot, or [7-<-id] for an importing one.
func (n *Node) addSlots(word string) {
	from, rest, _ := strings.Cut(strings.Trim(word, "[]"), "-")
	first, err := strconv.Atoi(from)
	if err != nil || first >= slot.Count {
		return
	}
	switch arrow, peer, _ := strings.Cut(rest, "-"); arrow {
	case ">":
		n.Migrating[first] = peer
	case "<":
		n.Importing[first] = peer
	default:
		if last, err := strconv.Atoi(cmp.Or(rest, from)); err == nil && first <= last {
			n.Slots.Join(slot.SetOf(slot.Range{First: first, Last: min(last, slot.Count-1)}))
		}
	}
}
