package topology

import "cmp"

// Client is how a client has reached this node, and is to reach the others.
type Client struct{ TLS, IPv6 bool }

// IPFor is the address in a client's family.
func (e *Endpoint) IPFor(c Client) string {
	if c.IPv6 {
		return cmp.Or(e.ClientIPv6, e.IP)
	}
	return cmp.Or(e.ClientIPv4, e.IP)
}

// PortFor is the port for a client's kind of connection.
func (e *Endpoint) PortFor(c Client) int {
	if c.TLS {
		return cmp.Or(e.ClientTLSPort, e.TLSPort)
	}
	return cmp.Or(e.ClientTCPPort, e.TCPPort)
}
