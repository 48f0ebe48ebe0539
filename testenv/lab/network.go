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

	"valkey/testenv"

	"golang.org/x/sys/unix"
)

var errDown = errors.New("the host is down")

const ownNamespace = "/proc/thread-self/ns/net"

// Attach returns a host for a container that something else has started, so that network faults can strike it. pid is
// one of its processes. The caller must Detach it.
func Attach(name string, ip netip.Addr, pid int) (*Host, error) {
	h := &Host{Name: name, IP: ip}
	return h, h.failed("attach to", h.attach(pid))
}

// Detach releases the host's network namespace.
func (h *Host) Detach() {
	if namespace := h.namespace.Swap(nil); namespace != nil {
		namespace.Close()
	}
}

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

// Output is like Run, but waits for the program and returns all that it has printed.
func (h *Host) Output(cmd *exec.Cmd) (string, error) {
	var out []byte
	err := within(h.namespace.Load(), func() (err error) {
		out, err = cmd.CombinedOutput()
		return err
	})
	if err != nil {
		err = fmt.Errorf("%s on %s: %w: %s", cmd.Args[0], h.Name, err, out)
	}
	return string(out), err
}

// Dialer connects from the host to numeric addresses. Any goroutine may use it.
func (h *Host) Dialer() testenv.Dialer {
	return func(ctx context.Context, network, addr string) (conn net.Conn, err error) {
		if _, err := netip.ParseAddrPort(addr); err != nil { // Other threads would dial a name, outside the namespace.
			return nil, err
		}
		err = within(h.namespace.Load(), func() error {
			conn, err = testenv.Direct(ctx, network, addr)
			return err
		})
		return conn, err
	}
}

// Listen lets this program serve one of the host's ports.
func (h *Host) Listen(port int) (l net.Listener, err error) {
	err = within(h.namespace.Load(), func() error {
		l, err = net.Listen("tcp", h.Addr(port))
		return err
	})
	return l, err
}

// Addr returns the address of one of the host's ports.
func (h *Host) Addr(port int) string { return fmt.Sprint(h.IP, ":", port) }
