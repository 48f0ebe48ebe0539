package monitor

import (
	"slices"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// probeWait is how long a server gets to answer before an address conflict is judged without it.
const probeWait = 2 * time.Second

// registration connects a primary that this sentinel was told to watch with the ledger's state of the same name. It
// sets Fleet.Agreed, and is in one of four states:
//
//	unregistered   The sentinel watches on its own and fails nothing over. It proposes Watch as soon as it can.
//	registered     Fleet.Agreed is set, and the fleet follows the agreed address wherever that goes.
//	ahead          Its config epoch is above the ledger's: the log lags behind the configuration file, or it has
//	               adopted an outside failover. It proposes Watch, which moves the agreed address.
//	in conflict    It was given another address than the agreed one, and no failover explains that. It gives clients
//	               its own address, as a stock sentinel would, and does not register as a watcher.
//
// Operators move a name to another address by REMOVE and MONITOR, or in the files, on one sentinel after the other. So
// once most members are in conflict and have the same address, they close the name in the ledger and open it again at
// that address. No server is marked as deposed by that.
type registration struct {
	fleet    *observe.Fleet
	survey   *classify.Survey
	registry *registry
	proposer *env.Proposer

	// incarnation identifies the ledger's primary that this sentinel last followed; 0 if none. An address conflict is
	// possible only while it is 0.
	incarnation uint64
	// accepted is the incarnation of the ledger's primary for which this sentinel has proposed Watch. inConflict is false
	// for that incarnation from then on.
	accepted uint64
	// toldUntil is the time until which the address given by SENTINEL MONITOR takes precedence over an agreed address with
	// a newer epoch.
	toldUntil time.Duration
	// probe is the server at the agreed address, which is asked for INFO while that address conflicts with this
	// sentinel's; else nil. It is Hidden from replies and events.
	probe *observe.Server
	// templated is set if the configuration file has lost its saved state; see Config.Templated.
	templated bool
	// awaitsSince is when awaitsVerdict first held this sentinel back; 0 once it is registered.
	awaitsSince time.Duration
}

// record returns the ledger's state of this primary's name, or nil if no sentinel watches it.
func (r *registration) record() *ledger.Primary { return r.registry.primaries[r.fleet.Name] }

// leaving reports whether this sentinel has proposed to stop watching the primary (Unwatch), and the ledger has not
// applied that yet.
func (r *registration) leaving() bool { return r.registry.leaving[r.fleet.Name] != nil }

// refresh sets Fleet.Agreed.
func (r *registration) refresh() {
	f, p := r.fleet, r.record()
	registered := r.registry.watches(f.Name) && !r.leaving()
	f.Agreed = nil
	if registered && p.ConfigEpoch >= f.Config.ConfigEpoch && !r.inConflict() && !r.awaitsVerdict(p) {
		f.Agreed = p
		r.awaitsSince = 0
	}
}

// follow refreshes Fleet.Agreed, and switches the fleet to the agreed address if that has changed. by is the id of the
// sentinel whose entry moved it, or "".
func (r *registration) follow(by string) {
	r.refresh()
	f, p := r.fleet, r.fleet.Agreed
	if p == nil {
		// This sentinel drives a failover whose end it will no longer see in the ledger. It completes the switch to the
		// address that it already gives to clients.
		if f.Deferred {
			f.SwitchTo(f.Current().Addr)
		}
		return
	}
	if r.nameless(p) {
		f.Hosts[p.Addr.Host] = f.Primary.Addr.Host
	}
	unrelated, same := r.unrelated(p), f.Same(f.Primary.Addr, p.Addr)
	if host := f.Primary.Addr.Host; r.incarnation == 0 && same && hosts.IsName(host) {
		f.Given[p.Addr] = host
	}
	r.incarnation = p.Incarnation
	r.recall()
	f.Deferred = f.Deferred && p.Failover != nil && p.Failover.Driver == f.ID && p.Failover.State == ledger.Following
	if f.Config.ConfigEpoch < p.ConfigEpoch {
		f.Config.ConfigEpoch = p.ConfigEpoch
		f.Do(Save{})
	}
	switch {
	case f.Deferred:
	case same:
		f.Primary.Addr = p.Addr
		if len(p.Lineages) == 0 {
			// Use the replication id from the primary's last INFO, which arrived before the group agreed on this primary.
			r.survey.Hear()
		}
	default:
		if peer := f.Peer(by); peer != nil {
			peer.Event(Warning, "+config-update-from", "")
		}
		f.SwitchTo(p.Addr)
		// The servers watched so far are another fleet's. They are dropped, since an order to follow would destroy their
		// data.
		if unrelated {
			f.Warn(warning.AddressOverruled.With(f.Name, p.Addr.String(), f.Previous.String()))
			f.DropReplicas(func(*observe.Server) bool { return true })
			r.recall()
		}
		f.Reconfigure("observer", f.Previous, p.Addr)
	}
}

// recall starts watching the servers that the ledger remembers and this sentinel does not know, as after RESET or the
// loss of its configuration file. It adds the deposed primaries and, as long as the primary has not answered INFO, the
// synced replicas.
func (r *registration) recall() {
	f, p := r.fleet, r.fleet.Agreed
	inspect := func(a ledger.Addr) {
		if f.Same(a, f.Primary.Addr) {
			f.Primary.Review()
		} else if !f.Same(a, p.Addr) && f.Inspect(a) != nil {
			f.Replica(a).Review() // A deposed server is dialled more often from now on.
		}
	}
	for _, d := range p.Deposed {
		inspect(d.Addr)
	}
	for _, c := range p.Synced {
		if f.Primary.InfoAt == 0 {
			inspect(c.Addr)
		}
	}
}

// run registers this sentinel in the ledger as a watcher of the primary, when it can. While its configured address
// conflicts with the agreed one, it probes the server at the agreed address.
func (r *registration) run() {
	f, p := r.fleet, r.record()
	if r.probe != nil && (r.incarnation != 0 || p == nil || r.probe.Addr != p.Addr) {
		r.dropProbe()
	}
	if r.probe == nil && r.inConflict() {
		r.probe = f.NewServer(p.Addr, observe.RoleReplica)
		r.probe.Hidden = true
	}
	if r.probe != nil {
		r.probe.Ask(f.Timings.InfoPeriod)
	}
	r.seekPrimary()
	if r.awaitsVerdict(p) {
		return
	}
	if r.incarnation == 0 || r.awaitsSince != 0 {
		r.follow("") // The conflict may have ended while the ledger still lists this sentinel as a watcher.
	}
	if f.Agreed != nil || !f.Standing.Formed || r.leaving() || !r.proposer.Ready() {
		return
	}
	watch := &ledger.Watch{Name: f.Name, Addr: f.Primary.Addr, ConfigEpoch: f.Config.ConfigEpoch}
	if r.inConflict() {
		r.contest(p, watch)
		return
	}
	r.toldUntil = 0
	if p != nil {
		// Once Watch is proposed, inConflict must stay false, even if the agreed address changes before Watch is applied.
		// Otherwise the ledger would list this sentinel as a watcher while it keeps to another address.
		r.accepted = p.Incarnation
	}
	if r.orphaned(p) {
		r.proposer.Offer(&ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, watch)
	} else {
		r.proposer.Offer(watch)
	}
}

// seekPrimary handles a configuration file that names a replica as the primary, as a template from before a failover
// does. If the group has never seen that server as a primary, and no other sentinels are in charge, the server that it
// replicates from is added to the fleet. The two then look like a pair whose roles were swapped by hand, and an
// ordinary failover follows.
func (r *registration) seekPrimary() {
	f, s := r.fleet, r.fleet.Primary
	neverLed := f.Agreed != nil && f.AgreedLevel >= 2 && f.Agreed.RunID == "" && f.Agreed.ConfigEpoch == 0
	copies := s.Role == observe.RoleReplica && s.LinkUp && f.Accepts(s.Upstream.Host)
	if !neverLed || !copies || slices.ContainsFunc(f.Peers, func(p *observe.Peer) bool { return !p.Member() }) {
		return
	}
	// Wait for two publish periods, so that the sentinels of another fleet can show themselves by their hellos.
	if !f.Timer.Due(s.UpSince() + 2*f.Timings.PublishPeriod) {
		return
	}
	// A copy of a replica's folder still follows the original's primary, whose sets this group would take over.
	if _, isLed := s.OtherPrimary(); isLed && s.MinSync > 0 {
		return
	}
	if up := f.Inspect(s.Upstream); up != nil && up.Role == observe.RolePrimary && up.ReplID == s.ReplID {
		up.Reveal()
	}
}

func (r *registration) dropProbe() {
	if r.probe != nil {
		r.fleet.DropServer(r.probe)
		r.probe = nil
	}
}

// orphaned reports whether the ledger has a failover that no sentinel will finish, because a failover outside the group
// has overtaken it. The ledger accepts no new address during a failover, so the primary has to be dropped from the
// ledger (Unwatch) and added again (Watch).
func (r *registration) orphaned(p *ledger.Primary) bool {
	if !r.registry.watches(r.fleet.Name) || p.Failover == nil || !r.proposer.Stuck() {
		return false
	}
	return p.Failover.Driver == r.fleet.ID || r.fleet.InContact(p.Failover.Driver) == 0
}

// inConflict reports whether this sentinel was configured with another primary address than the group has agreed on,
// and does not adopt the agreed one.
func (r *registration) inConflict() bool {
	f := r.fleet
	p := r.record()
	own := r.fleet.Primary
	if r.incarnation != 0 || p == nil || p.Incarnation == r.accepted || f.Same(own.Addr, p.Addr) {
		return false
	}
	// There is no conflict if the same process answers at both this sentinel's address for the primary and the agreed one.
	// Having the same data is not enough: from this machine, 127.0.0.1 may lead to another server, or to none.
	probed := r.probe != nil && r.probe.Addr == p.Addr && own.RunID != ""
	if probed && r.probe.RunID == own.RunID {
		return false
	}
	// If the two addresses belong to separate fleets, neither follows the other, whichever has the higher epoch.
	separate, inUse := len(p.Lineages) > 0 && r.unrelated(p), own.Keys > 0
	for s := range f.Servers {
		// A server that this sentinel knows only secondhand (Hidden) is ignored, since it may belong to the other fleet.
		separate = separate && (s.Hidden || s.HistoryIn(p.Lineages) == classify.None)
		inUse = inUse || len(f.Replicas) > 0 && (s.InfoAt != 0 || !r.asked(s))
	}
	if p.ConfigEpoch < f.Config.ConfigEpoch || separate && inUse {
		return separate
	}
	// The other sentinels may be configured with a replica as their primary, and so report it down. This sentinel then has
	// to join them, since only it knows the real primary, which is the server to promote.
	needed := probed && len(p.Reports) > 0 && r.probe.Role == observe.RoleReplica && f.Replica(p.Addr) != nil
	mistaken := own.Down() || own.Role == observe.RoleReplica
	return !needed && !mistaken && !r.outdated(p)
}

// outdated reports whether this sentinel has the wrong primary address because it missed a failover that the group's
// ledger p records. A newer epoch in p is not proof enough: the fleet may have been rebuilt with new addresses and
// config files, leaving only a stale Raft log.
func (r *registration) outdated(p *ledger.Primary) bool {
	f := r.fleet
	alive := r.probe != nil && r.probe.Addr == p.Addr && slices.Contains(p.Lineages, r.probe.ReplID) && r.asked(f.Primary)
	plausible := alive || len(p.Lineages) == 0 || !r.unrelated(p)
	explained := slices.Contains(p.Lineages, f.Primary.ReplID) || r.succeeds(p) || plausible && f.Now >= r.toldUntil
	return p.ConfigEpoch > f.Config.ConfigEpoch && explained && !r.mayBeRebuilt(p)
}

// mayBeRebuilt reports whether the servers may have been reset to their original roles, together with this sentinel's
// configuration file. That is possible if the agreed primary follows the primary in the file, or has yet to answer. The
// answer may take long, as the pods of a StatefulSet start one after the other, and each asks the running sentinels
// whom to follow.
func (r *registration) mayBeRebuilt(p *ledger.Primary) bool {
	if !r.templated {
		return false
	}
	if r.probe == nil || r.probe.Addr != p.Addr || r.probe.InfoAt == 0 {
		return true
	}
	return r.probe.Role == observe.RoleReplica && r.fleet.Same(r.probe.Upstream, r.fleet.Primary.Addr)
}

// succeeds reports whether the agreed primary is a promoted replica of this sentinel's primary, as its previous
// replication id shows. The ledger may lack that id, if stock sentinels made the failover.
func (r *registration) succeeds(p *ledger.Primary) bool {
	own := r.fleet.Primary.ReplID
	return r.probe != nil && r.probe.Addr == p.Addr && own != "" && r.probe.ForkOffset > 0 && r.probe.ReplID2 == own
}

// asked reports whether s has answered INFO, cannot be connected to, or has had probeWait to answer.
func (r *registration) asked(s *observe.Server) bool {
	return s.InfoAt != 0 || s.Troubles[observe.Connecting].Found() || r.fleet.Timer.Due(s.Met+probeWait)
}

// unrelated reports whether nothing ties the servers that this sentinel watches to the agreed primary.
func (r *registration) unrelated(p *ledger.Primary) bool {
	own := r.fleet.Primary.Addr
	_, synced := p.Copied(own)
	tied := synced || p.HasDeposed(own) || r.fleet.Replica(p.Addr) != nil || r.succeeds(p)
	return r.incarnation != p.Incarnation && !tied
}

// nameless reports whether this sentinel's IP address for the primary may be what the agreed host name last resolved
// to: the name does not resolve now, and the address has not answered. Containers lose their names when they stop.
func (r *registration) nameless(p *ledger.Primary) bool {
	f, own := r.fleet, r.fleet.Primary
	unresolved := hosts.IsName(p.Addr.Host) && f.Hosts[p.Addr.Host] == ""
	fits := hosts.IsAddress(own.Addr.Host) && own.Addr.Port == p.Addr.Port && p.ConfigEpoch == f.Config.ConfigEpoch
	return r.incarnation == 0 && own.InfoAt == 0 && unresolved && fits
}

// contest acts when this sentinel is configured with another address than the agreed primary p. It withdraws this
// sentinel as a watcher of p. Once most members are configured with this sentinel's address, it proposes watch to
// register the primary's name anew at that address.
func (r *registration) contest(p *ledger.Primary, watch *ledger.Watch) {
	f := r.fleet
	f.Timer.Due(r.toldUntil)
	probeMayEnd := slices.Contains(p.Lineages, f.Primary.ReplID) || p.ConfigEpoch > f.Config.ConfigEpoch
	unasked := func(s *observe.Server) bool { return !r.asked(s) }
	ownMayEnd := p.ConfigEpoch != f.Config.ConfigEpoch && (unasked(f.Primary) || slices.ContainsFunc(f.Replicas, unasked))
	serversAbsent := r.templated && r.probe.InfoAt == 0 && f.Primary.InfoAt == 0 && p.ConfigEpoch > f.Config.ConfigEpoch
	if probeMayEnd && unasked(r.probe) || ownMayEnd || serversAbsent || r.nameless(p) {
		return // An answer from one of these servers may still end the conflict.
	}
	if p.Watches(f.ID) {
		r.registry.leave(f.Name, nil)
		return
	}
	alike := 1
	for _, peer := range f.Peers {
		agrees := f.Now-peer.View.Heard <= 2*f.Timings.AskPeriod && f.Same(peer.View.Addr, f.Primary.Addr)
		if agrees && peer.Member() && peer.Genuine() && !p.Watches(peer.ID) {
			alike++
		}
	}
	if alike > len(f.Standing.Members)/2 && p.Failover == nil {
		// The first Watch is needed because only a watcher can drop a primary from the ledger.
		r.proposer.Offer(watch, &ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, watch)
	}
}
