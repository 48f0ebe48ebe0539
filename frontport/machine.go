package frontport

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// machineMemory is how long the machine's networks are not read again. An outage asks about all clients at once.
const machineMemory = time.Second

// machine knows which clients run on this machine. Any goroutine may use it.
type machine struct {
	mu       sync.Mutex
	networks []netip.Prefix
	readAt   time.Time
}

// has reports whether a belongs to this machine or to one of its containers.
func (m *machine) has(a netip.Addr) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.readAt) >= machineMemory {
		// A process that is out of descriptors goes by what it knew.
		if networks, err := readNetworks(); err == nil {
			m.networks = networks
		}
		m.readAt = time.Now()
	}
	return slices.ContainsFunc(m.networks, func(n netip.Prefix) bool { return n.Contains(a.WithZone("")) })
}

// readNetworks returns the machine's own addresses, and the subnets of its bridges for containers.
func readNetworks() (networks []netip.Prefix, err error) {
	isForContainers, err := readBridges()
	if err != nil {
		return nil, err
	}
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	for _, text := range addresses {
		if subnet, err := netip.ParsePrefix(text.String()); err == nil {
			networks = append(networks, netip.PrefixFrom(subnet.Addr(), subnet.Addr().BitLen()))
		}
	}
	for index, is := range isForContainers {
		if !is {
			continue
		}
		if addresses, err = (&net.Interface{Index: index}).Addrs(); err != nil {
			return nil, err
		}
		for _, text := range addresses {
			// Every interface has the same link-local subnet.
			if subnet, err := netip.ParsePrefix(text.String()); err == nil && !subnet.Addr().IsLinkLocalUnicast() {
				networks = append(networks, subnet)
			}
		}
	}
	return networks, nil
}

// bridgeAttribute is netlink's "IFLA_MASTER": the index of the bridge that a device is a port of.
const bridgeAttribute = 10

// readBridges tells, by interface index, whether all ports of a bridge are veth devices, as those of Docker's and
// Podman's are. Any other port may lead to another machine.
func readBridges() (isForContainers map[int]bool, err error) {
	dump, err := syscall.NetlinkRIB(unix.RTM_GETLINK, unix.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	links, err := syscall.ParseNetlinkMessage(dump)
	if err != nil {
		return nil, err
	}
	isForContainers = map[int]bool{}
	for _, link := range links {
		attributes, _ := syscall.ParseNetlinkRouteAttr(&link) // The message that ends the dump has none.
		bridge, isVeth := 0, false
		for _, a := range attributes {
			switch a.Attr.Type {
			case bridgeAttribute:
				bridge = int(binary.NativeEndian.Uint32(a.Value))
			case unix.IFLA_LINKINFO: // Its first nested attribute is the kind of device.
				isVeth = len(a.Value) > unix.SizeofRtAttr && bytes.HasPrefix(a.Value[unix.SizeofRtAttr:], []byte("veth\x00"))
			}
		}
		if bridge != 0 {
			soFar, isKnown := isForContainers[bridge]
			isForContainers[bridge] = isVeth && (soFar || !isKnown)
		}
	}
	return isForContainers, nil
}
