// Package hosts validates IP addresses and host names. Any host that arrives from outside is checked here before it is
// stored, written to a file or shown to others.
package hosts

import (
	"net/netip"
	"strings"
)

// BytesMax is the maximum length of a host, which is that of a DNS name.
const BytesMax = 253

// IsAddress reports whether s is an IPv4 or IPv6 address.
func IsAddress(s string) bool {
	a, err := netip.ParseAddr(s)
	return err == nil && (a.Zone() == "" || nameBytes(a.Zone())) // netip accepts any bytes in a zone.
}

// IsName reports whether s could be a host name: it is not an IP address, and has only bytes that are valid in a name.
func IsName(s string) bool { return nameBytes(s) && !IsAddress(s) }

// IsHost reports whether s is an IP address or, if names is true, a host name.
func IsHost(s string, names bool) bool { return IsAddress(s) || names && IsName(s) }

// Of returns the host of host:port, without the brackets of an IPv6 address.
func Of(addr string) string {
	if i := strings.LastIndexByte(addr, ':'); i >= 0 {
		addr = addr[:i]
	}
	return strings.Trim(addr, "[]")
}

func nameBytes(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case '0' <= c && c <= '9', 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', c == '.', c == '-', c == '_':
		default:
			return false
		}
	}
	return s != "" && len(s) <= BytesMax
}
