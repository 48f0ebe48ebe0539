package classify

import (
	"slices"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// Survey is the classification of one fleet. Update recomputes it at the start of each run, and every change of its
// inputs causes a run in the same Step. So later stages, callbacks and accessors all read the same, current classes.
type Survey struct {
	Primary  Server
	Replicas []Server // in the order of Fleet.Replicas; pointers into it are valid until the next Update

	// Histories are the replication ids that the primary has had, the latest first: News, then the agreed ones. They are
	// in the ledger so that a driver that started after the primary had died knows them too.
	Histories []string
	News      string // the primary's history if it has yet to be agreed, else ""

	// Reborn is set if the primary has restarted with less data than a replica has. It is then down.
	Reborn bool
	// Unproven is set while a restarted primary's new history does not count: it is reborn, or no replica has copied it.
	Unproven bool

	fleet   *observe.Fleet
	current *observe.Server // Fleet.Current at the last Update
	heard   string          // the agreed primary's history, if it has named one since the last Lineage record
}

// New makes the survey of a fleet. It is empty until the first Update.
func New(f *observe.Fleet) *Survey { return &Survey{fleet: f} }

// Update classifies every server. If one has just answered INFO, it also shows the hidden servers that have turned out
// to be replicas, and drops those that have not.
func (v *Survey) Update() {
	f := v.fleet
	if v.current != f.Current() {
		v.current, v.heard = f.Current(), ""
		v.Hear()
	} else if f.Answered == v.current {
		v.Hear()
	}
	v.trace()
	v.Primary, v.Replicas = v.classify(f.Primary), v.Replicas[:0]
	f.DropReplicas(func(s *observe.Server) bool {
		c := v.classify(s)
		if s == f.Answered && c.Follows {
			s.Reveal()
		}
		// A hidden server is watched until the primary has listed its replicas, and while an entry about it is due.
		needed := !s.Hidden || f.Answered != f.Primary || c.Follows || f.HasDeposed(s) || c.Remembered && c.Stranger
		if needed {
			v.Replicas = append(v.Replicas, c)
		}
		return !needed
	})
}

// Hear takes in the history that the primary last named; one that follows another server has that one's. A server that
// only this sentinel's old file takes for the primary does not count, as it may be back without its data. Nor does one
// that is loading: no replica has the id that it shows.
func (v *Survey) Hear() {
	f, s := v.fleet, v.fleet.Current()
	named := !s.Loading && s.ReplID != "" && len(s.ReplID) <= ledger.LineageBytesMax
	if !named || f.Agreed == nil || !f.Same(f.Agreed.Addr, s.Addr) {
		return
	}
	isPromoted := f.Failover() != nil && f.Failover().RunID == s.RunID // a driver's candidate, not restarted since
	if v.trace(); isPromoted || s.IsPrimary() && !v.isStranger(s) {
		v.heard = s.ReplID
	}
}

// Outdate forgets what was heard, because the ledger has something newer.
func (v *Survey) Outdate() { v.heard = "" }

// Of returns a server with its class. One that is not in the fleet is a stranger.
func (v *Survey) Of(s *observe.Server) *Server {
	if s == v.Primary.Server {
		return &v.Primary
	}
	if n := slices.IndexFunc(v.Replicas, func(r Server) bool { return r.Server == s }); n >= 0 {
		return &v.Replicas[n]
	}
	return &Server{s, Class{Lineage: None, Proof: None, Stranger: true}}
}

// Excludes reports whether the fleet's history is known and the server does not hold it. Until the group has agreed on
// one, a live primary speaks for itself.
func (v *Survey) Excludes(s *observe.Server) bool {
	known := v.Histories
	if p := v.fleet.Primary; len(known) == 0 && p.ReplID != "" && !p.Down() {
		known = []string{p.ReplID}
	}
	return len(known) > 0 && s.HistoryIn(known) == None
}

// Successor is the replica that has become a primary without the group, and that the agreed primary follows; nil for
// none. An operator has swapped the roles, or a switchover that was given up has completed after all.
func (v *Survey) Successor() *observe.Server {
	f := v.fleet
	if f.Primary.Role == observe.RoleReplica {
		if s := f.Replica(f.Primary.Upstream); s != nil && s.Role == observe.RolePrimary {
			return s
		}
	}
	return nil
}

// trace computes the primary's histories.
func (v *Survey) trace() {
	f, p, primary := v.fleet, v.fleet.Agreed, v.fleet.Primary
	if v.Histories, v.News, v.Reborn, v.Unproven = nil, "", false, false; p == nil {
		return
	}
	newHistory := primary.Role == observe.RolePrimary && !slices.Contains(p.Lineages, primary.ReplID)
	if f.PrimaryRestarted() && f.Same(primary.Addr, p.Addr) && newHistory {
		copied := slices.ContainsFunc(f.Replicas, func(r *observe.Server) bool { return r.ReplID == primary.ReplID })
		v.Reborn = v.lostData()
		v.Unproven = v.Reborn || !copied
	}
	if v.Histories = p.Lineages; v.heard != "" && !v.Unproven && !slices.Contains(p.Lineages, v.heard) {
		v.News, v.Histories = v.heard, append([]string{v.heard}, p.Lineages...)
	}
}
