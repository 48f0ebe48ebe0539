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

// probeWait is the time for a server to answer before an address conflict is judged without it.
const probeWait = 2 * time.Second

// registration ties what this sentinel was told to watch to the ledger's record of that name. It keeps Fleet.Agreed.
//
//	unregistered   The sentinel watches for itself and fails nothing over. It proposes Watch as soon as it can.
//	registered     Fleet.Agreed is set, and the fleet follows the agreed address wherever that goes.
//	ahead          Its config epoch is above the ledger's: the log lags behind the file, or it has adopted an outside
//	               failover. It proposes Watch, which moves the agreed address.
//	in conflict    It was given another address than the agreed one, and no failover explains that. It answers its
//	               address as a stock sentinel would, and stays out of the ledger.
//
// Operators move a name by REMOVE and MONITOR, or in the files, on one sentinel after the other. So when most members
// are in conflict with the same address, they close the name and open it again there. That deposes no server.
type registration struct {
	fleet    *observe.Fleet
	survey   *classify.Survey
	registry *registry
	proposer *env.Proposer

	incarnation uint64          // of the record that the fleet last followed; a conflict is possible only while it is 0
	accepted    uint64          // the incarnation that it has asked to join: a conflict with that one is resolved
	toldUntil   time.Duration   // until then the address of MONITOR holds against a newer epoch
	probe       *observe.Server // what answers at the agreed address, during a conflict
	templated   bool            // see Config.Templated
}

// record is the ledger's record of the name, nil if no sentinel watches it.
func (r *registration) record() *ledger.Primary { return r.registry.primaries[r.fleet.Name] }

// leaving reports whether an earlier withdrawal from the name has yet to be applied.
func (r *registration) leaving() bool { return r.registry.leaving[r.fleet.Name] != nil }

// refresh sets Fleet.Agreed.
func (r *registration) refresh() {
	f, p := r.fleet, r.record()
	registered := r.registry.watches(f.Name) && !r.leaving()
	f.Agreed = nil
	if registered && p.ConfigEpoch >= f.Config.ConfigEpoch && !r.inConflict() {
		f.Agreed = p
	}
}

// follow brings the fleet to the agreed address. by is the sentinel whose entry moved it, if one did.
func (r *registration) follow(by string) {
	r.refresh()
	f, p := r.fleet, r.fleet.Agreed
	if p == nil {
		if f.Deferred { // this driver will not see the end of its failover, but keeps what it has answered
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
			r.survey.Hear() // what it said before it was agreed
		}
	default:
		if peer := f.Peer(by); peer != nil {
			peer.Event(Warning, "+config-update-from", "")
		}
		f.SwitchTo(p.Addr)
		if unrelated { // these servers are another fleet's, and an order would take their data
			f.Warn(warning.AddressOverruled.With(f.Name, p.Addr.String(), f.Previous.String()))
			f.DropReplicas(func(*observe.Server) bool { return true })
			r.recall()
		}
		f.Reconfigure("observer", f.Previous, p.Addr)
	}
}

// recall watches the servers that the group remembers and this sentinel does not know, as after RESET or the loss of
// its file: the deposed ones, and the synced ones until the primary has listed its replicas.
func (r *registration) recall() {
	f, p := r.fleet, r.fleet.Agreed
	inspect := func(a ledger.Addr) {
		if f.Same(a, f.Primary.Addr) {
			f.Primary.Review()
		} else if !f.Same(a, p.Addr) && f.Inspect(a) != nil {
			f.Replica(a).Review() // a deposed server is dialled more often from now on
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

// run probes the agreed address during a conflict, and registers this sentinel when it can.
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
	if r.incarnation == 0 {
		r.follow("") // the conflict may have ended before this sentinel has left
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
		r.accepted = p.Incarnation // what is agreed before Watch is applied must not leave a watcher on another address
	}
	if r.orphaned(p) {
		r.proposer.Offer(&ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, watch)
	} else {
		r.proposer.Offer(watch)
	}
}

// seekPrimary handles files that name a replica as the primary, as a template from before a failover does. If the group
// has never seen that server as a primary, and no other sentinels are in charge, the server that it copies is added to
// the fleet. The two then look like a pair whose roles were swapped by hand, and an ordinary failover follows.
func (r *registration) seekPrimary() {
	f, s := r.fleet, r.fleet.Primary
	neverLed := f.Agreed != nil && f.AgreedLevel >= 2 && f.Agreed.RunID == "" && f.Agreed.ConfigEpoch == 0
	copies := s.Role == observe.RoleReplica && s.LinkUp && f.Accepts(s.Upstream.Host)
	if !neverLed || !copies || slices.ContainsFunc(f.Peers, func(p *observe.Peer) bool { return !p.Member() }) {
		return
	}
	// The sentinels of another fleet get the time to show themselves.
	if !f.Timer.Due(s.UpSince() + 2*f.Timings.PublishPeriod) {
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

// orphaned reports whether the ledger has a failover that no driver will end, because an outside one has overtaken it.
// The ledger adopts no address meanwhile, so the name has to be opened again.
func (r *registration) orphaned(p *ledger.Primary) bool {
	if !r.registry.watches(r.fleet.Name) || p.Failover == nil || !r.proposer.Stuck() {
		return false
	}
	return p.Failover.Driver == r.fleet.ID || r.fleet.InContact(p.Failover.Driver) == 0
}

// inConflict reports whether this sentinel keeps the address that it was given against the agreed one.
func (r *registration) inConflict() bool {
	f := r.fleet
	p := r.record()
	own := r.fleet.Primary
	if r.incarnation != 0 || p == nil || p.Incarnation == r.accepted || f.Same(own.Addr, p.Addr) {
		return false
	}
	// The same data at its address is not enough for an alias: from here 127.0.0.1 may be another server, or none.
	probed := r.probe != nil && r.probe.Addr == p.Addr && own.RunID != ""
	if probed && r.probe.RunID == own.RunID {
		return false
	}
	// No epoch makes one fleet follow another, in either direction.
	separate, inUse := len(p.Lineages) > 0 && r.unrelated(p), own.Keys > 0
	for s := range f.Servers {
		separate = separate && (s.Hidden || s.HistoryIn(p.Lineages) == classify.None) // it may be the other fleet's
		inUse = inUse || len(f.Replicas) > 0 && (s.InfoAt != 0 || !r.asked(s))
	}
	if p.ConfigEpoch < f.Config.ConfigEpoch || separate && inUse {
		return separate
	}
	// The others were given a replica of this sentinel's primary, and report it. Only this one can name the successor.
	needed := probed && len(p.Reports) > 0 && r.probe.Role == observe.RoleReplica && f.Replica(p.Addr) != nil
	mistaken := own.Down() || own.Role == observe.RoleReplica
	return !needed && !mistaken && !r.outdated(p)
}

// outdated reports whether a failover explains why the agreed address is another one. A newer epoch alone does not: the
// log may be all that is left of a fleet that was rebuilt with new addresses and new files.
func (r *registration) outdated(p *ledger.Primary) bool {
	f := r.fleet
	alive := r.probe != nil && r.probe.Addr == p.Addr && slices.Contains(p.Lineages, r.probe.ReplID) && r.asked(f.Primary)
	plausible := alive || len(p.Lineages) == 0 || !r.unrelated(p)
	explained := slices.Contains(p.Lineages, f.Primary.ReplID) || r.succeeds(p) || plausible && f.Now >= r.toldUntil
	return p.ConfigEpoch > f.Config.ConfigEpoch && explained && !r.mayBeRebuilt(p)
}

// mayBeRebuilt reports whether the servers may have been reset to their first roles, together with this sentinel's
// file: the agreed primary follows the file's, or has yet to answer. That may take long, as the pods of a set start one
// after the other, and each asks the running sentinels whom to follow.
func (r *registration) mayBeRebuilt(p *ledger.Primary) bool {
	if !r.templated {
		return false
	}
	if r.probe == nil || r.probe.Addr != p.Addr || r.probe.InfoAt == 0 {
		return true
	}
	return r.probe.Role == observe.RoleReplica && r.fleet.Same(r.probe.Upstream, r.fleet.Primary.Addr)
}

// succeeds reports whether the agreed primary has forked from the history of this sentinel's primary. The group may
// not know that history, if stock sentinels failed it over.
func (r *registration) succeeds(p *ledger.Primary) bool {
	own := r.fleet.Primary.ReplID
	return r.probe != nil && r.probe.Addr == p.Addr && own != "" && r.probe.ForkOffset > 0 && r.probe.ReplID2 == own
}

// asked reports whether a server has answered, or has had its chance.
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

// nameless reports whether this sentinel's address may be what the agreed host name last meant: the name does not
// resolve, and the address has not answered. Containers lose their names when they stop.
func (r *registration) nameless(p *ledger.Primary) bool {
	f, own := r.fleet, r.fleet.Primary
	unresolved := hosts.IsName(p.Addr.Host) && f.Hosts[p.Addr.Host] == ""
	fits := hosts.IsAddress(own.Addr.Host) && own.Addr.Port == p.Addr.Port && p.ConfigEpoch == f.Config.ConfigEpoch
	return r.incarnation == 0 && own.InfoAt == 0 && unresolved && fits
}

// contest leaves the agreed primary, and replaces it once most members were given this sentinel's address.
func (r *registration) contest(p *ledger.Primary, watch *ledger.Watch) {
	f := r.fleet
	f.Timer.Due(r.toldUntil)
	probeMayEnd := slices.Contains(p.Lineages, f.Primary.ReplID) || p.ConfigEpoch > f.Config.ConfigEpoch
	unasked := func(s *observe.Server) bool { return !r.asked(s) }
	ownMayEnd := p.ConfigEpoch != f.Config.ConfigEpoch && (unasked(f.Primary) || slices.ContainsFunc(f.Replicas, unasked))
	serversAbsent := r.templated && r.probe.InfoAt == 0 && f.Primary.InfoAt == 0 && p.ConfigEpoch > f.Config.ConfigEpoch
	if probeMayEnd && unasked(r.probe) || ownMayEnd || serversAbsent || r.nameless(p) {
		return // an answer may yet end the conflict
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
		r.proposer.Offer(watch, &ledger.Unwatch{Ref: p.Ref, Absent: p.Watchers}, watch) // only a watcher can close a name
	}
}
