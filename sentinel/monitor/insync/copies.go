package insync

import (
	"slices"
	"strconv"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// A copy of a fleet's files has its sets, claims, data ids and replication ids, so none of these tells the two fleets
// apart. Only the present does: where the servers run, whom they follow, and which sentinels publish on them.

// watchMembers makes the fleet watch the members of the agreed in-sync set and of the newest one, including those that
// this sentinel has not seen in a primary's INFO. The newest may come from another fleet's files, so its members are
// only mentioned until [Owner.mayAdmit] says otherwise. A claim waits for them as for any absent member.
func (o *Owner) watchMembers() {
	f := o.fleet
	for _, a := range o.nameMembers(o.Situation.Agreed.Set) {
		o.admit(a)
	}
	var mentioned []ledger.Addr
	for _, a := range o.nameMembers(o.Situation.Newest()) {
		if f.Replica(a) != nil || o.mayAdmit(f.MentionedAt(a)) {
			o.admit(a)
		} else {
			mentioned = append(mentioned, a)
		}
	}
	f.Mention(mentioned)
}

// nameMembers marks the servers that stand for the members of x, and returns the addresses of the other members.
func (o *Owner) nameMembers(x syncset.Set) (unlisted []ledger.Addr) {
	f := o.fleet
	heirs, _ := o.Situation.heirs(x)
	for n, m := range x.Members {
		a, ok := ledger.AddrOf(m)
		if s := heirs[n]; s != nil {
			c := o.Observed(s)
			c.Named, s.Optional = true, false
			if s.Report.Data == m.Data && c.Reported() {
				c.Reveal()
			}
		} else if ok && f.Accepts(a.Host) && !f.Same(a, f.Primary.Addr) {
			unlisted = append(unlisted, a)
		}
	}
	return unlisted
}

func (o *Owner) admit(a ledger.Addr) {
	if s := o.fleet.Inspect(a); s != nil {
		s.Named = true
	}
}

// mayAdmit reports whether the mentioned server s, which may be nil, has proved to be of this fleet.
func (o *Owner) mayAdmit(s *observe.Server) bool {
	if s == nil || !s.Informed() {
		return false
	}
	follows := s.Role == observe.RoleReplica && o.Situation.Same(s.Upstream, o.fleet.Address())
	return follows || o.seemsOrphaned(s) && !s.AwaitsHellos()
}

// seemsOrphaned reports whether the mentioned server s looks like one of this fleet whose sentinels were all replaced.
// No other group is heard on it, and the newest set is in its place: a server of this fleet is a member's process, has
// a member's address, or is set to follow one. A copy runs elsewhere, whether or not the original's sentinels are up.
func (o *Owner) seemsOrphaned(s *observe.Server) bool {
	v := &o.Situation
	_, isLed := s.OtherPrimary()
	return !isLed && slices.ContainsFunc(v.Newest().Members, func(m syncset.Member) bool {
		a, _ := ledger.AddrOf(m) // A malformed address matches no server.
		return v.find(func(t *Server) bool {
			c := o.Observed(t)
			follows := c.Role == observe.RoleReplica && v.Same(c.Upstream, a)
			return t.Report.Run != "" && (t.Report.Run == m.Run || v.Same(t.Addr, a) || follows)
		}) != nil
	})
}

// mayBeCopy reports whether c, at an address that the fleet knows, may have become part of a copy whose sentinels have
// yet to be heard: another group has put it into a set with none of this fleet's other servers.
func (o *Owner) mayBeCopy(c *classify.Server) bool {
	f, last := o.fleet, c.Report.Last
	if !o.Situation.Owns() || c.Server == f.Current() || c.Follows ||
		!last.Number.Claim().Above(o.Situation.Agreed.Top()) {
		return false
	}
	isFellow := func(m syncset.Member) bool {
		s := f.ServerAt(m.Address)
		return s != nil && s != c.Server
	}
	return len(last.Members) > 0 && !slices.ContainsFunc(last.Members, isFellow) && c.AwaitsHellos()
}

// barToClaims returns an obstacle that even FORCE does not pass over. Mentioned servers that are about to be admitted
// may have the newest data. And a claim on a replica that another group leads would outbid that group.
func (o *Owner) barToClaims() (w warning.Warning) {
	p := o.fleet.Current()
	if theirs, isLed := p.OtherPrimary(); isLed && p.Role == observe.RoleReplica && !o.fleet.Includes(theirs) {
		return warning.SyncOtherGroup.With(p.Addr.String(), theirs.String())
	}
	if list := o.mentioned(o.seemsOrphaned); len(list) > 0 {
		return warning.SyncListens.With(listed(list))
	}
	return w
}

// originals explains a wait for members that run, and are left alone.
func (o *Owner) originals() (w warning.Warning) {
	if list := o.mentioned(func(s *observe.Server) bool { return s.MinSync > 0 }); len(list) > 0 {
		at := o.fleet.Address()
		return warning.SyncCopy.With(listed(list), at.Host, strconv.Itoa(at.Port), o.fleet.Name)
	}
	return w
}

// mentioned returns the addresses of the mentioned servers that answer and match.
func (o *Owner) mentioned(match func(*observe.Server) bool) (addresses []string) {
	for _, s := range o.fleet.Mentioned {
		if s.Informed() && match(s) {
			addresses = append(addresses, s.Addr.String())
		}
	}
	return addresses
}
