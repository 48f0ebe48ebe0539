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

// Addresses names the nodes of a cluster to one client, which reaches them in the same way as it has reached this node.
type Addresses struct {
	Preferred configs.ClusterPreferredEndpointType
	topology.Client
}

// AddressesFor returns the addresses for a client.
func AddressesFor(cfg *configs.Config, cl *session.Client) Addresses {
	a := Addresses{cfg.ClusterPreferredEndpointType, topology.Client{TLS: cfg.TlsCluster}}
	if cl.Link != nil {
		l, ok := cl.Link.(interface{ Secure() bool })
		a.TLS = ok && l.Secure()
		a.IPv6 = !cl.Link.IsUnix() && strings.Contains(hosts.Of(cl.Link.Remote()), ":")
	}
	return a
}

// AddressesOf returns the addresses for the caller of a command.
func AddressesOf(c *engine.Call) Addresses { return AddressesFor(c.Config, c.Caller()) }

// IP is a node's address in the client's family.
func (a Addresses) IP(n *topology.Node) string { return n.IPFor(a.Client) }

// Port is a node's port for the client's kind of connection.
func (a Addresses) Port(n *topology.Node) int { return n.PortFor(a.Client) }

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
