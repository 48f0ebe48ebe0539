// Package outside deals with sentinels that watch a primary and are not members of the group: stock ones during a
// migration, and members of other groups. It is pure.
//
// Start reading at Outsiders.
package outside

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// viewWait is how long a failover waits for the sentinels outside the group to answer, after the primary was marked
	// down.
	viewWait = 500 * time.Millisecond
	// rivalIdle is how long the group waits for outside sentinels with precedence to find the primary down too: a little
	// more than a PING period.
	rivalIdle = 3 * time.Second / 2
	// rivalElection is how long the group waits for outside sentinels with precedence to begin a failover, if they find
	// the primary down.
	rivalElection = 3 * time.Second
	// rivalPromotion is how long the group waits for outside sentinels that have begun a failover to promote a replica.
	rivalPromotion = 3 * time.Second / 2
	// rivalAsk is how often the sentinels outside the group are asked for their view while the group waits for them.
	rivalAsk = 100 * time.Millisecond
	// rivalStagger is added to the wait for each rival (outside sentinels that get to fail over first) beyond the first,
	// up to staggersMax times. If one rival does not act, the next one's turn comes before this group's.
	rivalStagger = 500 * time.Millisecond
	staggersMax  = 5
)

// Outsiders tracks the sentinels outside the group that watch one primary, and decides when the group defers to them.
//
// The log keeps two drivers of one group apart, but nothing binds an outsider. Waiting for every sentinel that has ever
// shown itself would let one wrong password or forged hello end automatic failover. So the group defers only to
// outsiders that answer on a link that this sentinel dialled, and that could fail the primary over themselves:
//
//   - enough stock sentinels to win their own election;
//   - another group that watches the primary with its quorum, and has the higher config epoch or else the lower id;
//   - either kind, if it has begun a failover.
//
// These are the rivals. They get a few seconds, and then the group acts without them. If one promotes a server that has
// the primary's data, the group adopts that server. Stock sentinels also count towards the quorum, as witnesses, since
// the quorum was chosen for all sentinels of the fleet.
type Outsiders struct {
	fleet  *observe.Fleet
	survey *classify.Survey

	// Update computes the fields below.

	// watching are the outsiders that watch this primary and could act, sorted by group, with stock sentinels first.
	watching []*observe.Peer
	// idle are the non-stock sentinels outside this group that watch this primary, but whose own group cannot decide.
	idle   []*observe.Peer
	rivals []rival
	// asking is set while an outsider has yet to answer since the primary was marked down, for viewWait at most.
	asking bool
}

// rival is a party of outsiders, either all the stock sentinels or one other group, that gets to fail the primary over
// before this group does.
type rival struct {
	peers []*observe.Peer
	// able is set if these outside sentinels are numerous enough, and have the precedence, to fail the primary over. If
	// not, the group waits for them only because they say that they have begun.
	able bool
}

// New returns a tracker of the sentinels outside the group that watch the fleet f.
func New(f *observe.Fleet, v *classify.Survey) *Outsiders { return &Outsiders{fleet: f, survey: v} }

// Ask asks a peer how it sees the primary, when that is due.
func (o *Outsiders) Ask(p *observe.Peer) {
	f := o.fleet
	v := &p.View
	period := o.fleet.Timings.InfoPeriod
	if !p.Up() || p.Full() {
		return
	}
	if f.Primary.Down() || p.Member() {
		period = min(period, f.Timings.AskPeriod)
	}
	mayBePassedOver := f.Primary.Down() && !p.Member() && f.Now < o.lostSince()+2*rivalElection
	if mayBePassedOver && v.Heard >= v.Asked {
		period = min(period, rivalAsk)
	}
	if v.Asked == 0 || v.Asked < f.Primary.DownSince || f.Timer.Due(v.Asked+period) {
		p.AskView()
		f.Timer.At(f.Now + period)
	}
}

// Update sorts the sentinels outside the group into parties (the stock sentinels, and each other group), and finds the
// rivals: the parties that get to fail the primary over first.
func (o *Outsiders) Update() {
	f, downSince := o.fleet, o.fleet.Primary.DownSince
	o.watching = o.watching[:0]
	o.idle = o.idle[:0]
	o.rivals = o.rivals[:0]
	o.asking = false
	for _, p := range f.Peers {
		if p.Member() || !p.Genuine() {
			continue
		}
		watches := p.View.Heard != 0 && f.Same(p.View.Addr, f.Address())
		hasMoved := p.View.ConfigEpoch > f.Config.ConfigEpoch && (p.Shared || o.mayBeSuccessor(p))
		if p.Stock() || p.Ours && p.InContact && p.Group != f.Standing.Group {
			o.asking = o.asking || p.View.Heard < downSince && !f.Timer.Due(downSince+viewWait)
			if watches || hasMoved {
				o.watching = append(o.watching, p)
			}
		} else if p.Ours && !p.InContact && watches {
			o.idle = append(o.idle, p)
		}
	}
	slices.SortFunc(o.watching, func(a, b *observe.Peer) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.ID, b.ID))
	})
	for rest := o.watching; len(rest) > 0 && f.Agreed != nil; {
		n := 1
		for n < len(rest) && rest[n].Group == rest[0].Group {
			n++
		}
		o.consider(rest[:n])
		rest = rest[n:]
	}
}

// mayBeSuccessor reports whether the primary that p names may be this fleet's new primary, although p was never seen to
// watch the former one. A group whose members all missed the failover can verify that by the replication ids in its
// ledger.
func (o *Outsiders) mayBeSuccessor(p *observe.Peer) bool {
	f := o.fleet
	_, named := f.NamedByServer(p.View.Addr)
	canVerify := p.Stock() && f.Agreed != nil && len(f.Agreed.Lineages) > 0
	return f.Replica(p.View.Addr) != nil || canVerify && (named || o.blind())
}

// blind reports whether every known server is down, and none has answered since this sentinel started.
func (o *Outsiders) blind() bool {
	for s := range o.fleet.Servers {
		if !s.Hidden && (s.InfoAt != 0 || !s.Down()) {
			return false
		}
	}
	return true
}

// consider adds party, a set of sentinels outside the group, to the rivals that the group waits for. It does so if
// party could fail the primary over ahead of this group, or has begun to.
func (o *Outsiders) consider(party []*observe.Peer) {
	f := o.fleet
	able := false
	begun := false
	for _, p := range party {
		v := &p.View
		begun = begun || v.FailingSince != 0 && f.Now-v.FailingSince < f.Config.FailoverTimeout
		if p.Stock() {
			// A stock sentinel knows at least the sentinels that send it hellos, even if it reports fewer. One is subtracted for
			// a sentinel that it may not have heard yet.
			known := max(v.Known, len(party)+f.InContact(f.Agreed.Watchers...)-1)
			able = able || len(party) >= max(v.Quorum, known/2+1)
		} else {
			first := cmp.Or(cmp.Compare(v.ConfigEpoch, f.Agreed.ConfigEpoch), cmp.Compare(f.Standing.Group, p.Group)) > 0
			able = able || first && len(party) >= v.Quorum
		}
	}
	if able || begun {
		o.rivals = append(o.rivals, rival{party, able})
	}
}

// HasStock reports whether stock sentinels watch the primary.
func (o *Outsiders) HasStock() bool { return len(o.watching) > 0 && o.watching[0].Stock() }

// StockNames lists the stock sentinels that watch the primary, for a warning.
func (o *Outsiders) StockNames() string {
	return names(slices.DeleteFunc(slices.Clone(o.watching), func(p *observe.Peer) bool { return !p.Stock() }))
}

// Asking reports whether the primary has just gone down, and some outsider has not yet said what it does about that.
func (o *Outsiders) Asking() bool { return o.asking }

// Rival returns the warning that names the first rival, or the zero Warning if there is none.
func (o *Outsiders) Rival() (w warning.Warning) {
	if len(o.rivals) == 0 {
		return w
	}
	party := o.rivals[0].peers
	if party[0].Stock() {
		return warning.StockFirst.With(names(party))
	}
	return warning.GroupFirst.With(names(party), party[0].Group, o.fleet.Name)
}

// Overtaken returns a warning if the group leaves the primary to outside sentinels without a time limit. That happens
// when they say that they have promoted one of the primary's replicas, and this sentinel can neither adopt that server
// nor disprove the promotion.
func (o *Outsiders) Overtaken() (w warning.Warning) {
	f := o.fleet
	for _, r := range o.rivals {
		for _, p := range r.peers {
			to := f.Replica(p.View.Addr)
			promoted := p.View.ConfigEpoch > f.Config.ConfigEpoch && to != nil && to.ListedAt != 0
			if promoted && (to.Down() || to.Role == observe.RolePrimary) {
				return warning.Overtaken.With(names(r.peers), f.Shown(to.Addr).String())
			}
		}
	}
	return w
}

// Defers reports whether an automatic failover is left to the rivals for now.
func (o *Outsiders) Defers() bool {
	f := o.fleet
	if o.asking || len(o.rivals) == 0 {
		return o.asking
	}
	if w := o.Overtaken(); w.Found() {
		f.WarnAbout(f.Primary, w.About("is down and not failed over:"))
		return true
	}
	if f.Timer.Due(o.deadline() + time.Duration(min(len(o.rivals)-1, staggersMax))*rivalStagger) {
		return false
	}
	f.WarnAbout(f.Primary, o.Rival().About("is down and not failed over yet:"))
	return true
}

// deadline returns when all rivals will have had their chance to fail the primary over. A rival that does not find the
// primary down gets only rivalIdle: it has a longer down-after or sees the primary alive, and is not about to act.
func (o *Outsiders) deadline() time.Duration {
	since := o.lostSince()
	t, elected := since+rivalIdle, since+rivalElection
	for _, r := range o.rivals {
		for _, p := range r.peers {
			if r.able && p.View.Down {
				t = max(t, elected)
			}
			// The rival has finished its failover, but the servers do not show that yet.
			if p.View.ConfigEpoch > o.fleet.Config.ConfigEpoch {
				t = max(t, elected+rivalPromotion)
			}
			if begun := p.View.FailingSince; begun != 0 {
				t = max(t, min(begun, elected)+rivalPromotion)
			}
		}
	}
	return t
}

// lostSince is when the primary was found down here, or agreed to be if that was later.
func (o *Outsiders) lostSince() time.Duration {
	return max(o.fleet.Primary.DownSince, o.fleet.DownAgreedAt)
}

// PassOver warns that an automatic failover has begun in spite of outside sentinels that had precedence.
func (o *Outsiders) PassOver() {
	for _, r := range o.rivals[:min(len(o.rivals), staggersMax)] {
		o.fleet.Warn(warning.PassedOver.With(o.fleet.Primary.Label(), names(r.peers)))
	}
}

// Witnesses lists the outsiders that count towards the quorum. Stock sentinels always count. Non-stock ones whose group
// cannot decide count if that makes a majority of all known sentinels: one sentinel may serve as the third for two
// fleets, but can be in the group of only one.
func (o *Outsiders) Witnesses() []*observe.Peer {
	f, list := o.fleet, o.watching
	if n := slices.IndexFunc(list, func(p *observe.Peer) bool { return !p.Stock() }); n >= 0 {
		list = list[:n]
	}
	if f.Agreed != nil && 2*(f.InContact(f.Agreed.Watchers...)+len(list)+len(o.idle)) > len(f.Peers)+1 {
		list = slices.Concat(list, o.idle)
	}
	return list
}

// Reports counts the witnesses that find the primary down.
func (o *Outsiders) Reports() (down int) {
	for _, p := range o.Witnesses() {
		if p.View.Down && p.Current(p.View.Heard) {
			down++
		}
	}
	return down
}

// Follow adopts the primary that a sentinel outside the group has promoted. That sentinel's report is enough, as among
// stock sentinels: those that elected it may be gone, or may have joined this group since.
func (o *Outsiders) Follow() {
	f, epoch := o.fleet, o.fleet.Config.ConfigEpoch
	var ahead *observe.Peer
	for _, p := range o.watching {
		if e := p.View.ConfigEpoch; e > epoch && e <= f.Epoch+observe.EpochStepMax {
			ahead, epoch = p, e
		}
	}
	if ahead != nil {
		o.follow(ahead, ahead.View.Addr, epoch)
		return
	}
	for _, p := range f.Peers {
		if o.AnnouncesFailover(p) && !slices.Contains(o.watching, p) {
			// The hello's epoch is not trusted. The lowest that a failover can have had is used, so that a forged hello cannot
			// outrank the group's decision.
			o.follow(p, p.Hello.Primary, f.Config.ConfigEpoch+1)
		}
	}
}

// AnnouncesFailover reports whether the hello of p announces a failover that this sentinel should follow. That applies
// only while it is out of contact with its group, since clients still ask it for the primary.
//
// The servers must confirm the hello: the primary is down or has turned replica, and the hello names one of its
// replicas or a server that one of them follows. A sentinel that has never reached a server has nothing to compare. It
// believes a peer that answers, unless that peer has a working group which this sentinel could join.
func (o *Outsiders) AnnouncesFailover(p *observe.Peer) bool {
	f, primary := o.fleet, o.fleet.Current()
	if f.Standing.InContact || !p.Announcing() || p.Hello.ConfigEpoch <= f.Config.ConfigEpoch {
		return false
	}
	lost := primary.Role == observe.RoleReplica || primary.Down()
	_, named := f.NamedByServer(p.Hello.Primary)
	groupless := p.Genuine() && (p.Stock() || p.Ours && !p.InContact)
	return lost && named || groupless && o.blind()
}

// follow adopts the server at a, which p names as the primary of epoch e, once its INFO shows a primary with this
// fleet's data. Until then the server is not listed as part of the fleet, so that another fleet's primary is never made
// a replica of this one.
func (o *Outsiders) follow(p *observe.Peer, a ledger.Addr, e ledger.Epoch) {
	f := o.fleet
	if !f.Accepts(a.Host) || a.Port < 1 || a.Port > 65535 || f.Same(a, f.Primary.Addr) {
		return
	}
	a, ok := o.corroborate(p, a)
	if !ok {
		return
	}
	// This sentinel may have missed several failovers, after which no server shows the replication id that it knows.
	mayHaveMissed := f.Agreed == nil && f.Primary.Down()
	switch to := f.Inspect(a); {
	case to == nil:
	case to.InfoAt == 0 || to.Down() || to.Role != observe.RolePrimary:
		to.Ask(f.Timings.AskPeriod)
	case o.survey.Excludes(to) && o.sharesLedger(p) && !f.Same(p.View.Addr, a):
		o.Ask(p) // The hello may be forged, and the server's data does not bear it out.
	case o.survey.Excludes(to) && !o.sharesLedger(p) && !(p.Shared && mayHaveMissed):
		f.WarnAbout(to, warning.OtherHistory.With(p.ID))
	default:
		to.Reveal()
		p.Event(env.Warning, "+config-update-from", "")
		f.Adopt(to, e)
	}
}

// sharesLedger reports whether p watches this primary in this sentinel's own group. While this sentinel is out of
// contact, p may have later entries of the ledger, and so know replication ids of the fleet that this one lacks.
func (o *Outsiders) sharesLedger(p *observe.Peer) bool {
	f := o.fleet
	return f.Agreed != nil && f.Agreed.Watches(p.ID) && p.Genuine() && p.Ours && p.Group == f.Standing.Group
}

// corroborate returns the address under which the server that p names at a may be dialled; ok is false if there is none
// yet. A dial sends auth-pass, and any client that may PUBLISH can pose as a sentinel. So the word of p counts only if
// it has logged in with the sentinels' password and named a on that link. Otherwise a server of the fleet has to name
// the address too, and that server's spelling is used, since p may control what its own host name resolves to.
//
// A sentinel that has reached no server (see blind) has none to ask. It also believes a peer that has sent the hello to
// this sentinel's port. That takes the sentinels' password; if there is none, anyone who reaches the port could join
// the group anyway.
func (o *Outsiders) corroborate(p *observe.Peer, a ledger.Addr) (_ ledger.Addr, ok bool) {
	f := o.fleet
	if named, ok := f.NamedByServer(a); ok {
		return named, true
	}
	trusted := f.Standing.PeersLogIn || p.Hello.Direct && p.Hello.Primary == a && o.blind()
	if trusted && p.Genuine() && p.View.Addr == a || f.Config.Pass == "" {
		return a, true
	}
	if hosts.IsName(a.Host) {
		f.Do(env.Resolve{Host: a.Host})
	}
	for s := range f.Servers {
		// After a real failover the servers soon name the new primary in their INFO.
		s.Ask(f.Timings.AskPeriod)
	}
	f.WarnAbout(f.Primary, warning.UnknownAddress.With(p.ID, a.String()))
	return a, false
}

// Uncounted returns a warning for each outsider that sends hellos but cannot be asked who it is. The group does not
// wait for such sentinels.
func (o *Outsiders) Uncounted() (list []warning.Warning) {
	for _, p := range o.fleet.Peers {
		if p.Member() || !p.Announcing() {
			continue
		}
		if why := whyUnasked(p); why != "" {
			list = append(list, warning.Uncounted.With(name(p), why))
		}
	}
	slices.SortFunc(list, func(a, b warning.Warning) int { return cmp.Compare(a.String(), b.String()) })
	return list
}

func whyUnasked(p *observe.Peer) string {
	switch trouble := p.Troubles.First(); {
	case trouble.Found():
		return trouble.String()
	case !p.Up():
		return "is not connected"
	case !p.Ours && !p.Stock() && p.Status != "":
		return "answers " + strconv.Quote(p.Status) + " to SENTINEL QUORUM STATUS"
	case !p.Answers():
		return "does not answer"
	case p.MyID != "" && !p.Genuine():
		return "is another one, " + strconv.Quote(p.MyID)
	}
	return ""
}

func name(p *observe.Peer) string { return p.ID + " (" + p.Fleet.Shown(p.Addr).String() + ")" }

func names(peers []*observe.Peer) string { return warning.List(peers, ", ", name) }
