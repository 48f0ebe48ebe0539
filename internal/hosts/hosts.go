// Package hosts tells addresses and host names from other text. Whatever arrives from outside and is kept, written to a
// file or shown to others as a host passes here first.
package hosts

import (
	"net/netip"
	"strings"
)

// BytesMax is the longest host: DNS has no longer names.
const BytesMax = 253

// IsAddress reports whether s is an IPv4 or IPv6 address.
func IsAddress(s string) bool {
	a, err := netip.ParseAddr(s)
	return err == nil && (a.Zone() == "" || nameBytes(a.Zone())) // a zone may hold anything
}

// IsName reports whether s could be a host name: it is no address, and has the bytes that names have.
func IsName(s string) bool { return nameBytes(s) && !IsAddress(s) }

// IsHost reports whether s is an address, or a name where names are allowed.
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
