package routing

import (
	"cmp"
	"strings"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// Addresses picks the address of each node for one client, which is assumed to reach other nodes as it reached this
// one: with the same IP family, and with or without TLS.
type Addresses struct {
	Preferred configs.ClusterPreferredEndpointType
	topology.Client
}

// AddressesFor returns the addresses for a client.
func AddressesFor(cfg *configs.Config, cl *session.Client) Addresses {
	a := Addresses{cfg.ClusterPreferredEndpointType, topology.Client{TLS: cfg.TlsCluster}}
	if cl.HasShardPorts() { // The host of its front port stands in for every IP address.
		a.Preferred = configs.EndpointIP
	}
	if cl.Link != nil {
		l, ok := cl.Link.(interface{ Secure() bool })
		a.TLS = ok && l.Secure()
		a.IPv6 = !cl.Link.IsUnix() && strings.Contains(hosts.Of(cl.Link.Remote()), ":")
	}
	return a
}

// AddressesOf returns the addresses for the caller of a command.
func AddressesOf(c *engine.Call) Addresses { return AddressesFor(c.Config, c.Caller()) }

// IP returns n's IPv4 or IPv6 address, whichever suits the client.
func (a Addresses) IP(n *topology.Node) string { return n.IPFor(a.Client) }

// Port returns n's TLS or plain port, whichever suits the client.
func (a Addresses) Port(n *topology.Node) int { return n.PortFor(a.Client) }

// Endpoint returns n's IP address or hostname, as cluster-preferred-endpoint-type asks. An empty result tells the
// client to use the host that it is connected to.
func (a Addresses) Endpoint(n *topology.Node) string {
	switch a.Preferred {
	case configs.EndpointHostname:
		return cmp.Or(n.Hostname, "?")
	case configs.EndpointUnknown:
		return ""
	default:
		return a.IP(n)
	}
}
