package insync

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// Server is what the rules of strict mode know about one server. [Owner] derives it from the server's reports and INFO.
type Server struct {
	Addr ledger.Addr
	// FormerAddr is the address that the server has left to another shard's server, or zero.
	FormerAddr ledger.Addr
	// Report is the server's last strict-mode report, however old. Report.Run is "" if there is none.
	Report syncset.Report
	// Answers is set if the server has lately sent a report, or replied that it does not know strict mode.
	Answers bool

	// Unrelated holds the server's strict-mode report, in place of Report, if its in-sync sets seem to be another fleet's,
	// or belong to a history that was rejected ([Situation.overrule]). Only [Situation.Diverged] uses it, so that an
	// operator hears of the server and decides.
	Unrelated *syncset.Report

	// SeenSince is when the process first reported its current state, and AskedAt is when its last report was requested.
	// The process has run at least between these times.
	SeenSince, AskedAt time.Duration

	// Copied and Keys rank servers whose data has never belonged to an in-sync set. Copied is how many bytes of the
	// primary's latest replication stream the server has, and Keys is its number of keys.
	Copied, Keys uint64

	// Gone is set if the server is down by silence or a crash. That can be known while Answers is still set.
	Gone bool
	// AOF is set if the server has an append-only file.
	AOF bool
	// Loading is set while the server loads its data. It sends no report until that ends.
	Loading bool
	// Optional is set if nothing shows that the server belongs to this fleet, so the group does not wait for its consent
	// when it claims the right to issue in-sync sets.
	Optional bool
	// Shunned is set for a replica with replica-priority 0, which may not be promoted and so may not be in a set.
	Shunned bool
	// KeepsUp is set if the server replicates directly from the primary without lag, and is not being kept out of the set
	// for leaving it too often.
	KeepsUp bool
	// Copying is set while the server waits for a full sync or receives one.
	Copying bool
	// Stranded is set if the server was made the primary but could commit no writes, and no other primary has served
	// since.
	Stranded bool
	// Illness is what the server has lately said of its health.
	Illness outlook.Illness
	// IgnoresDisk is set if the operator lets the server count as a replica without its disk.
	IgnoresDisk bool
	// LacksDisk is set while the server cannot write its AOF, unless IgnoresDisk is.
	LacksDisk bool
	// KeepsData is set for a replica that has data which the primary has lost in a restart.
	KeepsData bool
	// Generation says which of the fleet's replication ids the server has, counted from 1 for the oldest; 0 for none.
	Generation int
}

// strict reports whether the server runs in strict mode, with min-sync-replicas above 0.
func (s *Server) strict() bool { return s.Report.Min > 0 }

// fit reports whether the server is eligible for an in-sync set: it is in strict mode, and may be promoted.
func (s *Server) fit() bool { return s.strict() && !s.Shunned }

// member returns the entry for s in an in-sync set; since becomes its Since. A server keeps its data id over a clean
// shutdown only until it receives that set, and then uses its run id instead. So for such a server the entry names the
// run id as the data id.
func (s *Server) member(since syncset.Number) syncset.Member {
	m := syncset.Member{Address: s.Addr.String(), Run: s.Report.Run, Data: s.Report.Data, Since: since}
	if s.Report.Stopped {
		m.Data = m.Run
	}
	return m
}

// Situation is what one sentinel knows about a fleet's in-sync set. Its methods are the group's half of the protocol;
// the servers' half is in server/strict/core. The package comment defines the terms.
//
// A set names a primary and the replicas that have every acknowledged write. A primary serves only under a set that was
// issued to its current process, and writes that set into its stream as a record. Each set is a numbered ledger entry.
//
//  1. The primary of the next set is an electable member of the last one ([Situation.Electable]): the same process,
//     whose data contains the record of the set with which it joined. Every later acknowledgement waited for it.
//  2. A member is dropped only if min-sync-replicas electable members remain beside the primary ([Situation.Next]).
//     With sync-serve-alone none need remain, and the rules in alone.go apply too.
//  3. A group issues sets only under a claim that it made itself. A claim in a ledger inherited from an earlier group
//     does not count, as that group may still be running. A group claims when it is new, when a server knows a higher
//     claim, or when it has no member left that it may promote ([Situation.MustClaim]).
//  4. A claim builds on the newest set that any server reports. It needs a pledge from every member, since the group
//     that issued the set could promote any one of them. If the ledger has a later set, its members must pledge too.
//     A member with a new data id may have forgotten a later set: then every known server must pledge, and writes may
//     be lost ([Situation.Canvass]). Only the group that issued the set may skip members ([Situation.mayPassOver]).
//  5. Servers keep pledges only in memory, so only the processes that were seen before the claim count. The claim's
//     first set is led by the last primary if its process still runs, and else by the server with the newest data
//     ([Situation.Open]).
//  6. A claim can miss a server that the group does not know. That server keeps its data, and the group warns of it
//     until an operator forces a claim for one of the two histories ([Situation.Diverged]). A higher number alone does
//     not replace the history that the fleet has, or that an operator has chosen ([Situation.overrule]).
//  7. No operator is needed for a server that returns with writes which were never acknowledged, or which an operator
//     has already given up: the group tells it to yield them ([Situation.MustYield]).
//
// Reports may be arbitrarily old. That is safe because a process's position and pledge never decrease.
type Situation struct {
	// Group is the id of this sentinel's group, as it appears in the numbers of in-sync sets and of claims (the right to
	// issue them).
	Group  uint64
	Agreed ledger.Sync
	// Servers lists each known server process once.
	Servers []Server
	// Primary points to the element of Servers that is meant to lead; nil if that server is not listed.
	Primary *Server

	// Settled is set once no server has started or changed its role for a while. Servers that are still silent by then may
	// be gone for good, and not merely slow to start.
	Settled bool
	// AllowsAlone is set once every member of the group keeps the rules for an in-sync set of one; see alone.go.
	AllowsAlone bool
	// IsPrimaryLate is set while the network of a primary that may serve alone has lately kept this sentinel waiting, and
	// no less than a replica has.
	IsPrimaryLate bool
	// DoubtsPrimary is set while the primary blames a replica, and this sentinel reaches that replica better than it.
	// It is also set while that replica is the way back from a restore.
	DoubtsPrimary bool
	// Leaving is the ill primary that is being replaced, or zero. Unfit is the same, but lasts until its successor has had
	// time to serve.
	Leaving, Unfit IllPrimary

	Same func(a, b ledger.Addr) bool
}

// process returns the server whose last report has the given run id, or nil.
func (v *Situation) process(run string) *Server {
	return v.find(func(s *Server) bool { return run != "" && s.Report.Run == run })
}

// at returns the server at the address of m, or the one that is known to have left it, or nil.
func (v *Situation) at(m syncset.Member) *Server {
	a, ok := ledger.AddrOf(m)
	moved := v.find(func(s *Server) bool { return ok && v.Same(s.FormerAddr, a) })
	return cmp.Or(moved, v.find(func(s *Server) bool { return ok && v.Same(s.Addr, a) }))
}

func (v *Situation) find(match func(*Server) bool) *Server {
	for n := range v.Servers {
		if match(&v.Servers[n]) {
			return &v.Servers[n]
		}
	}
	return nil
}

// Newest returns the newest in-sync set that any server reports. The end of strict mode is recorded as a set with the
// last set's number and no members, which counts as newer than that set.
func (v *Situation) Newest() (x syncset.Set) {
	for n := range v.Servers {
		last := v.Servers[n].Report.Last
		if last.Number.Above(x.Number) || last.Number == x.Number && len(last.Members) == 0 {
			x = last
		}
	}
	return x
}

// top returns the highest number that any server reports, either as its last in-sync set or as its pledge (the number
// below which it accepts no set).
func (v *Situation) top() (top syncset.Number) {
	for n := range v.Servers {
		r := &v.Servers[n].Report
		top = slices.MaxFunc([]syncset.Number{top, r.Pledge, r.Last.Number}, syncset.Number.Compare)
	}
	return top
}

// Promised reports whether writes may have been acknowledged in strict mode, which promises that none is lost. Only
// in-sync replicas that provably have them ([Situation.Electable]) are then promoted.
func (v *Situation) Promised() bool {
	x := v.Newest()
	shown := len(x.Members) > 0 && x.Number.Above(v.Agreed.Set.Number)
	// A ledger that lagged has released an earlier set than the newest. The absent servers were given up all the same.
	insists := func(s *Server) bool { return s.strict() && (s.Answers || !v.isReleased(v.Agreed.Set.Number)) }
	return v.Agreed.InForce() || shown && v.find(insists) != nil
}

// Wanted reports whether the fleet needs an in-sync set: writes may have been acknowledged in strict mode
// ([Situation.Promised]), or its primary is in strict mode now.
func (v *Situation) Wanted() bool { return v.Promised() || v.Primary != nil && v.Primary.strict() }

// Ended reports whether an operator has switched strict mode off. A primary that has merely restarted without
// min-sync-replicas is no evidence of that. Such a primary is replaced, unless it has every acknowledged write and has
// taken more writes since.
func (v *Situation) Ended() bool {
	p := v.Primary
	if p == nil || !p.Answers || p.strict() {
		return false
	}
	wasLeading := v.isLeader(p) || v.Agreed.Claim != nil && v.process(v.Agreed.Claim.Incumbent) == p
	heirs, _ := v.heirs(v.Agreed.Set)
	unheard := slices.ContainsFunc(heirs, func(s *Server) bool { return s == nil || !s.Answers })
	wentOn := p.Report.Unprotected > 0 && v.aheadOf(p) == nil && (!unheard || len(v.witnesses(v.Agreed.Set)) > 0)
	return wasLeading || wentOn || !v.Promised() || !unheard && v.find((*Server).strict) == nil
}

// Owns reports whether this group may issue the next in-sync set without first claiming the right to do so again: the
// last set was issued under its own claim, and no other claim is pending.
func (v *Situation) Owns() bool {
	return v.Agreed.InForce() && v.Agreed.Claim == nil && v.Agreed.Set.Number.Group == v.Group
}

// Outbid reports whether a server knows a higher claim (a sentinel group's numbered right to issue in-sync sets) than
// the ledger's latest. A later in-sync set under the same claim does not count, since it only shows that this
// sentinel's ledger lags.
func (v *Situation) Outbid() bool { return v.top().Claim().Above(v.Agreed.Top().Claim()) }

// MustClaim reports whether the group has to claim the right to issue in-sync sets anew. That is so if a server knows a
// higher claim, or an in-sync set that the ledger lacks; if no member that could be promoted answers; or if the fleet
// has to go back to a non-member's data ([Situation.survivor]). A claim also ends a choice that has lapsed.
func (v *Situation) MustClaim() bool {
	mayLead := func(s *Server) bool { return s.Answers && v.Electable(s) && !s.Shunned && !v.isOvertaken(s) }
	if v.Outbid() || v.behind() || v.find(mayLead) == nil {
		return true
	}
	if v.mustEndChoice() {
		return true
	}
	s := v.survivor()
	return s != nil && !v.Electable(s)
}

// behind reports whether a server reports an in-sync set that the ledger lacks. This sentinel then proposes a new claim
// (the right to issue sets). If its copy of the ledger merely lags, that proposal is refused. Otherwise the group's log
// was restored from a snapshot, and the in-sync members that it lists are out of date.
func (v *Situation) behind() bool { return v.Newest().Number.Above(v.Agreed.Top()) }

// Leads reports whether the primary has reported that it leads the ledger's last in-sync set.
func (v *Situation) Leads() bool {
	p := v.Primary
	return v.isLeader(p) && p.Report.State == syncset.Leading && p.Report.Last.Number == v.Agreed.Set.Number
}

// Taken reports whether the primary has accepted the last in-sync set: it leads the set, or will once the lease that it
// granted to its predecessor has expired.
func (v *Situation) Taken() bool {
	return v.Leads() || v.isLeader(v.Primary) && v.Primary.Report.Next == v.Agreed.Set.Number
}

// isLeader reports whether the last in-sync set names the current process of s as its primary.
func (v *Situation) isLeader(s *Server) bool {
	return s != nil && v.Agreed.InForce() && s.Report.Run == v.Agreed.Set.Primary().Run
}

// Next returns the in-sync set that should follow the last one without a new claim (the right to issue sets), and the
// reason that the HISTORY command shows. why is "" if no new set is due or allowed, and x must then be ignored.
func (v *Situation) Next() (x syncset.Set, why string) {
	last, p := v.Agreed.Set, v.Primary
	if !v.Owns() || v.behind() {
		return x, ""
	}
	x, ok := v.ledBy(p, last.AccountedSince())
	if !ok || !p.Answers {
		return x, ""
	}
	var reasons []string
	if !v.isLeader(p) {
		reasons = append(reasons, p.Addr.String()+" is promoted")
	} else if p.Report.Last.Number == last.Number && !v.Leads() {
		reasons = append(reasons, "the primary has ended the last one")
	}
	var joining []*Server
	for n := range v.Servers {
		if s := &v.Servers[n]; v.mayJoin(s) {
			joining = append(joining, s)
		}
	}
	enough := len(v.sound()) >= v.needed()
	for _, m := range last.Members {
		if s := v.process(m.Run); s != nil && s.Report.Data == m.Run && m.Data != m.Run {
			m.Data, reasons = m.Run, append(reasons, m.Address+" has a new data id")
		}
		switch fault := v.fault(m); {
		case m.Run == p.Report.Run:
		case slices.Contains(joining, v.at(m)):
			// The member's process has ended, and the new process at its address joins in its place.
		case fault != "" && enough:
			reasons = append(reasons, m.Address+" "+fault)
		case v.doesWithout(m.Run):
			reasons = append(reasons, m.Address+" "+v.weakness(m.Run))
		default:
			x.Members = append(x.Members, m)
		}
	}
	for _, s := range joining[:min(len(joining), syncset.MembersMax-len(x.Members))] {
		x.Members, reasons = append(x.Members, s.member(x.Number)), append(reasons, s.Addr.String()+" joins")
	}
	return x, strings.Join(reasons, ", ")
}

// mayJoin reports whether s can be added to the in-sync set without delaying writes: it is not a member yet, has
// replicated the stream past the start of the last set, and keeps up with the primary.
func (v *Situation) mayJoin(s *Server) bool {
	current := v.Leads() && s.Report.Last.Number == v.Agreed.Set.Number
	outside := v.Agreed.Set.Index(s.Report.Run) < 0
	return current && outside && s.Answers && s.KeepsUp && s.fit() && !v.doesWithout(s.Report.Run)
}

// HasSilentMember reports whether the primary waits for an in-sync replica that is silent or slow.
func (v *Situation) HasSilentMember() bool {
	isSlow := func(m syncset.Member) bool { return v.isSlow(m.Run) }
	return v.Leads() && (len(v.Primary.Report.Silent) > 0 || slices.ContainsFunc(v.Agreed.Set.Members, isSlow))
}

// isSlow reports whether the primary finds that the replica with the given run id acknowledges much later than the
// fastest member.
func (v *Situation) isSlow(run string) bool {
	return v.Leads() && slices.Contains(v.Primary.Report.Slow, run)
}

// weakness returns what makes the replica with the given run id a last resort for the in-sync set, or "".
func (v *Situation) weakness(run string) string {
	switch {
	case v.lacksDisk(run):
		return outlook.AOFFails.Reason()
	case v.isSlow(run):
		return "is slow"
	}
	return ""
}

// doesWithout reports whether the in-sync set is better off without the replica with the given run id: it has a
// weakness, and at least min-sync-replicas sound members have none.
func (v *Situation) doesWithout(run string) bool {
	isWeak := func(run string) bool { return v.weakness(run) != "" }
	return isWeak(run) && len(slices.DeleteFunc(v.sound(), isWeak)) >= v.needed()
}

// fault returns why m should leave the in-sync set, or "" if it should stay. While the primary leads, its report
// decides who is silent, since this sentinel may be the one that is cut off.
func (v *Situation) fault(m syncset.Member) string {
	s := v.process(m.Run)
	// The primary goes on leading while the next set is on its way to it.
	primaryDecides := v.isLeader(v.Primary) && v.Primary.Report.State == syncset.Leading
	switch {
	case s != nil && !s.fit():
		return "may not be promoted"
	case v.Leads() && slices.Contains(v.Primary.Report.Silent, m.Run):
		return "does not acknowledge"
	case s != nil && m.Run == v.Unfit.Run && s.Report.Last.Primary().Run == m.Run:
		return v.Unfit.Illness.Reason()
	case !primaryDecides && (s == nil || !s.Answers || s.Gone):
		return "is gone"
	case s != nil && s.Stranded && s.Report.Last.Primary().Run == m.Run:
		// The member failed to commit as the primary, and has not yet received a successor's in-sync set.
		return "could not serve"
	}
	return ""
}

// sound returns the run ids of the in-sync replicas that could be promoted and have no reason to leave the in-sync set.
func (v *Situation) sound() (runs []string) {
	for _, m := range v.Agreed.Set.Members {
		if s := v.process(m.Run); s != v.Primary && v.Electable(s) && v.fault(m) == "" {
			runs = append(runs, m.Run)
		}
	}
	return runs
}
