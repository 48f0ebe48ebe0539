package insync

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// Canvass returns the claim (a bid for the right to issue in-sync sets) that the group could propose now, with the
// servers that must accept it, or else the obstacle that prevents a claim. force ignores the servers that do not answer
// or cannot become the primary. With force, leader is the server whose data an operator has chosen, or nil.
func (v *Situation) Canvass(force bool, leader *Server) (c ledger.Canvass, obstacle warning.Warning) {
	base := v.Newest()
	if v.isReleased(base.Number) {
		// An operator has ended strict mode, so there is no need to wait for the members of the newest in-sync set.
		base.Members = nil
	}
	c = ledger.Canvass{
		Number: syncset.Number{Round: v.nextRound(force), Group: v.Group},
		Base:   base.Number, Incumbent: base.Primary().Run, Forced: force,
	}
	var r roll
	v.call(&r, base)
	// The ledger's last in-sync set never reached a server's data, or its members are away or have lost it. Those members
	// must accept the claim too.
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
	if !clean || force || tooFew(needed).Found() && !v.resumesAlone(needed) {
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
	case v.mustEndChoice() && (base.Primary().Run == v.Primary.Report.Run || len(base.Members) == 0):
		c.Incumbent = v.Primary.Report.Run
		c.Forced, c.Doubt = true, lapseDoubt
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
	// FORCE would continue with damaged data, so that has to be the warning.
	if lost := v.loneLosers(base); len(lost) > 0 && !force && obstacle.Kind != warning.SyncDamaged {
		obstacle = warning.SyncLoneLost.With(listed(lost))
	}
	return c, obstacle
}

// nextRound returns the lowest round that a new claim may have. A server gives up its data only for a forced claim
// above its own, so FORCE has to outbid the unrelated servers too, whatever clock has numbered their claims.
func (v *Situation) nextRound(force bool) uint64 {
	round := v.top().Round
	for n := range v.Servers {
		if r := v.Servers[n].Unrelated; force && r != nil {
			round = max(round, r.Pledge.Round, r.Last.Number.Round)
		}
	}
	return round + 1
}

// lacksAgreedSet reports whether the newest data that any server reports does not descend from the last in-sync set in
// the sentinels' ledger. Either that data is older, or its history skipped the claim under which that set was issued.
func (v *Situation) lacksAgreedSet() bool {
	newest, agreed := v.Newest().Number, v.Agreed.Set.Number
	return agreed.Above(newest) || v.find(func(s *Server) bool {
		return s.Report.Last.Number == newest && s.Report.Ancestry.Bypasses(newest, agreed.Claim())
	}) != nil
}

// roll is the roll call for a claim (a group's bid to issue in-sync sets): it classifies the servers that the claim
// depends on by whether they answer and have kept their data.
type roll struct {
	// holders are the servers that answer and still have the data of a member of the in-sync set.
	holders []*Server
	// named are the servers at the addresses of the in-sync set's members; an element is nil where no server is known.
	named []*Server
	// missing are the addresses of the servers that do not answer, and that the group must wait for before it claims the
	// right to issue in-sync sets.
	missing []string
	// forgetful are the addresses of in-sync set members that answer with a changed data id, which means that they may
	// have lost writes in a restart.
	forgetful []string
	// retired are the addresses of servers outside the in-sync set that do not answer, and that are no longer waited for.
	retired []string
}

// call looks for the server behind each member of the in-sync set x, and files it in the roll call r: as a holder (it
// has kept its data), as forgetful (it may have lost writes), or as missing (it does not answer).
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

// mayPassOver reports whether a claim (a sentinel group's bid to issue in-sync sets) can succeed without the consent of
// the absent servers in r.missing, as after a power cut.
//
// That is safe if all of the following hold. This group issued the newest in-sync set and sees no other claim, so it
// knows that no absent member was promoted. The absent members are too few to have formed a set under another group. A
// witness (a member that has provably kept its data) answers, so every acknowledged write is available. That witness
// has restarted, which ends the set for good: by the time the fleet is Settled, the lease of the set's primary has
// expired.
func (v *Situation) mayPassOver(r *roll) bool {
	returning := slices.ContainsFunc(r.named, func(s *Server) bool { return s != nil && s.Loading })
	if !v.issuedNewest() || !v.Settled || returning || len(r.forgetful) > 0 || v.WantsAlone() {
		return false
	}
	away := len(distinct(r.missing))
	return slices.ContainsFunc(v.witnesses(v.Agreed.Set), func(s *Server) bool {
		restarted := v.Agreed.Set.Index(s.Report.Run) < 0
		return restarted && away <= s.Report.Min
	})
}

// callOthers adds to the roll call r the other servers that do not answer, since they may have been members of an
// in-sync set that was forgotten.
//
// They normally count as missing, so they are waited for. But the sentinel group that issued the last set knows its
// members, so it waits for non-members only as long as a server needs to start, and then lists them as retired. Even
// that group waits indefinitely if no server reports any set although the fleet has append-only files, because it would
// otherwise start without the data. Without such files, any restart may leave the fleet empty.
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

// withThoseAhead returns members, plus each eligible server whose data is newer than that of all members. A member may
// be behind because it was restored from a disk snapshot, which leaves its data id unchanged. Nothing is added if the
// last primary's process, whose run id is incumbent, is still among members.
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

// answering returns the servers that answer and support strict mode. Only they can accept a group's claim to issue
// in-sync sets.
func (v *Situation) answering() (able []*Server) {
	for n := range v.Servers {
		if s := &v.Servers[n]; s.Answers && s.Report.Run != "" {
			able = append(able, s)
		}
	}
	return able
}

// IsKnownSince reports whether FORCE can decide on reports that were requested at the time since or later. One from a
// replica that may be promoted is enough. Otherwise FORCE counts on every server that answers, and a dead one seems to
// for up to a lease.
func (v *Situation) IsKnownSince(since time.Duration) bool {
	successor := func(s *Server) bool { return s.AskedAt >= since && s != v.Primary && v.Electable(s) && s.fit() }
	outdated := func(s *Server) bool { return s.Answers && s.AskedAt < since }
	// After this sentinel's start, only the primary's first report may show that a server is of this fleet.
	suspected := func(s *Server) bool { return s.Unrelated != nil && v.Primary.AskedAt == 0 }
	return v.find(successor) != nil || v.find(outdated) == nil && v.find(suspected) == nil
}

// forceDoubt returns the text for [ledger.Canvass.Doubt] when an operator uses FORCE. It tells the operator which
// servers and data are given up.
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

// Asks reports whether s has yet to accept (pledge to) this group's pending claim to issue in-sync sets, and is one of
// the servers that must.
func (v *Situation) Asks(s *Server) bool {
	c := v.Agreed.Claim
	asked := func(a ledger.Copy) bool { return a.RunID == s.Report.Run }
	return c != nil && c.Number.Group == v.Group && c.Number.Above(s.Report.Pledge) && slices.ContainsFunc(c.Asked, asked)
}

// Spoiled reports whether the pending claim (a bid for the right to issue in-sync sets) can never succeed: it is
// another group's, a server knows a higher claim, or a server reports a newer in-sync set than the one that the claim
// builds on.
func (v *Situation) Spoiled() bool {
	c := v.Agreed.Claim
	return c.Number.Group != v.Group || v.Outbid() || v.Newest().Number.Above(c.Base)
}

// Open returns the first in-sync set of the pending claim (the group's bid to issue such sets). ok is false until every
// process that was asked has accepted the claim, and also if the claim can no longer succeed or no server may be the
// primary.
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
	if x, ok = v.ledBy(primary, v.accountedSince(c)); !ok {
		return x, false
	}
	since := x.Number
	if c.Forced {
		// Normally a replica's Since is the number of the in-sync set that it joins. Using the claim's number instead marks
		// the set as forced; see [syncset.Set.Forced].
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

// elect chooses the primary of the first in-sync set under c, a group's claim to issue such sets, or returns why there
// can be no set. The candidates, among, are the servers that accept the claim. c.Incumbent is preferred, and then the
// server with the newest data.
func (v *Situation) elect(c *ledger.Canvass, among []*Server) (*Server, warning.Warning) {
	if w := tooFew(among); w.Found() && (c.Forced || !v.resumesAlone(among)) {
		return nil, w
	}
	if c.Forced {
		among = slices.DeleteFunc(slices.Clone(among), func(s *Server) bool { return !s.fit() })
	}
	best := slices.MaxFunc(among, func(a, b *Server) int {
		return cmp.Or(
			prefer(a.Report.Run == c.Incumbent, b.Report.Run == c.Incumbent),
			prefer(a.Unrelated == nil, b.Unrelated == nil), prefer(v.mayBeNewest(a), v.mayBeNewest(b)),
			prefer(v.hasOnlyData(a), v.hasOnlyData(b)), v.compareData(c, a, b),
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
		// A server with damaged data reports no in-sync set although it was in one, so its data is newer than that of a
		// server that never was.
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

// compareAsynchronous is compareData for data outside strict mode. In that case the current primary has the fleet's
// data, regardless of which in-sync sets the servers report, so a and b tie. The exception is a replica that has what
// the primary has lost (KeepsData): it wins. Between two such replicas the later history decides, and then the offset.
func compareAsynchronous(a, b *Server) int {
	if a.KeepsData && b.KeepsData {
		return cmp.Or(cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Report.Offset, b.Report.Offset))
	}
	return prefer(a.KeepsData, b.KeepsData)
}

// unprotected returns the offset of the last write that s took after it left strict mode. It returns 0 if there is
// none, or if s may not become the primary.
func unprotected(s *Server) int64 {
	if !s.fit() {
		return 0
	}
	return s.Report.Unprotected
}

// offset returns how far s has followed the primary of its last in-sync set, for ranking. A non-member that may not
// join a set gets 0: it may be ahead only by the primary's PINGs, and [Situation.gate] refuses any new primary that
// would lose real writes of s.
func (v *Situation) offset(s *Server) int64 {
	if members, _ := v.heirs(s.Report.Last); !s.fit() && !slices.Contains(members, s) {
		return 0
	}
	return s.Report.Position().Offset
}

// hasLeft reports whether a server's data records that strict mode was switched off, so that it may have writes made
// outside strict mode.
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
