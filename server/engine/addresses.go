package engine

import (
	"cmp"
	"strings"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/server/cluster/topology"
)

// Addresses names the nodes of a cluster to one client, which is to reach them in the way that it has reached this one.
type Addresses struct {
	Preferred configs.ClusterPreferredEndpointType
	TLS, IPv6 bool
}

// AddressesFor returns the addresses for a client.
func (e *Engine) AddressesFor(cl *session.Client) Addresses {
	a := Addresses{Preferred: e.Config.ClusterPreferredEndpointType, TLS: e.Config.TlsCluster}
	if cl.Link != nil {
		l, ok := cl.Link.(interface{ Secure() bool })
		a.TLS = ok && l.Secure()
		a.IPv6 = !cl.Link.IsUnix() && strings.Contains(hosts.Of(cl.Link.Remote()), ":")
	}
	return a
}

// Addresses returns the addresses for the client that has sent the command, or the script that has called it.
func (c *Call) Addresses() Addresses { return c.AddressesFor(c.asker()) }

// IP is a node's address in the client's family.
func (a Addresses) IP(n *topology.Node) string {
	if a.IPv6 {
		return cmp.Or(n.ClientIPv6, n.IP)
	}
	return cmp.Or(n.ClientIPv4, n.IP)
}

// Port is a node's port for the client's kind of connection.
func (a Addresses) Port(n *topology.Node) int {
	if a.TLS {
		return cmp.Or(n.ClientTLSPort, n.TLSPort)
	}
	return cmp.Or(n.ClientTCPPort, n.TCPPort)
}

// Endpoint is a node's name as cluster-preferred-endpoint-type asks. An empty one means the host that the client is
// connected to.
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
