// Package classify is the second stage of the monitor. It compares what each server says with what the group has
// agreed, and answers one question for all later stages: whose data does this server hold? It is pure.
//
// Start reading at Survey, then Class.
package classify

import (
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// None is the Lineage, or the Proof, of a server that is not shown to hold the primary's data.
const None = -1

// Class is what follows from a server's last INFO.
//
// Neither an address nor a name shows that a server belongs to this fleet: addresses are reused, and most primaries are
// called "mymaster". Only the replication id does. A server loses that id when it restarts from an append-only file,
// so the group also remembers which servers were in sync (the ledger's Synced record), as the next best proof.
type Class struct {
	// Lineage is the index in Survey.Histories of the history that the server holds, or None. Offsets compare only
	// within one history.
	Lineage int
	// Proof ranks the evidence that the server has the primary's data: Lineage if that is known, else
	// ledger.HistoryLost if the group vouches for it, else None.
	Proof int

	Follows    bool // it is a replica, and names the agreed primary
	Remembered bool // the group remembers its address as that of a synced replica
	Synced     bool // it follows, is linked, and holds a history of the primary
	Strayed    bool // it has turned to something else; one that is down or waits for the primary has not
	Blank      bool // it follows, and has restarted without any data
	Alias      bool // it is the primary under another address, and must not be told to follow itself
	Deposed    bool // the group has replaced it, and it still takes writes
	ByHand     bool // it has the data, and was promoted by an operator after the primary had died

	// Foreign is set if the server has data of another history, or names a primary that is not watched. The group has to
	// forget that it was synced before it is told to follow: afterwards it looks like a replica that has lost its id.
	Foreign bool
	// Stranger is set if the server may be part of another fleet: it has no history of this one, and follows none of
	// its servers. No hello is published on it and no sentinel is met there, so the fleets' sentinels stay apart.
	Stranger bool
	// Attached is set for a stranger that replicates with unknown servers. A primary without replicas is not: that is
	// how a server of this fleet looks after a restart, also to a sentinel that was restarted with it.
	Attached bool
	// Contested is set for an attached stranger until sentinels of its fleet have had the time to show themselves on it.
	// It gets no order meanwhile.
	Contested bool
}

// Server is an observed server with its class.
type Server struct {
	*observe.Server
	Class
}

// CarriesHellos reports whether this fleet's sentinels may meet on the server.
func (s *Server) CarriesHellos() bool {
	firstContact := s.IsPrimary() && s.InfoAt == 0
	return firstContact || s.Identified() && !s.Stranger
}

// classify computes a server's class. It needs v.Histories.
func (v *Survey) classify(s *observe.Server) Server {
	f, c := v.fleet, Class{Lineage: s.HistoryIn(v.Histories), Stranger: v.isStranger(s)}
	heard, isPrimary := s.InfoAt != 0, s.Role == observe.RolePrimary
	if len(v.Histories) == 0 && s.Offset > 0 && f.Same(s.Upstream, f.Primary.Addr) {
		c.Lineage = 0 // no sentinel has heard the primary, but this server has copied something from its address
	}
	known := c.Lineage != None
	c.Follows = !isPrimary && f.Same(s.Upstream, f.Address())
	outdated := f.HasDeposed(s) && s.InfoAsked < f.MovedAt // the reply may be from before its time as the primary
	c.Synced = !outdated && s.RunID != "" && c.Follows && s.LinkUp && known
	c.Strayed = heard && (!c.Follows || s.LinkUp && !known)
	c.Blank = c.Follows && s.NeverLinked && s.Keys == 0 && !s.Loading
	c.Foreign = heard && !known && (isPrimary || s.LinkUp || !f.Includes(s.Upstream))
	unknown := func(a ledger.Addr) bool { return !f.Includes(a) }
	c.Attached = c.Stranger && (!isPrimary || slices.ContainsFunc(s.Downstream, unknown))
	c.Contested = c.Attached && !f.Timer.Due(max(s.UpSince(), s.UpstreamSince)+2*f.Timings.PublishPeriod)
	c.Alias = s.RunID != "" && s.RunID == f.Current().RunID
	if c.Proof = c.Lineage; f.Agreed != nil {
		v.classifyByLedger(s, &c)
	}
	return Server{s, c}
}

// classifyByLedger adds what depends on the group's memory.
func (v *Survey) classifyByLedger(s *observe.Server, c *Class) {
	f, p, isPrimary := v.fleet, v.fleet.Agreed, s.Role == observe.RolePrimary
	runID, remembered := p.Copied(s.Addr)
	c.Remembered, c.Alias = remembered, c.Alias || s.RunID != "" && s.RunID == p.RunID

	// The group vouches for a remembered replica that follows the primary, if it is still the same process, or has
	// restarted with data and has not been linked since. A server that took the address later was seen to name another
	// primary first, and is no longer remembered. The proof stays with the process if that is then promoted.
	restartedWithData := s.Keys > 0 && s.NeverLinked && s.ForkOffset <= 0
	vouched := remembered && (runID == s.RunID || restartedWithData)
	// The same goes for a deposed primary that has restarted, and for a replica that has refused an emptied primary.
	vouched = c.Follows && !s.Loading && (vouched || f.HasDeposed(s) && restartedWithData || s.KeepsData)
	if s == f.Answered && vouched {
		s.VouchedRunID = s.RunID
	} else if s == f.Answered && !isPrimary {
		s.VouchedRunID = ""
	}
	if c.Lineage == None && (vouched || s.RunID != "" && s.RunID == s.VouchedRunID) {
		c.Proof = ledger.HistoryLost
	}

	defied := f.Primary.InfoAt != 0 && s.RoleSince < f.Primary.LastGood // it turned primary beside a live one
	c.ByHand = isPrimary && p.Down != nil && !f.HasDeposed(s) && !defied && c.Proof != None

	beingPromoted := p.Failover != nil && p.Failover.State == ledger.Promoting && f.Same(p.Failover.Candidate, s.Addr)
	stillWrites := isPrimary && !s.IsPrimary() && s.InfoAsked >= f.MovedAt && !beingPromoted
	sameServer := !s.Hidden || c.Lineage != None // an address that only the ledger knows may be another's by now
	c.Deposed = f.HasDeposed(s) && stillWrites && sameServer
}

// isStranger decides Class.Stranger. At the primary's address it takes a new process that is a replica: a primary that
// has restarted has another history too.
func (v *Survey) isStranger(s *observe.Server) bool {
	f := v.fleet
	if s.InfoAt == 0 || !v.Excludes(s) {
		return false
	}
	if s.Role == observe.RolePrimary {
		return !s.IsPrimary()
	}
	return !f.Includes(s.Upstream) && (!s.IsPrimary() || f.PrimaryRestarted())
}

// linkedLately is far less than the time for which a primary without replicas keeps its history (repl-backlog-ttl).
const linkedLately = time.Minute

// lostData reports whether a restarted primary has less than a replica that could take its place.
func (v *Survey) lostData() bool {
	f, primary, agreed := v.fleet, v.fleet.Primary, v.fleet.Agreed.Lineages
	if primary.Loading {
		return false
	}
	// The primary shows how much of the old history it has: up to its fork, or nothing if it began empty.
	held, shown := uint64(0), primary.Keys == 0 || primary.BegunEmpty && !primary.AOF
	if primary.ForkOffset > 0 && slices.Contains(agreed, primary.ReplID2) {
		held, shown = uint64(primary.ForkOffset-1), true
	}
	// A dump without a history was saved while the primary had no replicas, so before those came that were just linked.
	oldDump := primary.Durable && !primary.BegunEmpty && !primary.AOF && primary.ForkOffset <= 0
	return slices.ContainsFunc(f.Replicas, func(r *observe.Server) bool {
		current := r.InfoAt != 0 && r.InfoAsked >= primary.StartedAt && !r.Down() && r.Ready()
		eligible := r.Role == observe.RoleReplica && r.Priority > 0 && !r.Loading && slices.Index(agreed, r.ReplID) == 0
		comparable := shown || oldDump && !r.NeverLinked && r.LinkDown <= linkedLately
		ahead := r.KeepsData || comparable && r.Keys > 0 && r.Offset > held
		return current && eligible && ahead
	})
}
