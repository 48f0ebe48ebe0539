package lab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"valkey/testenv"
)

const (
	domain   = "test"
	namePort = 53
	// lookupMax is how long a resolver waits for one name server by default; see resolv.conf(5).
	lookupMax = 5 * time.Second
)

// DomainName is what a name server calls the host.
func (h *Host) DomainName() string { return h.Name + "." + domain }

// NewNameServer returns a service that knows the names of these hosts, and forwards nothing. It needs dnsmasq.
func (h *Host) NewNameServer(known []*Host) *Service {
	s := h.NewService("names", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
		"--local=/#/")
	for _, other := range known {
		s.Command = append(s.Command, fmt.Sprintf("--host-record=%s,%v", other.DomainName(), other.IP))
	}
	return s
}

// NameServers are hosts that run a name server, in the order in which they are asked.
type NameServers []*Host

// Serve makes the later runs of a service use the name servers, by a resolv.conf that only it sees.
func (n NameServers) Serve(s *Service) error {
	var text []byte
	for _, h := range n {
		text = fmt.Appendf(text, "nameserver %v\n", h.IP)
	}
	file := s.LogFile + ".resolv.conf"
	s.Wrapper = append(s.Wrapper, "unshare", "--mount", "--propagation", "private",
		"sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, file)
	return os.WriteFile(file, text, 0o644)
}

// Dialer is like [Host.Dialer], but also takes names, which it looks up from that host.
func (n NameServers) Dialer(from *Host) testenv.Dialer {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		name, port, _ := strings.Cut(addr, ":")
		ip, err := netip.ParseAddr(name)
		for i := 0; err != nil && i < len(n); i++ {
			ip, err = from.lookUp(ctx, n[i], name)
		}
		if err != nil {
			return nil, err
		}
		return from.Dialer()(ctx, network, net.JoinHostPort(ip.String(), port))
	}
}

func (h *Host) lookUp(ctx context.Context, server *Host, name string) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupMax)
	defer cancel()
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return h.Dialer()(ctx, "udp", server.Addr(namePort))
	}}
	ips, err := resolver.LookupNetIP(ctx, "ip4", name+".")
	if err != nil {
		return netip.Addr{}, err
	}
	return ips[0].Unmap(), nil
}
