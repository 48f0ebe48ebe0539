package sentinel

import (
	"slices"

	"valkey/configs"
	"valkey/internal/hosts"
	"valkey/quorum"
	"valkey/sentinel/ledger"
)

// discardCopiedLog empties the group's log if it has come with a copy of another fleet's files. The sentinel would
// otherwise join the original's group as a member's twin, and send clients to the original's primary.
//
// Such a log has this sentinel at another address, and none of the servers in the configuration file. Either alone is
// normal: a container has moved, or a template is out of date.
func (s *Sentinel) discardCopiedLog() error {
	f := s.config.Sentinel
	owner, ok := quorum.ReadOwner(s.fs, s.folder())
	if !ok || owner.ID != f.MyID || owner.LastAddr == "" || s.hasAddress(owner.LastAddr) {
		return nil
	}
	logged := loggedServers(owner)
	mayBeLogged := func(p configs.MonitoredPrimary) bool {
		return slices.ContainsFunc(append([]configs.HostPort{p.Address}, p.Replicas...), func(h configs.HostPort) bool {
			return slices.ContainsFunc(logged, func(a ledger.Addr) bool { return mayBeSame(a, h) })
		})
	}
	if len(logged) == 0 || len(f.Primaries) == 0 || slices.ContainsFunc(f.Primaries, mayBeLogged) {
		return nil
	}
	s.log.Warn().Str("dir", s.folder()).Str("owner", owner.LastAddr).
		Msg("The group's log belongs to another address and to other servers, as a copy does: starting without it")
	return quorum.Discard(s.fs, s.folder())
}

// mayBeSame compares without a name server, so a host name may stand for any IP address.
func mayBeSame(a ledger.Addr, h configs.HostPort) bool {
	return int64(a.Port) == h.Port && (a.Host == h.Host || hosts.IsAddress(a.Host) != hosts.IsAddress(h.Host))
}

// loggedServers returns the servers that a log has known since its snapshot, or nil if that cannot be read.
func loggedServers(owner quorum.Owner) (list []ledger.Addr) {
	book := ledger.New()
	if book.Restore(owner.Machine) != nil {
		return nil
	}
	note := func(p *ledger.Primary) {
		list = append(list, p.Addr)
		for _, c := range p.Synced {
			list = append(list, c.Addr)
		}
		for _, d := range p.Deposed {
			list = append(list, d.Addr)
		}
	}
	for _, p := range book.Primaries() {
		note(p)
	}
	for _, e := range owner.Entries {
		for _, change := range book.Apply(e.Index, e.At, e.By, e.Data).Changes {
			note(change.Primary)
		}
	}
	return list
}
