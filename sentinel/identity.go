package sentinel

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"valkey/frontend/shell"
	"valkey/quorum"
)

// identify gives the sentinel a persistent id if it has none yet. It also detects whether the configuration file has
// been overwritten from a template since the last run. Such a template may include the id, as Helm charts do.
func (s *Sentinel) identify() {
	f := s.config.Sentinel
	if err := s.discardCopiedLog(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot empty the group's log") // Opening the log fails likewise, and handles the cause.
	}
	if f.MyID == "" {
		former := s.formerID()
		f.MyID, s.templated = cmp.Or(former, shell.RandomID()), former != ""
		s.saved(s.config.Rewrite(s.fs, s.config.File))
	} else if !s.config.HasState {
		owner, ok := quorum.ReadOwner(s.fs, s.folder())
		s.templated = ok && owner.ID == f.MyID
	}
	s.log.Info().Str("id", f.MyID).Msg("Starting as a sentinel")
}

// folder returns the directory of the group's log.
func (s *Sentinel) folder() string { return s.config.File + ".quorum" }

// formerID returns the id stored in the log's folder, or "". Configuration management rewrites the file from a
// template, without the myid and with a primary that may have been replaced since. Under its old id the sentinel keeps
// its log, which has the real primary.
//
// A folder may also have been copied with a machine's image, and two sentinels must not share an id. So the folder
// counts only if its owner had this sentinel's address, and was not a lone sentinel on loopback, as in a fresh image.
func (s *Sentinel) formerID() string {
	owner, ok := quorum.ReadOwner(s.fs, s.folder())
	host, _, err := net.SplitHostPort(owner.Addr)
	if !ok || err != nil {
		return ""
	}
	if net.ParseIP(host).IsLoopback() && owner.Members < 2 {
		return ""
	}
	if !s.hasAddress(owner.Addr) {
		s.log.Warn().Str("dir", s.folder()).Str("owner", owner.Addr).
			Msg("The configuration file has no myid, and the group's log belongs to another address: taking a new id")
		return ""
	}
	s.log.Info().Str("dir", s.folder()).Msg("The configuration file has no myid: keeping the one of the group's log")
	return owner.ID
}

// hasAddress reports whether this sentinel would announce the given host:port.
func (s *Sentinel) hasAddress(address string) bool {
	g := s.global()
	host, port, _ := net.SplitHostPort(address) // A malformed address has no port that could match.
	sameHost := host == g.AnnounceIP || g.AnnounceIP == "" && isLocal(net.ParseIP(host))
	return sameHost && port == strconv.Itoa(cmp.Or(g.AnnouncePort, g.Port))
}

// isLocal reports whether an address is one of this machine's.
func isLocal(ip net.IP) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil { // Listing the interfaces needs netlink, which a sandbox may forbid.
		return canBind(ip)
	}
	return ip.IsLoopback() || slices.ContainsFunc(addrs, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

// canBind reports whether a socket can bind to ip. It is only a fallback for isLocal, because under ip_nonlocal_bind
// any address can be bound.
func canBind(ip net.IP) bool {
	if ip == nil {
		return false
	}
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip})
	if err != nil {
		return false
	}
	_ = socket.Close() // Nothing was sent.
	return true
}
