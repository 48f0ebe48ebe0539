// Package observe is the first stage of the monitor. It knows the servers and sentinels of each primary, keeps links
// to them, and records what they say. It is pure, and draws no conclusion beyond an instance's silence.
//
// Start reading at Fleet, then Server and Peer; Link is below both.
package observe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Fleet is one watched primary with its replicas and the other sentinels that watch it, as this sentinel sees them.
type Fleet struct {
	*World
	Name   string
	Timer  *env.Timer   // runs all stages for this primary
	Config env.Settings // Addr is the last address that the file could have; Replicas and Sentinels are not used

	// Agreed is the ledger's record of the primary while this sentinel takes part in deciding about it, else nil.
	// Package monitor keeps it. Primary is at Agreed.Addr, except while Deferred.
	Agreed       *ledger.Primary
	DownAgreedAt time.Duration // Agreed.Down was applied here
	Voted        string        // the sentinel that drives, or was voted for, in Config.LeaderEpoch

	Primary  *Server
	Replicas []*Server // hidden ones included
	Peers    []*Peer
	Previous ledger.Addr   // the primary before the last switch
	MovedAt  time.Duration // the address last changed

	// Stock Sentinel's leader keeps the old primary in its records until the replicas follow, and publishes
	// "+switch-master" last. A driver keeps that order if they follow at once. While Deferred, all its replies name
	// Candidate, but Primary is the old one.
	Candidate *Server // chosen by the failover in progress
	Deferred  bool

	// FreshAfter asks for news: a replica that has not been sent INFO since then is asked at once, and only such replies
	// count for a choice.
	FreshAfter time.Duration
	Answered   *Server // the server whose INFO has come in this Step

	Warnings   warning.Log
	Unresolved string   // a host name that the primary lists, while resolve-hostnames is off
	twin, echo sighting // of other sentinels with this one's id, and with its address
}

// Watch makes a fleet from its settings; run is what its timer runs, once the caller has touched it.
func (w *World) Watch(s env.Settings, run func()) *Fleet {
	f := &Fleet{World: w, Name: s.Name, Timer: w.NewTimer(run), Config: s}
	c := &f.Config
	c.DownAfter = cmp.Or(c.DownAfter, w.Timings.DefaultDownAfter)
	c.FailoverTimeout = cmp.Or(c.FailoverTimeout, w.Timings.DefaultFailoverTimeout)
	c.ParallelSyncs = max(1, c.ParallelSyncs)
	c.Renamed = map[string]string{}
	c.Replicas = nil
	c.Sentinels = nil
	maps.Copy(c.Renamed, s.Renamed)
	f.Primary = f.NewServer(s.Addr, RolePrimary)
	for _, a := range s.Replicas {
		if a != s.Addr {
			f.EnsureReplica(a)
		}
	}
	for _, k := range s.Sentinels {
		if k.ID != w.ID && f.Peer(k.ID) == nil {
			f.addPeer(k.ID, k.Addr)
		}
	}
	return f
}

// Failover is the one that is agreed to be in progress, nil for none.
func (f *Fleet) Failover() *ledger.Failover {
	if f.Agreed == nil {
		return nil
	}
	return f.Agreed.Failover
}

// AgreedDown reports whether the primary is agreed to be down (odown).
func (f *Fleet) AgreedDown() bool { return f.Agreed != nil && f.Agreed.Down != nil }

// HasDeposed reports whether the group has replaced a server as the primary, and has not seen it follow since.
func (f *Fleet) HasDeposed(s *Server) bool {
	return f.Agreed != nil && (s.deposed || f.Agreed.HasDeposed(s.Addr))
}

// PrimaryRestarted reports whether the process at the primary's address is not the one that the group remembers.
func (f *Fleet) PrimaryRestarted() bool {
	return f.Agreed != nil && f.Agreed.RunID != "" && f.Primary.InfoAt != 0 && f.Primary.RunID != f.Agreed.RunID
}

// Address is what this sentinel answers for the name.
func (f *Fleet) Address() ledger.Addr {
	if f.Agreed != nil {
		return f.Agreed.Addr
	}
	return f.Primary.Addr
}

// Current is the server at that address.
func (f *Fleet) Current() *Server {
	if f.Deferred && f.Candidate != nil {
		return f.Candidate
	}
	return f.Primary
}

// Servers yields the primary, then the replicas.
func (f *Fleet) Servers(yield func(*Server) bool) {
	if yield(f.Primary) {
		slices.Values(f.Replicas)(yield)
	}
}

// Replica finds a replica by its address, nil for none.
func (f *Fleet) Replica(a ledger.Addr) *Server {
	return find(f.Replicas, func(s *Server) bool { return f.Same(s.Addr, a) })
}

// Includes reports whether the primary, or a replica that is not hidden, is at an address.
func (f *Fleet) Includes(a ledger.Addr) bool {
	isAt := func(s *Server) bool { return !s.Hidden && f.Same(s.Addr, a) }
	return isAt(f.Primary) || slices.ContainsFunc(f.Replicas, isAt)
}

// Peer finds another sentinel by its id, nil for none.
func (f *Fleet) Peer(id string) *Peer { return find(f.Peers, func(p *Peer) bool { return p.ID == id }) }

// InContact counts the sentinels among ids that were heard so lately that their reports count; this one always is.
func (f *Fleet) InContact(ids ...string) (n int) {
	for _, id := range ids {
		if p := f.Peer(id); id == f.ID || p != nil && (p.Current(p.LastPong) || p.Current(p.ReportedAt)) {
			n++
		}
	}
	return n
}

// NewServer makes a server with its link, and leaves it to the caller to keep it. role is what it is expected to be.
func (f *Fleet) NewServer(a ledger.Addr, role Role) *Server {
	s := &Server{
		Instance: Instance{Fleet: f}, Info: Info{Role: role, Priority: 100, Announced: true},
		Met: f.Now, RoleSince: f.Now, UpstreamSince: f.Now, FailoverSince: f.Now,
	}
	s.Link = f.open(s, a)
	f.fileBytes += f.lineBytes()
	return s
}

// DropServer closes a server's link.
func (f *Fleet) DropServer(s *Server) {
	f.close(s.Link)
	f.fileBytes -= f.lineBytes()
}

// EnsureReplica returns the replica at an address, and adds it if there is none.
func (f *Fleet) EnsureReplica(a ledger.Addr) *Server {
	s := f.Replica(a)
	if s == nil {
		s = f.NewServer(a, RoleReplica)
		f.Replicas = append(f.Replicas, s)
	}
	return s
}

// Inspect returns the replica at an address. If there is none it adds a hidden one, or returns nil for lack of room.
func (f *Fleet) Inspect(a ledger.Addr) *Server {
	s := f.Replica(a)
	if s == nil && f.hasRoom(len(f.Replicas), replicasMax) {
		s = f.EnsureReplica(a)
		s.Hidden = true
	}
	return s
}

// DropReplicas forgets the replicas that match.
func (f *Fleet) DropReplicas(match func(*Server) bool) {
	f.Replicas = slices.DeleteFunc(f.Replicas, func(s *Server) bool {
		if match(s) {
			f.DropServer(s)
		}
		return s.Closed()
	})
}

// DropAll forgets all instances. The fleet needs a new Primary before it is used again.
func (f *Fleet) DropAll() {
	f.DropServer(f.Primary)
	f.DropReplicas(func(*Server) bool { return true })
	for len(f.Peers) > 0 {
		f.dropPeer(f.Peers[0])
	}
}

// SwitchTo makes the server at an address the primary, and the old primary a replica. The links stay.
func (f *Fleet) SwitchTo(to ledger.Addr) {
	old, next := f.Primary, f.EnsureReplica(to)
	a, b := f.Shown(old.Addr), f.Shown(to)
	f.Emit(env.Warning, "+switch-master", fmt.Sprintf("%s %s %d %s %d", f.Name, a.Host, a.Port, b.Host, b.Port))
	if next.InfoAt == 0 {
		next.Role = RolePrimary
	}
	old.deposed, next.deposed = f.AgreedLevel < 2 && (f.Deferred || f.Failover() != nil), false
	f.Replicas = append(slices.DeleteFunc(f.Replicas, func(s *Server) bool { return s == next }), old)
	f.Primary = next
	f.Previous = old.Addr
	f.MovedAt = f.Now
	f.Candidate = nil
	f.Deferred = false
	next.Addr, next.Hidden = to, false
	for s := range f.Servers {
		s.DownSince = 0
		s.RebootSince = 0
		s.ScriptKilled = false
		s.RoleSince = f.Now
		s.UpstreamSince = f.Now
		s.publishAt = f.Now
		if s != next {
			s.Event(env.Notice, "+slave", "")
		}
	}
	// Other sentinels have just seen the new primary alive. If its silence counted from before, one that has not reached
	// it since its restart would fail it over again.
	next.LastGood = f.Now
	if next.PingSince != 0 {
		next.PingSince = f.Now
	}
	next.RefusedSince = 0
	next.RefusedAt = 0
	next.brokeAt = 0
	next.redial()
	old.Review()
	f.Timer.Touch()
	f.Do(env.Save{})
}

// Adopt takes a server for the primary that a failover outside the group has promoted. This sentinel is then ahead of
// the ledger, until its Watch record brings the address there.
func (f *Fleet) Adopt(s *Server, e ledger.Epoch) {
	f.Config.ConfigEpoch, f.Agreed = e, nil
	f.RaiseEpoch(e, f)
	f.SwitchTo(s.Addr)
	f.Reconfigure("observer", f.Previous, s.Addr)
}

// Vote remembers who acts in an epoch, as stock Sentinel remembers its vote.
func (f *Fleet) Vote(id string, e ledger.Epoch) {
	f.Voted, f.Config.LeaderEpoch = id, e
	f.Emit(env.Warning, "+vote-for-leader", fmt.Sprintf("%s %d", id, e))
	f.Do(env.Save{})
}

// PublishNow makes all hellos due.
func (f *Fleet) PublishNow() {
	for s := range f.Servers {
		s.publishAt = f.Now
	}
	for _, p := range f.Peers {
		p.publishAt = f.Now
	}
	f.Timer.Touch()
}

// Reconfigure runs the script that reconfigures clients.
func (f *Fleet) Reconfigure(role string, from, to ledger.Addr) {
	from, to = f.Shown(from), f.Shown(to)
	if f.Config.Reconfig != "" {
		f.Do(env.Script{Reconfig: true, Path: f.Config.Reconfig, Args: []string{
			f.Name, role, "start", from.Host, strconv.Itoa(from.Port), to.Host, strconv.Itoa(to.Port),
		}})
	}
}

// Emit emits an event about the fleet. Warnings also go to its notification script.
func (f *Fleet) Emit(level env.Level, name, payload string) {
	f.Do(env.Emit{Level: level, Name: name, Payload: payload})
	if level == env.Warning && f.Config.Notification != "" {
		f.Do(env.Script{Path: f.Config.Notification, Args: []string{name, payload}})
	}
}

// Warn writes a warning to the log, and keeps it for the primary's HISTORY.
func (f *Fleet) Warn(w warning.Warning) {
	f.Log(w)
	f.Warnings.Remember(w, f.Now)
}

// WarnAbout warns about a server, once a minute at most.
func (f *Fleet) WarnAbout(s *Server, w warning.Warning) {
	if w = w.About(s.Label()); f.Warnings.Throttle(w, f.Now) {
		f.Warn(w)
	}
}

// RaiseEpoch raises the epoch that this sentinel shows. about, if not nil, is the fleet whose script is notified.
func (w *World) RaiseEpoch(e ledger.Epoch, about *Fleet) {
	if e <= w.Epoch {
		return
	}
	w.Epoch = e
	if about == nil {
		about = &Fleet{World: w}
	}
	about.Emit(env.Warning, "+new-epoch", strconv.FormatUint(uint64(e), 10))
	w.Do(env.Save{})
}

// lineBytes is what the file may need for an instance: a byte of the name takes four at most.
func (f *Fleet) lineBytes() int { return fileLineBytes + 4*len(f.Name) }

// hasRoom reports whether a list of n instances, and the file, can take another.
func (f *Fleet) hasRoom(n, limit int) bool {
	return n < limit && f.fileBytes+f.lineBytes() <= fileBytesMax
}

// find returns the first item that matches, nil for none.
func find[T any](list []*T, match func(*T) bool) *T {
	if n := slices.IndexFunc(list, match); n >= 0 {
		return list[n]
	}
	return nil
}
