package topology

import "cmp"

// Client describes how a client is connected to this node, which decides the addresses that it is given for other
// nodes.
type Client struct{ TLS, IPv6 bool }

// IPFor returns the IP address to give to c, preferring the one announced for clients of c's IP family.
func (e *Endpoint) IPFor(c Client) string {
	if c.IPv6 {
		return cmp.Or(e.ClientIPv6, e.IP)
	}
	return cmp.Or(e.ClientIPv4, e.IP)
}

// PortFor returns the TLS or plain port to give to c, preferring the one announced for clients.
func (e *Endpoint) PortFor(c Client) int {
	if c.TLS {
		return cmp.Or(e.ClientTLSPort, e.TLSPort)
	}
	return cmp.Or(e.ClientTCPPort, e.TCPPort)
}
