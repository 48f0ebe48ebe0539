package lab

import (
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Socket is a TCP socket of a host.
type Socket struct {
	// Peer is invalid in a listening socket, and so is Local if that listens on all addresses.
	Local, Peer netip.AddrPort
	// Owners are the processes that have the socket, by their ids on this machine.
	Owners []int
}

var socketOwner = regexp.MustCompile(`pid=(\d+)`)

// Connections returns the host's established connections.
func (h *Host) Connections() ([]Socket, error) { return h.sockets("established") }

// ConnectionsTo returns those that lead to a port of any peer.
func (h *Host) ConnectionsTo(port int) ([]Socket, error) {
	return h.sockets("established", "dport", strconv.Itoa(port))
}

// Listeners returns the sockets that listen on a port of the host.
func (h *Host) Listeners(port int) ([]Socket, error) {
	return h.sockets("listening", "sport", strconv.Itoa(port))
}

// sockets takes a state and a filter of ss(8).
func (h *Host) sockets(filter ...string) (sockets []Socket, err error) {
	const localColumn, peerColumn = 2, 3
	out, err := h.Output(exec.Command("ss", append([]string{"-Htnp", "state"}, filter...)...))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(out) {
		columns := strings.Fields(line)
		if len(columns) <= peerColumn {
			return nil, fmt.Errorf("ss has printed %q", line)
		}
		s := Socket{Local: parseEnd(columns[localColumn]), Peer: parseEnd(columns[peerColumn])}
		for _, match := range socketOwner.FindAllStringSubmatch(line, -1) {
			pid, _ := strconv.Atoi(match[1]) // The pattern admits only digits.
			s.Owners = append(s.Owners, pid)
		}
		s.Owners = slices.Compact(slices.Sorted(slices.Values(s.Owners))) // ss names a process once for each descriptor.
		sockets = append(sockets, s)
	}
	return sockets, nil
}

func parseEnd(text string) netip.AddrPort {
	end, _ := netip.ParseAddrPort(text) // A wildcard gives the invalid address.
	return netip.AddrPortFrom(end.Addr().Unmap(), end.Port())
}

// Reversed returns the connections as their peer sees them.
func Reversed(connections []Socket) (reversed []Socket) {
	for _, c := range connections {
		reversed = append(reversed, Socket{Local: c.Peer, Peer: c.Local})
	}
	return reversed
}

// DropFlows discards what the host receives on these connections until Heal, as a firewall does that has forgotten
// them. New connections work. For the other direction, give the peer the [Reversed] connections.
func (h *Host) DropFlows(connections []Socket) error {
	if len(connections) == 0 {
		return errors.New(h.Name + " has no such connection to drop")
	}
	// With a rule for each of thousands of connections, the filter itself would slow the host.
	var set []string
	for _, c := range connections {
		set = append(set, fmt.Sprintf("%v . %d . %d", c.Peer.Addr(), c.Peer.Port(), c.Local.Port()))
	}
	h.drops = append(h.drops, "ip saddr . tcp sport . tcp dport { "+strings.Join(set, ", ")+" } drop;")
	return h.filter()
}

// ForgetConnections drops the host's connections with their unsent data, as a reboot does.
func (h *Host) ForgetConnections() error {
	_, err := h.Output(exec.Command("ss", "--kill", "-tn", "state", "connected"))
	return err
}
