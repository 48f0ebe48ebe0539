package lab

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// onTheWire spares what a host sends to itself, which a fault of its link does not touch.
const onTheWire = "iif != lo "

// Drop silently discards every packet from the hosts in from to the hosts in to, until Heal.
func Drop(from, to []*Host) error { return drop(from, to, onTheWire) }

// DropCalls is like Drop, but only for packets to port. Connections in the other direction still work.
func DropCalls(from, to []*Host, port int) error {
	return drop(from, to, fmt.Sprintf("tcp dport %d", port))
}

// DropNewCalls is like DropCalls, but only for new connections, like a firewall that lets established ones through.
func DropNewCalls(from, to []*Host, port int) error {
	return drop(from, to, fmt.Sprintf("tcp dport %d tcp flags & (syn|ack) == syn", port))
}

// DropCallsOfGroup is like DropCalls, but only for processes with the group id gid. It filters at the senders, since
// only they know who owns a socket. TCP takes that for packet loss.
func DropCallsOfGroup(from, to []*Host, port, gid int) error {
	return Each(from, func(h *Host) error {
		for _, receiver := range to {
			rule := fmt.Sprintf("meta skgid %d ip daddr %v tcp dport %d drop;", gid, receiver.IP, port)
			h.outgoingDrops = append(h.outgoingDrops, rule)
		}
		return h.filter()
	})
}

// DropLarge is like Drop, but only for full-sized packets, like a tunnel with a smaller MTU that sends no ICMP.
func DropLarge(from, to []*Host) error {
	return errors.Join(sendSingly(from), drop(from, to, onTheWire+"meta length > 1420"))
}

// DropShare is like Drop, but only for a random share of the packets.
func DropShare(from, to []*Host, percent int) error {
	return errors.Join(sendSingly(from), drop(from, to, fmt.Sprint(onTheWire, "numgen random mod 100 < ", percent)))
}

// sendSingly makes filters see the packets that a wire would carry. A virtual link passes up to 64 KiB of them as one.
func sendSingly(hosts []*Host) error {
	return Each(hosts, func(h *Host) error { return configureLinks(h.namespace.Load(), "link set eth0 gso_max_segs 1") })
}

// Unplug takes the host off the network until Heal, also for peers that are no hosts.
func (h *Host) Unplug() error {
	h.drops = append(h.drops, onTheWire+"drop;")
	h.outgoingDrops = append(h.outgoingDrops, "oif != lo drop;")
	return h.filter()
}

// Partition drops the packets between the hosts in a and the hosts in b, in both directions.
func Partition(a, b []*Host) error {
	addDrops(a, b, onTheWire)
	addDrops(b, a, onTheWire)
	onlyInB := slices.DeleteFunc(slices.Clone(b), func(h *Host) bool { return slices.Contains(a, h) })
	return Each(slices.Concat(a, onlyInB), (*Host).filter)
}

func drop(from, to []*Host, match string) error {
	addDrops(from, to, match)
	return Each(to, (*Host).filter)
}

// addDrops gives the rules to the receivers, since a sender's own filter would give it an error.
func addDrops(from, to []*Host, match string) {
	for _, h := range to {
		for _, sender := range from {
			h.drops = append(h.drops, fmt.Sprintf("ip saddr %v %s drop;", sender.IP, match))
		}
	}
}

// Heal lets every packet pass again.
func (l *Lab) Heal() error { return Heal(l.hosts...) }

// Heal removes the filters of these hosts.
func Heal(hosts ...*Host) error {
	return Each(hosts, func(h *Host) error {
		if !h.isFiltered() {
			return nil
		}
		h.drops, h.outgoingDrops = nil, nil
		return h.filter()
	})
}

func (h *Host) isFiltered() bool { return len(h.drops)+len(h.outgoingDrops) > 0 }

// filter replaces the rules of a running host in one transaction.
func (h *Host) filter() error {
	if h.namespace.Load() == nil {
		return nil
	}
	nft := exec.Command("nft", "-f", "-")
	nft.Stdin = strings.NewReader("table ip chaos\ndelete table ip chaos\n" +
		"table ip chaos { chain input { type filter hook input priority 0; " + strings.Join(h.drops, " ") + " };\n" +
		"chain output { type filter hook output priority 0; " + strings.Join(h.outgoingDrops, " ") + " }; }\n")
	_, err := h.Output(nft)
	return err
}
