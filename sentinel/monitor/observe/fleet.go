// Package observe is the first stage of the monitor. It knows the servers and sentinels of each primary, keeps links to
// them, and records what they say. It is pure, and draws no conclusion beyond an instance's silence.
//
// An instance is a server or another sentinel. A hello is the message by which a sentinel announces itself. A history
// is a replication stream, named by its replication id. An order is a command that changes a server's role or its part
// in strict mode.
//
// Start reading at Fleet, then Server and Peer; both are built on Link.
package observe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Fleet is one watched primary with its replicas and the other sentinels that watch it, as this sentinel sees them.
type Fleet struct {
	*World
	Name string
	// Timer runs all stages of the monitor for this primary.
	Timer *env.Timer
	// Config has the primary's settings. Config.Addr is the last address that was valid for the configuration file, and
	// Config.Replicas and Config.Sentinels are unused.
	Config env.Settings

	// Agreed is the primary's state in the ledger (the sentinels' Raft-replicated state) while this sentinel is registered
	// as its watcher, and else nil. Package monitor sets it. Primary is at Agreed.Addr, except while Deferred is set.
	Agreed *ledger.Primary
	// DownAgreedAt is when this sentinel applied the sentinels' agreed verdict that the primary is down (Agreed.Down).
	DownAgreedAt time.Duration
	// Voted is the id of the sentinel that drives the failover of Config.LeaderEpoch, or got this one's vote in that
	// epoch.
	Voted string

	Primary *Server
	// Replicas includes the servers that are watched but not shown to clients (see [Server.Hidden]).
	Replicas []*Server
	// Mentioned are the servers that only a server's data names. They are not part of the fleet; see mentioned.go.
	Mentioned []*Server
	Peers     []*Peer
	// Previous is the primary's address before the last SwitchTo.
	Previous ledger.Addr
	// MovedAt is when the primary's address last changed.
	MovedAt time.Duration

	// Candidate is the replica that the failover in progress has chosen, or nil.
	Candidate *Server
	// Deferred is set while this sentinel drives a failover and has promoted Candidate, but has not yet made it Primary.
	// Replies to clients already name Candidate. This mimics stock Sentinel's leader, which keeps the old primary until
	// the replicas follow and publishes "+switch-master" last. This sentinel keeps that sequence only if the replicas
	// follow at once.
	Deferred bool

	// FreshAfter is the time before which a replica's INFO is too old for choosing a candidate. A replica that has not
	// been sent INFO since then is asked at once.
	FreshAfter time.Duration
	// Answered is the server whose INFO reply has arrived in the current Step, or nil.
	Answered *Server

	Warnings warning.Log
	// Unresolved is a replica's host name in the primary's INFO that is ignored because resolve-hostnames is off.
	Unresolved string
	// twin tracks hellos from another sentinel that uses this one's id. echo does the same for this one's address.
	twin, echo sighting

	undone   *Replicaof
	undoneAt time.Duration
}

// Watch creates the fleet (a primary, its replicas and their sentinels) for the settings s. run is the callback of the
// fleet's Timer; the caller must call Timer.Touch to schedule the first run.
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

// Failover returns the failover in progress according to the ledger (the sentinels' Raft-replicated state), or nil.
func (f *Fleet) Failover() *ledger.Failover {
	if f.Agreed == nil {
		return nil
	}
	return f.Agreed.Failover
}

// AgreedDown reports whether the primary is agreed to be down (odown).
func (f *Fleet) AgreedDown() bool { return f.Agreed != nil && f.Agreed.Down != nil }

// HasDeposed reports whether s is a former primary that a failover has replaced, and that has not yet been seen to
// replicate the new one.
func (f *Fleet) HasDeposed(s *Server) bool {
	return f.Agreed != nil && (s.deposed || f.Agreed.HasDeposed(s.Addr))
}

// PrimaryRestarted reports whether the process at the primary's address is not the one that the group remembers.
func (f *Fleet) PrimaryRestarted() bool {
	return f.Agreed != nil && f.Agreed.RunID != "" && f.Primary.InfoAt != 0 && f.Primary.RunID != f.Agreed.RunID
}

// Address returns the primary's address that this sentinel gives to clients.
func (f *Fleet) Address() ledger.Addr {
	if f.Agreed != nil {
		return f.Agreed.Addr
	}
	return f.Primary.Addr
}

// Current returns the server that clients are told is the primary. That is f.Primary, except late in a failover (while
// f.Deferred is set), when it is the promoted replica.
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

// InContact counts the sentinels among ids that were heard recently enough for their down reports to count. This
// sentinel always counts.
func (f *Fleet) InContact(ids ...string) (n int) {
	for _, id := range ids {
		if p := f.Peer(id); id == f.ID || p != nil && (p.Current(p.LastPong) || p.Current(p.ReportedAt)) {
			n++
		}
	}
	return n
}

// ServerAt returns the server at an address as in-sync sets spell it, or nil.
func (f *Fleet) ServerAt(address string) *Server {
	a, _ := ledger.AddrOf(syncset.Member{Address: address}) // A malformed address matches no server.
	if f.Same(a, f.Primary.Addr) {
		return f.Primary
	}
	return f.Replica(a)
}

// NewServer creates a server and its link, without adding it to the fleet's lists. role is assumed until its first
// INFO.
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
	s.closeLiveness()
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

// Inspect returns the replica at a. If there is none, it adds a hidden one (see [Server.Hidden]), or returns nil if the
// fleet already has too many replicas.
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
	f.Mention(nil)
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
	old.Announced = true // A primary's INFO does not say, so what was known may be from long ago.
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
	// Measure the new primary's silence from now, since other sentinels have just seen it alive. Otherwise a sentinel that
	// has not reached it since restarting would fail it over again at once.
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

// Adopt makes s the primary, because a failover outside the Raft group has promoted it in epoch e. This sentinel then
// differs from the group's agreed address, until its ledger.Watch record moves that address too.
func (f *Fleet) Adopt(s *Server, e ledger.Epoch) {
	f.Config.ConfigEpoch, f.Agreed = e, nil
	f.RaiseEpoch(e, f)
	f.SwitchTo(s.Addr)
	f.Reconfigure("observer", f.Previous, s.Addr)
}

// Vote records that the sentinel with the given id leads the failover of epoch e, or has this one's vote to do so. Like
// stock Sentinel, it emits +vote-for-leader and saves the configuration.
func (f *Fleet) Vote(id string, e ledger.Epoch) {
	f.Voted, f.Config.LeaderEpoch = id, e
	f.Emit(env.Warning, "+vote-for-leader", fmt.Sprintf("%s %d", id, e))
	f.Do(env.Save{})
}

// PublishNow makes this sentinel's hello due at once on every server and peer of the fleet.
func (f *Fleet) PublishNow() {
	for s := range f.Servers {
		s.publishAt = f.Now
	}
	for _, p := range f.Peers {
		p.publishAt = f.Now
	}
	f.Timer.Touch()
}

// Reconfigure runs the client-reconfig-script, if there is one. role is "leader" or "observer".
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

// RaiseEpoch raises this sentinel's current epoch to e, if that is higher. about, if not nil, is the fleet whose
// notification script gets the event.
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

// lineBytes returns the most bytes that one instance's line can take in the configuration file. When escaped, each byte
// of the primary's name takes up to four.
func (f *Fleet) lineBytes() int { return fileLineBytes + 4*len(f.Name) }

// hasRoom reports whether another instance may be added: n, the current number, is below limit, and its line fits in
// the configuration file.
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
