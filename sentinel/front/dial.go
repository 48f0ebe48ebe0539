package front

import (
	"net"
	"net/netip"
	"syscall"
	"time"
)

// entry describes how a client connected to the front port. It determines how the front port connects to the server
// (source address, certificate), so only clients with equal entries may share a link.
type entry struct {
	local netip.AddrPort
	// isRemote is set if the client's address is not a loopback address.
	isRemote bool
	// certified is set if the client presented a valid TLS certificate.
	certified bool
}

func entryOf(client net.Conn) entry {
	return entry{local: addressOf(client.LocalAddr()), isRemote: !addressOf(client.RemoteAddr()).Addr().IsLoopback()}
}

func addressOf(a net.Addr) netip.AddrPort {
	mapped := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(mapped.Addr().Unmap(), mapped.Port())
}

// dial connects to the primary of r. An error of type resp.Error means that a retry would not help.
//
// A server trusts connections from a loopback address: in protected mode, and for the commands that are enabled as
// "local". A remote client must not gain that trust. So if the primary is on loopback, dial uses the address that the
// client connected to as the source address.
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
	_ = server.Close() // Nothing was sent.
	source, to := from.local.Addr(), addressOf(server.RemoteAddr())
	if source.Is4() != to.Addr().Is4() || source.IsLoopback() {
		return nil, errLocal
	}
	d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
	return d.DialContext(r.ctx, "tcp", to.String())
}
