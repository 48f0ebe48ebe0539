package frontport

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"time"

	"valkey/frontport/core"
	"valkey/internal/sockets"
)

var (
	// unixAddress stands for any client of the Unix socket, in the log and on links, which carry only IP addresses. No
	// TCP client has port 0.
	unixAddress = netip.MustParseAddrPort("127.0.0.1:0")
	// unixEntry is how those clients have come. As on a server, the file's permissions take the place of a certificate.
	unixEntry = core.Entry{Local: unixAddress, Certified: true}
)

func isUnix(a net.Addr) bool { return a.Network() == "unix" }

func entryOf(client net.Conn) core.Entry {
	if isUnix(client.LocalAddr()) {
		return unixEntry
	}
	return core.Entry{
		Local: addressOf(client.LocalAddr()), IsRemote: !addressOf(client.RemoteAddr()).Addr().IsLoopback(),
	}
}

func addressOf(a net.Addr) netip.AddrPort {
	if isUnix(a) {
		return unixAddress
	}
	mapped := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(mapped.Addr().Unmap(), mapped.Port())
}

// hasRepeated reports whether the first packet of a new connection was lost.
func hasRepeated(server net.Conn) (has bool) {
	onSocket(server, func(fd int32) { has = sockets.HasRepeated(fd) })
	return has
}

// dial connects to the primary of r. An error of type resp.Error means that a retry would not help.
//
// A server trusts connections from a loopback address: in protected mode, and for the commands that are enabled as
// "local". A remote client must not gain that trust. So if the primary is on loopback, dial uses the address that the
// client connected to as the source address.
func (f *port) dial(ctx context.Context, r *route, how core.Dial, limit time.Duration) (net.Conn, error) {
	from := how.From
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	d := net.Dialer{Control: func(_, resolved string, raw syscall.RawConn) error {
		if resolved == from.Local.String() {
			return errLoop
		}
		if how.SmallPackets {
			return sockets.UseSmallPackets(raw)
		}
		return nil
	}}
	d.KeepAliveConfig = net.KeepAliveConfig{
		Enable: true, Idle: keepAliveEvery, Interval: keepAliveEvery, Count: keepAliveProbes,
	}
	server, err := f.follower.byName(d).Dial(ctx, r.primary)
	if err != nil {
		return nil, err
	}
	if !from.IsRemote || !addressOf(server.LocalAddr()).Addr().IsLoopback() {
		return server, nil
	}
	_ = server.Close() // Nothing was sent.
	source, to := from.Local.Addr(), addressOf(server.RemoteAddr())
	if source.Is4() != to.Addr().Is4() || source.IsLoopback() {
		return nil, errLocal
	}
	d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
	return d.DialContext(ctx, "tcp", to.String())
}
