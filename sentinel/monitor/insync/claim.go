package insync

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// Canvass returns the claim that the group could propose now, with the servers that must pledge, or the obstacle that
// prevents a claim. force passes over the servers that do not answer or cannot lead. With force, leader is the server
// whose data an operator has chosen, or nil.
func (v *Situation) Canvass(force bool, leader *Server) (c ledger.Canvass, obstacle warning.Warning) {
	base := v.Newest()
	if v.isReleased(base.Number) {
		// An operator has ended strict mode, so the claim need not wait for the members of that set.
		base.Members = nil
	}
	c = ledger.Canvass{
		Number: syncset.Number{Round: v.top().Round + 1, Group: v.Group},
		Base:   base.Number, Incumbent: base.Primary().Run, Forced: force,
	}
	var r roll
	v.call(&r, base)
	// The ledger's last set never reached a server's data, or its members are away or have lost it. They must pledge too.
	if v.lacksAgreedSet() {
		v.call(&r, v.Agreed.Set)
	}
	if !force {
		leader = v.survivor()
	}
	if leader != nil {
		c.Incumbent = leader.Report.Run
		v.call(&r, leader.Report.Last)
	}
	if !force && leader == nil && v.mayPassOver(&r) {
		r.missing = nil
	}
	clean := len(base.Members) > 0 && len(r.missing) == 0 && len(r.forgetful) == 0 && leader == nil
	needed := v.withThoseAhead(r.holders, c.Incumbent)
	if !clean || force || tooFew(needed).Found() {
		needed = v.answering()
	}
	if !clean && len(r.missing) == 0 || force {
		v.callOthers(&r, base)
	}
	switch {
	case len(r.missing) > 0 && !force:
		return c, warning.SyncWaits.With(listed(r.missing))
	case force:
		c.Doubt = v.forceDoubt(&r, leader)
	case len(base.Members) == 0 && v.Agreed.InForce():
		c.Doubt = "no server has the data of the last set"
	case len(r.forgetful) > 0:
		c.Doubt = listed(r.forgetful) + " restarted, and may have lost data"
	}
	if len(r.retired) > 0 && len(r.forgetful) > 0 && !force {
		c.Doubt += "; the group has stopped waiting for " + listed(r.retired)
	}
	for _, s := range needed {
		c.Asked = append(c.Asked, ledger.Copy{Addr: s.Addr, RunID: s.Report.Run})
	}
	_, obstacle = v.elect(&c, needed)
	return c, obstacle
}

// lacksAgreedSet reports whether the newest data that any server reports has never been under the ledger's last in-sync
// set: that data is older, or belongs to a history that bypassed the set's claim.
func (v *Situation) lacksAgreedSet() bool {
	newest, agreed := v.Newest().Number, v.Agreed.Set.Number
	return agreed.Above(newest) || v.find(func(s *Server) bool {
		return s.Report.Last.Number == newest && s.Report.Ancestry.Bypasses(newest, agreed.Claim())
	}) != nil
}

// roll is the roll call for a claim: it sorts the servers that the claim depends on by what has become of them.
type roll struct {
	// holders are the servers that answer and have kept a member's data.
	holders []*Server
	// named are the servers at the members' addresses; an element is nil where no server is known.
	named []*Server
	// missing are the addresses of the servers that do not answer, and that the claim must wait for.
	missing []string
	// forgetful are the addresses of members that answer with another data id, and so may have lost writes.
	forgetful []string
	// retired are the addresses of silent non-members that the claim has stopped waiting for.
	retired []string
}

// call looks for the server behind each member of the in-sync set x, and files it in r as a holder, forgetful or
// missing.
func (v *Situation) call(r *roll, x syncset.Set) {
	heirs, kept := v.heirs(x)
	for n, m := range x.Members {
		r.named = append(r.named, v.at(m))
		switch s := heirs[n]; {
		case s == nil || !s.Answers:
			r.missing = append(r.missing, m.Address)
		case !kept[n]:
			r.forgetful = append(r.forgetful, m.Address)
		case !slices.Contains(r.holders, s):
			r.holders = append(r.holders, s)
		}
	}
}

// mayPassOver reports whether a claim can do without the pledges of the members in r.missing, as after a power cut.
//
// That is safe if all of the following hold. This group issued the newest set and sees no other claim, so it knows that
// no absent member was promoted. The absent members are too few to have formed a set under another group. A witness
// shows that the servers that answer have every acknowledged write. That witness has restarted, which ends the set for
// good: by the time the fleet is Settled, the set's lease has expired.
func (v *Situation) mayPassOver(r *roll) bool {
	returning := slices.ContainsFunc(r.named, func(s *Server) bool { return s != nil && s.Loading })
	if !v.issuedNewest() || !v.Settled || returning || len(r.forgetful) > 0 {
		return false
	}
	away := len(distinct(r.missing))
	return slices.ContainsFunc(v.witnesses(v.Agreed.Set), func(s *Server) bool {
		restarted := v.Agreed.Set.Index(s.Report.Run) < 0
		return restarted && away <= s.Report.Min
	})
}

// callOthers adds the other silent servers to r, since they may have been members of a set that was forgotten.
//
// They normally count as missing. But a group that issued the last set knows its members, so it gives non-members only
// the time to start, and then lists them as retired. Even that group waits indefinitely if no server reports any set
// although the fleet has append-only files, because it would start from nothing. Without such files, any restart may
// leave the fleet empty.
func (v *Situation) callOthers(r *roll, base syncset.Set) {
	last := v.Agreed.Set.Number
	mayBeEmpty := base.Number.IsZero() && v.find(func(s *Server) bool { return s.Answers && s.AOF }) == nil
	knowsMembers := last.Group == v.Group && (len(base.Members) > 0 || mayBeEmpty) && !base.Number.Above(last)
	for n := range v.Servers {
		switch s := &v.Servers[n]; {
		case s.Answers || s.Optional:
		case knowsMembers && v.Settled && !s.Loading && !slices.Contains(r.named, s):
			r.retired = append(r.retired, s.Addr.String())
		default:
			r.missing = append(r.missing, s.Addr.String())
		}
	}
}

// withThoseAhead returns members, plus each eligible server whose position is beyond that of all members. A member may
// have been restored from a disk snapshot, which its data id does not show. Nothing is added if the process with the
// run id incumbent, the last primary, is still among members.
func (v *Situation) withThoseAhead(members []*Server, incumbent string) []*Server {
	if slices.Contains(members, v.process(incumbent)) {
		return members
	}
	list := slices.Clone(members)
	for _, s := range v.answering() {
		asFar := func(m *Server) bool { return !m.Report.Position().Older(s.Report.Position()) }
		if s.fit() && !slices.ContainsFunc(members, asFar) {
			list = append(list, s)
		}
	}
	return list
}

// answering returns the servers that answer and know strict mode, and so can pledge to a claim.
func (v *Situation) answering() (able []*Server) {
	for n := range v.Servers {
		if s := &v.Servers[n]; s.Answers && s.Report.Run != "" {
			able = append(able, s)
		}
	}
	return able
}

// forceDoubt returns the Doubt of a forced claim: a text for operators that says which servers and data FORCE gives up.
func (v *Situation) forceDoubt(r *roll, leader *Server) string {
	text := "FORCE has voided the promise, and passed over " +
		cmp.Or(listed(slices.Concat(r.missing, r.retired)), "no absent server")
	if leader != nil {
		return text + "; the data of " + leader.Addr.String() + " replaces all other"
	}
	if list := v.Diverged(); len(list) > 0 {
		return text + "; it gives up the data of " + addresses(list)
	}
	return text
}

// listed formats addresses for a warning, sorted and without duplicates.
func listed(addresses []string) string {
	return warning.List(distinct(addresses), ", ", strings.Clone)
}

func distinct(addresses []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(addresses)))
}

// Asks reports whether this group's pending claim still needs the pledge of s.
func (v *Situation) Asks(s *Server) bool {
	c := v.Agreed.Claim
	asked := func(a ledger.Copy) bool { return a.RunID == s.Report.Run }
	return c != nil && c.Number.Group == v.Group && c.Number.Above(s.Report.Pledge) && slices.ContainsFunc(c.Asked, asked)
}

// Spoiled reports whether the pending claim can never succeed: it is another group's, a server knows a higher claim, or
// a server reports a newer in-sync set than the one that the claim builds on.
func (v *Situation) Spoiled() bool {
	c := v.Agreed.Claim
	return c.Number.Group != v.Group || v.Outbid() || v.Newest().Number.Above(c.Base)
}

// Open returns the first in-sync set under the pending claim. ok is false until every process that was asked has
// pledged, and if the claim is spoiled or no server may lead.
func (v *Situation) Open() (x syncset.Set, ok bool) {
	c := v.Agreed.Claim
	var pledged []*Server
	for _, a := range c.Asked {
		s := v.process(a.RunID)
		if s == nil || s.Report.Pledge != c.Number {
			return x, false
		}
		pledged = append(pledged, s)
	}
	primary, obstacle := v.elect(c, pledged)
	if v.Spoiled() || obstacle.Found() {
		return x, false
	}
	if x, ok = v.ledBy(primary, v.settledBy(c)); !ok {
		return x, false
	}
	since := x.Number
	if c.Forced {
		// Replicas whose Since is the claim itself mark the set as forced; see [syncset.Set.Forced].
		since = c.Number
	}
	// A server that has writes which the primary lacks would refuse the full sync, and stall the set. It is left out if
	// enough others remain.
	if willing := slices.DeleteFunc(slices.Clone(pledged), primary.lacks); !c.Forced && !tooFew(willing).Found() {
		pledged = willing
	}
	for _, s := range pledged {
		if s != primary && s.fit() && len(x.Members) < syncset.MembersMax {
			x.Members = append(x.Members, s.member(since))
		}
	}
	return x, true
}

// elect chooses the primary of the first in-sync set under the claim c, or returns why there can be no set. among are
// the servers that pledge. The incumbent is preferred, and then the newest data.
func (v *Situation) elect(c *ledger.Canvass, among []*Server) (*Server, warning.Warning) {
	if w := tooFew(among); w.Found() {
		return nil, w
	}
	if c.Forced {
		among = slices.DeleteFunc(slices.Clone(among), func(s *Server) bool { return !s.fit() })
	}
	best := slices.MaxFunc(among, func(a, b *Server) int {
		return cmp.Or(
			prefer(a.Report.Run == c.Incumbent, b.Report.Run == c.Incumbent),
			prefer(a.Unrelated == nil, b.Unrelated == nil), prefer(v.mayBeNewest(a), v.mayBeNewest(b)),
			v.compareData(c, a, b),
			prefer(a.fit(), b.fit()), prefer(a == v.Primary, b == v.Primary), b.Addr.Compare(a.Addr))
	})
	switch v.gate(best, c) {
	case noObjection:
		return best, warning.Warning{}
	case damaged:
		return nil, warning.SyncDamaged.With(best.Addr.String())
	case lacksWrites:
		return nil, warning.SyncUnfit.With(v.aheadOf(best).Addr.String())
	default:
		return nil, warning.SyncUnfit.With(best.Addr.String())
	}
}

// compareData returns a positive number if a has more of the writes acknowledged in strict mode than b, and a negative
// one if it has fewer. Offsets are compared only within the stream of one set, or of one replication id.
func (v *Situation) compareData(c *ledger.Canvass, a, b *Server) int {
	order := a.Report.Last.Number.Compare(b.Report.Last.Number)
	nothingPromised := c.Incumbent == "" && !v.Agreed.InForce()
	switch {
	case v.isReleased(a.Report.Last.Number) && v.isReleased(b.Report.Last.Number):
		return compareAsynchronous(a, b)
	case order != 0:
		return order
	case a.Report.Last.Number.IsZero() && (a.Report.Damaged || b.Report.Damaged):
		// Damaged data reports no set but was under one, so it is newer than data that never was.
		return cmp.Or(prefer(a.Report.Damaged, b.Report.Damaged), a.Report.Noted.Compare(b.Report.Noted),
			cmp.Compare(a.Keys, b.Keys))
	case nothingPromised:
		return compareAsynchronous(a, b)
	case a.Report.Last.Number.IsZero():
		return cmp.Or(cmp.Compare(a.Copied, b.Copied), cmp.Compare(a.Keys, b.Keys))
	}
	return cmp.Or(cmp.Compare(unprotected(a), unprotected(b)), cmp.Compare(v.offset(a), v.offset(b)),
		prefer(hasLeft(a) && a.fit(), hasLeft(b) && b.fit()))
}

// compareAsynchronous is compareData for data outside strict mode. There the primary has the fleet's data, whatever
// sets the servers report, so they tie. The exception is a replica that has found that the primary lost data
// (KeepsData): it wins, and between two such replicas the offset decides.
func compareAsynchronous(a, b *Server) int {
	if a.KeepsData && b.KeepsData {
		return cmp.Compare(a.Report.Offset, b.Report.Offset)
	}
	return prefer(a.KeepsData, b.KeepsData)
}

// unprotected returns the offset of the last write that s took after it left strict mode. It returns 0 if there is
// none, or if s may not lead.
func unprotected(s *Server) int64 {
	if !s.fit() {
		return 0
	}
	return s.Report.Unprotected
}

// offset returns how far s has followed the primary of its last in-sync set, for ranking. A non-member that may not
// join a set gets 0: it may be ahead only by the primary's PINGs, and the lead gate protects any real writes that it
// has.
func (v *Situation) offset(s *Server) int64 {
	if members, _ := v.heirs(s.Report.Last); !s.fit() && !slices.Contains(members, s) {
		return 0
	}
	return s.Report.Position().Offset
}

// hasLeft reports whether a server's data has left strict mode, and may have writes from since then.
func hasLeft(s *Server) bool {
	return !s.Report.Last.Number.IsZero() && len(s.Report.Last.Members) == 0
}

// prefer compares two booleans so that true ranks above false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// tooFew returns a warning if servers are not enough for an in-sync set, which takes a primary and min-sync-replicas
// replicas.
func tooFew(servers []*Server) (w warning.Warning) {
	fit, least := 0, 1
	for _, s := range servers {
		if s.fit() {
			fit, least = fit+1, max(least, s.Report.Min)
		}
	}
	if fit > least {
		return w
	}
	return warning.SyncTooFew.With(strconv.Itoa(least), strconv.Itoa(max(0, fit-1)))
}
