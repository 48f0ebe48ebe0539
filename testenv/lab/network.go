package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

var errDown = errors.New("the host is down")

const ownNamespace = "/proc/thread-self/ns/net"

// attach opens the network namespace of a container's process. Docker's process ids may belong to another PID
// namespace, so the network namespace is accepted only if it is not this machine's and has the host's address.
func (h *Host) attach(pid int) error {
	namespace, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return err
	}
	theirs, err1 := namespace.Stat()
	ours, err2 := os.Stat(ownNamespace)
	if err = errors.Join(err1, err2); err == nil && os.SameFile(theirs, ours) {
		err = errors.New("the container shares this machine's network")
	}
	if err == nil {
		err = within(namespace, h.checkAddress)
	}
	if err != nil {
		namespace.Close()
		return err
	}
	h.namespace.Store(namespace)
	return nil
}

func (h *Host) checkAddress() error {
	addrs, err := net.InterfaceAddrs()
	isOwn := func(a net.Addr) bool { return strings.HasPrefix(a.String(), h.IP.String()+"/") }
	if err == nil && !slices.ContainsFunc(addrs, isOwn) {
		err = fmt.Errorf("the container's network namespace lacks the address %v", h.IP)
	}
	return err
}

// within calls f on a thread that has entered namespace. Sockets and processes that f creates on the calling goroutine
// stay in that namespace.
func within(namespace *os.File, f func() error) error {
	if namespace == nil {
		return errDown
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	home, err := os.Open(ownNamespace)
	if err != nil {
		return err
	}
	defer home.Close()
	if err := enter(namespace); err != nil {
		return err
	}
	defer func() {
		if err := enter(home); err != nil {
			panic("BUG: a thread cannot leave a container's network: " + err.Error())
		}
	}()
	return f()
}

func enter(namespace *os.File) error {
	raw, err := namespace.SyscallConn() // SyscallConn keeps the descriptor from being closed and reused during the call.
	if err != nil {
		return err
	}
	var refusal error
	err = raw.Control(func(fd uintptr) { refusal = unix.Setns(int(fd), unix.CLONE_NEWNET) })
	return errors.Join(err, refusal)
}

// Run starts a program of this machine in the host's network.
func (h *Host) Run(cmd *exec.Cmd) error { return within(h.namespace.Load(), cmd.Start) }

// Dial connects from the host to a numeric address. Any goroutine may call it.
func (h *Host) Dial(ctx context.Context, addr string) (conn *net.TCPConn, err error) {
	to, err := netip.ParseAddrPort(addr) // a name would be dialed by other threads, outside the namespace
	if err != nil {
		return nil, err
	}
	err = within(h.namespace.Load(), func() error {
		conn, err = new(net.Dialer).DialTCP(ctx, "tcp", netip.AddrPort{}, to)
		return err
	})
	return conn, err
}

// Drop silently discards every packet from the hosts in from to the hosts in to, until Heal.
func Drop(from, to []*Host) error { return drop(from, to, "") }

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

// Partition drops the packets between the hosts in a and the hosts in b, in both directions.
func Partition(a, b []*Host) error { return errors.Join(Drop(a, b), Drop(b, a)) }

// drop filters at the receivers, since a sender's own filter would give it an error.
func drop(from, to []*Host, match string) error {
	return Each(to, func(h *Host) error {
		for _, sender := range from {
			h.drops = append(h.drops, fmt.Sprintf("ip saddr %v %s drop;", sender.IP, match))
		}
		return h.filter()
	})
}

// Heal lets every packet pass again.
func (l *Lab) Heal() error { return heal(l.hosts) }

func heal(hosts []*Host) error {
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
	return h.failed("filter the packets of", within(h.namespace.Load(), func() error {
		if out, err := nft.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}))
}
