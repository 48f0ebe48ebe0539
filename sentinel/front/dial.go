package front

import (
	"net"
	"net/netip"
	"syscall"
	"time"
)

// entry is how a client has come to the front port. It decides what the server sees of the client's connection, so
// only clients with the same entry may share one.
type entry struct {
	local     netip.AddrPort
	isRemote  bool // The client's own address is not a loopback address.
	certified bool // It has shown a valid certificate.
}

func entryOf(client net.Conn) entry {
	return entry{local: addressOf(client.LocalAddr()), isRemote: !addressOf(client.RemoteAddr()).Addr().IsLoopback()}
}

func addressOf(a net.Addr) netip.AddrPort {
	mapped := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(mapped.Addr().Unmap(), mapped.Port())
}

// dial connects to a route's primary. A resp.Error says that no further try would help.
//
// A server trusts connections from a loopback address: in protected mode, and for the commands that are enabled as
// "local". So a remote client's connection to a primary on loopback is made from the address that the client came to.
func dial(r *route, from entry, limit time.Duration) (net.Conn, error) {
	d := net.Dialer{Timeout: limit, Control: func(_, resolved string, _ syscall.RawConn) error {
		if resolved == from.local.String() {
			return errLoop
		}
		return nil
	}}
	server, err := d.DialContext(r.ctx, "tcp", r.primary)
	if err != nil {
		return nil, err
	}
	if !from.isRemote || !addressOf(server.LocalAddr()).Addr().IsLoopback() {
		return server, nil
	}
	_ = server.Close() // nothing was sent
	source, to := from.local.Addr(), addressOf(server.RemoteAddr())
	if source.Is4() != to.Addr().Is4() || source.IsLoopback() {
		return nil, errLocal
	}
	d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
	return d.DialContext(r.ctx, "tcp", to.String())
}
