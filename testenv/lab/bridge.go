package lab

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Bridge is a private network whose hosts are bare network namespaces, which cost far less to make than containers.
// They have no Program: the caller runs each process as a [Service], and ends it. The namespaces have no names and no
// link to this machine's network, so they vanish with their last process.
type Bridge struct {
	dir       string
	namespace *os.File
	lastIP    netip.Addr
	hosts     []*Host
}

// OpenBridge makes the network. Each host gets a folder below dir.
func OpenBridge(dir string) (*Bridge, error) {
	for _, tool := range []string{"ip", "nft"} {
		if _, err := exec.LookPath(tool); err != nil {
			return nil, fmt.Errorf("%w: %s is missing; install iproute2 and nftables", ErrUnavailable, tool)
		}
	}
	namespace, err := newNamespace()
	if err != nil {
		return nil, fmt.Errorf("%w: only root may make a network namespace: %w", ErrUnavailable, err)
	}
	if err := configureLinks(namespace, "link add hub up type bridge"); err != nil {
		namespace.Close()
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return &Bridge{dir: dir, namespace: namespace, lastIP: netip.MustParseAddr("10.0.0.99")}, nil
}

// AddHost connects a new host. The first has the address 10.0.0.100.
func (b *Bridge) AddHost(name string) (*Host, error) {
	b.lastIP = b.lastIP.Next()
	return b.AddHostAt(name, b.lastIP)
}

// AddHostAt connects a new host with an unused address in 10.0.0.0/16.
func (b *Bridge) AddHostAt(name string, ip netip.Addr) (*Host, error) {
	namespace, err := newNamespace()
	if err != nil {
		return nil, err
	}
	h := &Host{Name: name, IP: ip, Dir: filepath.Join(b.dir, name)}
	h.namespace.Store(namespace)
	b.hosts = append(b.hosts, h)
	err = configureLinks(b.namespace, fmt.Sprintf(
		"link add port%d up master hub type veth peer name eth0 netns /proc/%d/fd/%d",
		len(b.hosts), os.Getpid(), namespace.Fd()))
	if err == nil {
		err = configureLinks(namespace, fmt.Sprintf("address add %v/16 dev eth0", h.IP), "link set eth0 up", "link set lo up")
	}
	if err != nil {
		return nil, h.failed("connect", err)
	}
	return h, os.MkdirAll(h.Dir, 0o755)
}

// Heal lets every packet pass again.
func (b *Bridge) Heal() error { return Heal(b.hosts...) }

// Close releases the namespaces. The hosts' folders stay.
func (b *Bridge) Close() error {
	for _, h := range b.hosts {
		h.Detach()
	}
	return b.namespace.Close()
}

func newNamespace() (namespace *os.File, err error) {
	home, err := os.Open(ownNamespace)
	if err != nil {
		return nil, err
	}
	defer home.Close()
	// within moves the thread back to the original namespace afterwards.
	err = within(home, func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		namespace, err = os.Open(ownNamespace)
		return err
	})
	return namespace, err
}

// configureLinks runs commands of ip(8) in a namespace.
func configureLinks(namespace *os.File, commands ...string) error {
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	return within(namespace, func() error {
		if out, err := ip.CombinedOutput(); err != nil {
			return fmt.Errorf("ip: %w: %s", err, out)
		}
		return nil
	})
}
