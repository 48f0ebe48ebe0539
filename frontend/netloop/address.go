package netloop

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// bindAddress is one word of the directive `bind`.
type bindAddress struct {
	host string
	// optional is set by a leading dash: the address may be missing on this machine.
	optional bool
}

func parseBind(word string) bindAddress {
	host, optional := strings.CutPrefix(word, "-")
	return bindAddress{host, optional}
}

// isV6 reports whether the address is IPv6, that is, contains a colon. As in Valkey, host names are resolved as IPv4.
func (b bindAddress) isV6() bool { return strings.Contains(b.host, ":") }

// resolve returns the socket address to bind.
func (b bindAddress) resolve(port int) (unix.Sockaddr, error) {
	switch b.host {
	case "*":
		return &unix.SockaddrInet4{Port: port}, nil
	case "::*":
		return &unix.SockaddrInet6{Port: port}, nil
	}
	network := "ip4"
	if b.isV6() {
		network = "ip6"
	}
	// The lookup can wait for a name server, which is why hosts are resolved before anything else happens.
	ip, err := net.ResolveIPAddr(network, b.host)
	if err != nil {
		return nil, fmt.Errorf("resolve: %w", err)
	}
	if b.isV6() {
		sa := &unix.SockaddrInet6{Port: port, Addr: [16]byte(ip.IP.To16())}
		if ip.Zone != "" {
			sa.ZoneId = zoneID(ip.Zone)
		}
		return sa, nil
	}
	return &unix.SockaddrInet4{Port: port, Addr: [4]byte(ip.IP.To4())}, nil
}

func zoneID(zone string) uint32 {
	if ifc, err := net.InterfaceByName(zone); err == nil {
		return uint32(ifc.Index)
	}
	n, _ := strconv.ParseUint(zone, 10, 32) // An unknown zone yields 0, and bind reports the error.
	return uint32(n)
}

// tcpAddress formats sa as "ip:port" or "[ip]:port", or as "?:0" if it is not an IP address.
func tcpAddress(sa unix.Sockaddr) string {
	switch sa := sa.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(sa.Addr), uint16(sa.Port)).String()
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(sa.Addr), uint16(sa.Port)).String()
	}
	return "?:0"
}

// unixAddress returns the address that clients are shown for both ends of a Unix socket. Valkey formats "path:0" a
// second time, as if it were a host with a colon, and clients know it in that form.
func unixAddress(path string) string { return "[" + path + ":0]:0" }
