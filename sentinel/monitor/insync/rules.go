// Package insync owns the in-sync set of a fleet in strict mode: it says which claims and sets the group has to agree
// on, and which servers may be promoted. It is pure, and gives no orders.
//
// Start reading at Situation, which has the protocol. Owner fills it in from what the monitor observes.
package insync

import (
	"slices"
	"strings"
	"time"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
)

// Server is what the rules know of a server.
type Server struct {
	Addr    ledger.Addr
	Report  syncset.Report // its last one, however old; Run is "" if there is none
	Answers bool           // it has lately given a report, or said that it does not know strict mode

	// Unrelated is the report of a server whose sets look like another fleet's, or are overruled. It counts only for
	// [Situation.Diverged], so that an operator hears of the server and decides.
	Unrelated *syncset.Report

	SeenSince, AskedAt time.Duration // the process has run at least between these times

	// These rank data that has no set. Copied is how many bytes the server has of the primary's latest history.
	Copied, Keys uint64

	Gone      bool // It is silent or has crashed, which may be known while its last report is still recent.
	AOF       bool // it has an append-only file
	Loading   bool // it runs, and gives no report until it has loaded its data
	Optional  bool // nothing shows that it is of this fleet, so no claim waits for it
	Shunned   bool // it is a replica with priority 0
	KeepsUp   bool // it copies the primary directly and without lag, and may join
	Copying   bool // It waits for a full copy, or receives one.
	Stranded  bool // It could not serve as the primary, and no server has served since.
	KeepsData bool // It is a replica, and refuses a primary that has come back with less data.
}

// strict reports whether the server acknowledges and leads as strict mode demands.
func (s *Server) strict() bool { return s.Report.Min > 0 }

// fit reports whether the server may be in a set.
func (s *Server) fit() bool { return s.strict() && !s.Shunned }

// member is the server as it joins with a set. A data id from the mark of an orderly stop ends with that set's record.
func (s *Server) member(since syncset.Number) syncset.Member {
	m := syncset.Member{Address: s.Addr.String(), Run: s.Report.Run, Data: s.Report.Data, Since: since}
	if s.Report.Stopped {
		m.Data = m.Run
	}
	return m
}

// Situation is what one sentinel knows about a fleet's in-sync set. Its methods are the group's half of the protocol;
// the servers' half is in server/strict/core.
//
// A set names a primary and the replicas that have every acknowledged write. A primary serves only under a set that was
// issued to its very process, and writes that set into its stream as a record. Sets are numbered, and each is an entry.
//
//  1. The primary of the next set is an electable member of the last one ([Situation.Electable]): the same process,
//     which has shown the record with which it joined. From that record on nothing was acknowledged without it.
//  2. A member leaves only if min-sync-replicas electable ones remain beside the primary ([Situation.Next]).
//  3. A group issues sets only under a claim of its own. A ledger that it has inherited gives it none, as its
//     predecessor may live on. It claims when it is new, is outbid, or has no member left that it may promote
//     ([Situation.MustClaim]).
//  4. A claim builds on the newest set that any server shows, and needs a pledge from every member, since the last
//     owner could promote any one of them. If the ledger has a later set, its members have to pledge too. If a member
//     has a new data id, it may have forgotten a later set: then every known server has to pledge, and writes may be
//     lost ([Situation.Canvass]). Only the last owner itself may do without some members ([Situation.mayPassOver]).
//  5. Pledges are kept in memory, so only the processes that were seen before the claim count. The set that follows is
//     led by the last primary if its process lives, and else by the newest data ([Situation.Open]).
//  6. A claim can miss a server that the group does not know. That server keeps its data, and the group reports it
//     until an operator forces a claim for one of the two histories ([Situation.Diverged]). A higher number alone does
//     not take the fleet from the history that it has, or that an operator has chosen ([Situation.overrule]).
//  7. A server that returns with writes which were never acknowledged, or which an operator has given up, needs no
//     such choice: the group has it yield them ([Situation.MustYield]).
//
// Reports may be arbitrarily old. That is safe because a process's position and pledge never go back.
type Situation struct {
	Group   uint64 // this sentinel's
	Agreed  ledger.Sync
	Servers []Server // no process is listed twice
	Primary *Server  // among Servers: the one that is meant to lead; nil if it is not listed

	// Settled is set once no server has started or changed its role for a while. Those that are still silent may be gone.
	Settled bool

	Same func(a, b ledger.Addr) bool
}

// process finds the server that has last reported a run id, or returns nil.
func (v *Situation) process(run string) *Server {
	return v.find(func(s *Server) bool { return run != "" && s.Report.Run == run })
}

// at finds the server at a member's address, or returns nil.
func (v *Situation) at(m syncset.Member) *Server {
	a, ok := ledger.AddrOf(m)
	return v.find(func(s *Server) bool { return ok && v.Same(s.Addr, a) })
}

func (v *Situation) find(match func(*Server) bool) *Server {
	for n := range v.Servers {
		if match(&v.Servers[n]) {
			return &v.Servers[n]
		}
	}
	return nil
}

// Newest is the newest set that any server shows. The end of strict mode comes after the set whose number it has.
func (v *Situation) Newest() (x syncset.Set) {
	for n := range v.Servers {
		last := v.Servers[n].Report.Last
		if last.Number.Above(x.Number) || last.Number == x.Number && len(last.Members) == 0 {
			x = last
		}
	}
	return x
}

// top is the highest number that any server shows.
func (v *Situation) top() (top syncset.Number) {
	for n := range v.Servers {
		r := &v.Servers[n].Report
		top = slices.MaxFunc([]syncset.Number{top, r.Pledge, r.Last.Number}, syncset.Number.Compare)
	}
	return top
}

// Promised reports whether writes may have been acknowledged in strict mode. Only electable members are then promoted.
func (v *Situation) Promised() bool {
	x := v.Newest()
	shown := len(x.Members) > 0 && x.Number.Above(v.Agreed.Set.Number)
	return v.Agreed.InForce() || shown && v.find((*Server).strict) != nil
}

// Wanted reports whether the fleet needs a set.
func (v *Situation) Wanted() bool { return v.Promised() || v.Primary != nil && v.Primary.strict() }

// Ended reports whether an operator has switched strict mode off. A primary that has merely restarted without the
// directive does not show that. It is replaced, unless it has every acknowledged write and has taken more since.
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

// Owns reports whether the last set was issued under a claim of this group, and no other claim has begun.
func (v *Situation) Owns() bool {
	return v.Agreed.InForce() && v.Agreed.Claim == nil && v.Agreed.Set.Number.Group == v.Group
}

// Outbid reports whether a server knows a later claim than that of the last set. A later set under the same claim only
// shows that this sentinel's ledger lags.
func (v *Situation) Outbid() bool { return v.top().Claim().Above(v.Agreed.Top().Claim()) }

// MustClaim reports whether the group cannot continue under the claim of its last set.
func (v *Situation) MustClaim() bool {
	mayLead := func(s *Server) bool { return s.Answers && v.Electable(s) && !s.Shunned }
	if v.Outbid() || v.behind() || v.find(mayLead) == nil {
		return true
	}
	s := v.survivor()
	return s != nil && !v.Electable(s)
}

// behind reports whether a server shows a set that the ledger lacks. If this sentinel merely lags, the group refuses
// what it proposes. Otherwise the group's log was restored from a snapshot, and its members are out of date.
func (v *Situation) behind() bool { return v.Newest().Number.Above(v.Agreed.Top()) }

// Leads reports whether the primary has said that it leads the last set.
func (v *Situation) Leads() bool {
	p := v.Primary
	return v.isLeader(p) && p.Report.State == syncset.Leading && p.Report.Last.Number == v.Agreed.Set.Number
}

// Taken reports whether the primary leads the last set, or will once it has waited out a lease.
func (v *Situation) Taken() bool {
	return v.Leads() || v.isLeader(v.Primary) && v.Primary.Report.Next == v.Agreed.Set.Number
}

// isLeader reports whether the last set was issued to a server's process.
func (v *Situation) isLeader(s *Server) bool {
	return s != nil && v.Agreed.InForce() && s.Report.Run == v.Agreed.Set.Primary().Run
}

// Next is the set that has to follow the last one, with the reason; "" if none is due or allowed.
func (v *Situation) Next() (x syncset.Set, why string) {
	last, p := v.Agreed.Set, v.Primary
	if !v.Owns() || v.behind() {
		return x, ""
	}
	x, ok := v.ledBy(p, last.Settled())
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
	enough := len(v.sound()) >= p.Report.Min
	for _, m := range last.Members {
		if s := v.process(m.Run); s != nil && s.Report.Data == m.Run && m.Data != m.Run {
			m.Data, reasons = m.Run, append(reasons, m.Address+" has a new data id")
		}
		switch fault := v.fault(m); {
		case m.Run == p.Report.Run:
		case slices.Contains(joining, v.at(m)): // its process has ended, and the next one takes its place
		case fault != "" && enough:
			reasons = append(reasons, m.Address+" "+fault)
		case v.doesWithout(m.Run):
			reasons = append(reasons, m.Address+" is slow")
		default:
			x.Members = append(x.Members, m)
		}
	}
	for _, s := range joining[:min(len(joining), syncset.MembersMax-len(x.Members))] {
		x.Members, reasons = append(x.Members, s.member(x.Number)), append(reasons, s.Addr.String()+" joins")
	}
	return x, strings.Join(reasons, ", ")
}

// mayJoin reports whether a server outside the last set would not hold its writes up.
func (v *Situation) mayJoin(s *Server) bool {
	current := v.Leads() && s.Report.Last.Number == v.Agreed.Set.Number
	outside := v.Agreed.Set.Index(s.Report.Run) < 0
	return current && outside && s.Answers && s.KeepsUp && s.fit() && !v.doesWithout(s.Report.Run)
}

// isSlow reports whether the primary finds a process much slower than a member.
func (v *Situation) isSlow(run string) bool {
	return v.Leads() && slices.Contains(v.Primary.Report.Slow, run)
}

// doesWithout reports whether a process is slow, and the set has enough sound members that are not.
func (v *Situation) doesWithout(run string) bool {
	return v.isSlow(run) && len(slices.DeleteFunc(v.sound(), v.isSlow)) >= v.Primary.Report.Min
}

// fault is why a member should leave, "" if it should not. A primary that leads knows best whom it waits for: this
// sentinel may be the one that is cut off.
func (v *Situation) fault(m syncset.Member) string {
	s := v.process(m.Run)
	switch {
	case s != nil && !s.fit():
		return "may not be promoted"
	case v.Leads() && slices.Contains(v.Primary.Report.Silent, m.Run):
		return "does not acknowledge"
	case !v.Leads() && (s == nil || !s.Answers || s.Gone):
		return "is gone"
	case s != nil && s.Stranded && s.Report.Last.Primary().Run == m.Run: // It has followed no successor yet.
		return "could not serve"
	}
	return ""
}

// sound returns the run ids of the electable members beside the primary that have no fault.
func (v *Situation) sound() (runs []string) {
	for _, m := range v.Agreed.Set.Members {
		if s := v.process(m.Run); s != v.Primary && v.Electable(s) && v.fault(m) == "" {
			runs = append(runs, m.Run)
		}
	}
	return runs
}
