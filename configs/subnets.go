package configs

import (
	"net/netip"
	"slices"
	"strings"
)

// Subnets is the value of priority-subnets.
type Subnets struct {
	// text is the value as it was configured.
	text     string
	prefixes []netip.Prefix
}

// Any reports whether there is a subnet.
func (s *Subnets) Any() bool { return len(s.prefixes) > 0 }

// Contains reports whether ip lies in one of the subnets. An IPv4-mapped IPv6 address also matches IPv4 subnets.
func (s *Subnets) Contains(ip netip.Addr) bool {
	ip = ip.WithZone("")
	return slices.ContainsFunc(s.prefixes, func(p netip.Prefix) bool {
		return p.Contains(ip) || p.Contains(ip.Unmap())
	})
}

// subnets is a directive whose one value lists addresses and CIDR ranges, with commas or spaces between them.
type subnets struct{}

func (subnets) reset(field any) { *field.(*Subnets) = Subnets{} }

func (subnets) set(field any, args []string) error {
	s := Subnets{text: args[0]}
	for word := range strings.FieldsSeq(strings.ReplaceAll(s.text, ",", " ")) {
		prefix, err := netip.ParsePrefix(word)
		if ip, notAddress := netip.ParseAddr(word); notAddress == nil {
			prefix, err = ip.Prefix(ip.BitLen())
		}
		if err != nil {
			return refusal("Invalid IP address or CIDR subnet in priority-subnets: " + word)
		}
		s.prefixes = append(s.prefixes, prefix)
	}
	*field.(*Subnets) = s
	return nil
}

func (subnets) get(field any) string { return field.(*Subnets).text }

func (k subnets) lines(field any) []line {
	if k.get(field) == "" {
		return nil
	}
	return []line{{quote(k.get(field)), true}}
}
