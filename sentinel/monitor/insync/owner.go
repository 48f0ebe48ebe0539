package insync

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// claimPatience is how long the group waits for the servers to accept its claim (to the right to issue in-sync sets)
	// before it makes a new claim.
	claimPatience = 3 * syncset.Lease
	// claimPause is the least time from a claim (to the right to issue in-sync sets) or a new in-sync set to the next
	// claim.
	claimPause = syncset.Lease / 4
	// handOverWait is how long a primary that has turned replica gets no new in-sync set. An operator's FAILOVER command
	// may be the cause, and that command's target needs time to show up as a primary.
	handOverWait = syncset.Lease / 2
	// unservedAfter is how long the primary may lack its lease (its right to serve data) before CKQUORUM fails. It exceeds
	// a lease's duration, since a new primary first waits for the old primary's lease to expire.
	unservedAfter = 2 * syncset.Lease
	// lapseNoticed is how long the primary may lack its lease (its right to serve data) before -sync-lease is emitted. A
	// short gap is normal, since the primary begins each new in-sync set without a lease.
	lapseNoticed = syncset.Lease / 2
	// settlesAfter is how long no server may have started or changed its role for [Situation.Settled] to be set.
	settlesAfter = 10 * time.Second
	// A process that leaves the in-sync set twice within relapseWithin may not rejoin for keptOutFor, unless the primary
	// cannot serve. Each departure stalls the writers.
	relapseWithin = time.Minute
	keptOutFor    = 10 * time.Second
)

// Owner applies the rules of [Situation] to one fleet, from what the monitor observes. While no server is in strict
// mode it is inactive, and costs nothing.
//
// The primary's address and the in-sync set are changed by different ledger entries, and one rule connects them: sets
// are issued to the agreed primary or, during a failover, to its candidate. An agreed primary that is not electable
// counts as down, and an ordinary failover replaces it with a server that is.
type Owner struct {
	// Situation is what the rules see. Update rebuilds it.
	Situation Situation
	// Active is set if a server is in strict mode, or the ledger has an in-sync set or a pending claim to the right to
	// issue one.
	Active bool
	// ChangedAt is when this sentinel last applied an in-sync set, or a claim to the right to issue one.
	ChangedAt time.Duration

	fleet  *observe.Fleet
	survey *classify.Survey
	// observed[n] is the classified server from which Servers[n] was made.
	observed []*classify.Server

	// leased is true if the last lease event was +sync-lease.
	leased   bool
	leasedAt time.Duration
	// unservedAt is when the strict primary began to answer without holding its lease; 0 while it serves or is silent.
	unservedAt time.Duration
	// departures has the replicas that have lately left the in-sync set, by run id.
	departures map[string]departure
	outage     outage
	// blamedAt is when the primary began to report a member as silent or slow, or 0.
	blamedAt time.Duration
}

// departure records when a process last left the in-sync set, and until when it may not rejoin.
type departure struct{ at, until time.Duration }

// New returns the Owner for the in-sync set of the fleet f.
func New(f *observe.Fleet, v *classify.Survey) *Owner {
	return &Owner{Situation: Situation{Same: f.Same}, fleet: f, survey: v, departures: map[string]departure{}}
}

// Update rebuilds the Situation from the ledger and the servers' latest reports. It must run after Survey.Update.
func (o *Owner) Update() {
	v := &o.Situation
	f := o.fleet
	before := v.Agreed
	wasActive := o.Active
	v.Agreed = (ledger.Sync{})
	if f.Agreed != nil {
		v.Agreed = f.Agreed.Sync
	}
	o.Active = v.Agreed.InForce() || v.Agreed.Claim != nil
	for s := range o.survey.Servers {
		o.Active = o.Active || s.MinSync > 0 && !s.Hidden && !s.Attached
	}
	v.Servers = v.Servers[:0]
	o.observed = o.observed[:0]
	v.Primary = nil
	if !o.Active && !wasActive {
		return
	}
	if v.Agreed.Top() != before.Top() {
		o.changed(before.Set)
	}
	for s := range f.Servers {
		s.Named = false
		if !o.Active {
			s.ForgetReports()
		}
	}
	if !o.Active {
		f.Mention(nil)
		return
	}
	v.Group = o.groupID()
	v.AllowsAlone = f.AgreedLevel >= ledger.LevelAlone
	o.list()
	o.watchMembers()
	o.watchBlame()
	o.watchLease()
	o.watchOutage()
}

// groupID returns the value for Situation.Group, which is kept up to date only while the Owner is active.
func (o *Owner) groupID() uint64 {
	id, _ := strconv.ParseUint(o.fleet.Standing.Group, 16, 64) // A sentinel without a group gets 0.
	return id
}

// list fills in Servers, Primary and Settled from the observed servers. The server that is meant to lead comes first.
func (o *Owner) list() {
	v := &o.Situation
	f, meant := o.fleet, o.meant()
	needed := !meant.Report.Leased
	v.Settled = true
	add := func(c *classify.Server) {
		if c.Server != meant && (c.Alias && c.Server != f.Current() || v.process(c.Report.Run) != nil) {
			return
		}
		s := Server{Addr: c.Addr, AOF: c.AOF, Optional: c.Hidden, Shunned: c.Priority == 0 && c.Server != f.Current()}
		answers := c.InfoAt != 0 && c.ReportAsked != 0 && f.Now-c.ReportAsked < syncset.Lease
		if c.LedElsewhere || o.mayBeCopy(c) {
			c.Contested, s.Optional = true, true
		} else if !o.foreign(c) {
			s.Report, s.Answers = c.Report, answers
		} else if answers && o.isDownstream(c) {
			s.Unrelated = &c.Report
		}
		s.FormerAddr = c.FormerAddr()
		s.Optional = s.Optional || c.Displaced()
		s.SeenSince = c.StateSince
		s.AskedAt = c.ReportAsked
		s.Loading = c.Informed() && c.Loading
		s.Gone = c.Gone() && !c.OutlastsDisk()
		s.takeHealth(c.Server)
		s.KeepsData = c.KeepsData || hasWhatWasLost(c, f.Current())
		if c.Lineage != classify.None {
			s.Generation = len(o.survey.Histories) - c.Lineage
		}
		s.Copied, s.Keys = o.copied(c), c.Keys
		listed := slices.ContainsFunc(meant.Unsynced, func(a ledger.Addr) bool { return f.Same(a, c.Addr) })
		hasFinished := c.LinkUp && c.InfoAsked > meant.InfoAt
		s.Copying = c.Syncing || listed && !hasFinished
		s.Stranded = slices.Contains(o.outage.tried, c.Report.Run)
		v.Settled = v.Settled && f.Now >= c.StateSince+settlesAfter
		direct := c.Role == observe.RoleReplica && c.LinkUp && f.Same(c.Upstream, meant.Addr)
		s.KeepsUp = direct && c.Report.Offset >= meant.PriorOffset && (needed || f.Now >= o.departures[c.Report.Run].until)
		v.Servers, o.observed = append(v.Servers, s), append(o.observed, c)
	}
	add(o.survey.Of(meant))
	for c := range o.survey.Servers {
		if c.Server != meant && !c.IsOld() {
			add(c)
		}
	}
	v.Primary = &v.Servers[0]
	v.overrule()
}

// hasWhatWasLost reports whether c has keys from an earlier history of the fleet, while the primary has begun a history
// from nothing and is still empty. c cannot report that itself unless it has tried to sync from this primary.
func hasWhatWasLost(c *classify.Server, primary *observe.Server) bool {
	begunAnew := primary.Role == observe.RolePrimary && primary.ReplID != "" && primary.ForkOffset <= 0
	// Only the server can tell a lost disk from a flush, which may have come and gone between two of its replies.
	neverHadData := primary.Report.Pristine && primary.Report.Last.Number.IsZero()
	empty := neverHadData && primary.Keys == 0 && !primary.Loading
	earlier := c.Lineage != classify.None && !c.MissedRestore && c.HistoryIn([]string{primary.ReplID}) == classify.None
	return begunAnew && empty && earlier && c.Keys > 0
}

// copied returns the offset up to which c has the primary's current replication stream, or 0 if it has none of it.
func (o *Owner) copied(c *classify.Server) uint64 {
	switch histories := o.survey.Histories; {
	case c.HistoryIn(histories) != 0:
		return 0
	case c.ReplID == histories[0]:
		return c.End()
	}
	return uint64(c.ForkOffset - 1)
}

// meant returns the server that should lead the next in-sync set: the candidate while a failover promotes it, and
// otherwise the current primary. In a switchover it is the old primary until that has handed over.
func (o *Owner) meant() *observe.Server {
	f, fo := o.fleet, o.fleet.Failover()
	if fo != nil && fo.State == ledger.Promoting {
		s := f.Replica(fo.Candidate)
		if s != nil && (fo.Way == ledger.Promote || s.Report.Run != "" && s.Report.State != syncset.Following) {
			return s
		}
	}
	return f.Current()
}

// foreign reports whether the in-sync sets that c reports are another fleet's. That is so if c has another replication
// history, and its last set was not issued by this group and contains neither a member of this group's set nor the
// primary's address. Other addresses prove nothing, since they are reused. Nor does the primary that c follows: c may
// have been told to follow this fleet, and be refusing the full sync.
func (o *Owner) foreign(c *classify.Server) bool {
	v := &o.Situation
	last := c.Report.Last
	ours := func(m syncset.Member) bool {
		a, _ := ledger.AddrOf(m)
		sameData := func(known syncset.Member) bool { return known.Data == m.Data }
		return v.Same(a, o.fleet.Address()) && !v.Same(a, c.Addr) || slices.ContainsFunc(v.Agreed.Set.Members, sameData)
	}
	related := len(last.Members) > 0 && last.Number.Group == v.Group || slices.ContainsFunc(last.Members, ours)
	// Servers[0] is the primary. If c has been under the same claim (a group's right to issue in-sync sets) as the
	// primary, c is of this fleet, since no two fleets share a claim.
	if len(v.Servers) > 0 {
		primary := &v.Servers[0].Report
		related = related || primary.Last.Index(c.Report.Run) >= 0 || sharesClaim(&c.Report, primary)
	}
	chosen := v.Agreed.Set.Index(c.Report.Run) == 0 || v.isChosen(c.Report.Run)
	// A process that has lost data puts another run id in its strict-mode report than in its INFO. It is still the same
	// process if both replies came over the current connection.
	sameProcess := c.Report.Run == c.RunID || c.Informed() && c.Reported()
	// If the strict-mode report and INFO are from different processes, the classification of c, which rests on INFO, says
	// nothing about the reported in-sync set.
	replaced := len(last.Members) > 0 && !sameProcess
	otherHistory := replaced || c.Stranger || c.Role == observe.RoleReplica && o.survey.Excludes(c.Server)
	return otherHistory && !related && !chosen && (c.Attached || len(last.Members) > 0)
}

// isDownstream reports whether c follows the primary or one of its replicas, and so is offered this fleet's data.
func (o *Owner) isDownstream(c *classify.Server) bool {
	via := o.fleet.Replica(c.Upstream)
	return c.Follows || c.Role == observe.RoleReplica && via != nil && o.survey.Of(via).Follows
}

// Observed returns the classified server from which s was made. s must point into Servers.
func (o *Owner) Observed(s *Server) *classify.Server {
	for n := range o.Situation.Servers {
		if &o.Situation.Servers[n] == s {
			return o.observed[n]
		}
	}
	panic("BUG: the server is not of this situation")
}

// of returns the element of Servers that was made from s, or nil if s is not listed, as for a second address of a
// listed process.
func (o *Owner) of(s *observe.Server) *Server {
	if n := slices.IndexFunc(o.observed, func(c *classify.Server) bool { return c.Server == s }); n >= 0 {
		return &o.Situation.Servers[n]
	}
	return nil
}

// changed notes the time at which a new in-sync set, or a claim to the right to issue one, was applied. It also notes
// which replicas of the previous set, before, have left.
func (o *Owner) changed(before syncset.Set) {
	now := o.fleet.Now
	o.ChangedAt = now
	for run, d := range o.departures {
		if now-d.at > relapseWithin {
			delete(o.departures, run)
		}
	}
	for _, m := range before.Replicas() {
		d, relapsed := o.departures[m.Run]
		if o.Situation.Agreed.Set.Index(m.Run) < 0 {
			d.at = now
			if relapsed {
				d.until = now + keptOutFor
			}
			o.departures[m.Run] = d
		}
	}
}

// Leased reports whether the primary has lately reported that it holds its lease, and so serves clients.
func (o *Owner) Leased() bool {
	v := &o.Situation
	return v.Primary != nil && v.Primary.Answers && v.Primary.Report.Leased
}

// watchLease tracks whether the primary holds its lease, and emits +sync-lease or -sync-lease when that changes.
func (o *Owner) watchLease() {
	v := &o.Situation
	f, leased := o.fleet, o.Leased()
	if leased {
		o.leasedAt = f.Now
	}
	if leased || !v.Primary.Answers || !v.Primary.strict() {
		o.unservedAt = 0
	} else {
		o.unservedAt = cmp.Or(o.unservedAt, f.Now)
	}
	if leased && !o.leased {
		o.leased = true
		f.Emit(env.Notice, "+sync-lease", o.Observed(v.Primary).LabelAsPrimary())
	} else if !leased && o.leased && f.Timer.Due(o.leasedAt+lapseNoticed) {
		o.leased = false
		f.Emit(env.Warning, "-sync-lease", f.Current().LabelAsPrimary())
	}
}

// Applied emits the events for an applied ledger record of strict mode: a [ledger.Claim], [ledger.Issue] or
// [ledger.Release]. before is the ledger's state just before that record.
func (o *Owner) Applied(r ledger.Record, before ledger.Sync) {
	f := o.fleet
	label := f.Current().LabelAsPrimary()
	switch r := r.(type) {
	case *ledger.Claim:
		f.Emit(env.Notice, "+sync-claim", label+" #claim "+f.Agreed.Sync.Top().String())
	case *ledger.Issue:
		f.Emit(env.Warning, "+sync-set", label+" #set "+r.Set.Number.String()+" "+strings.Join(ledger.Addresses(r.Set), ","))
		if c := before.Claim; c != nil && c.Doubt != "" {
			f.Emit(env.Warning, "+sync-doubt", label)
			f.Log(warning.SyncDoubt.With(f.Name, c.Doubt))
		}
	case *ledger.Release:
		o.leased = false
		f.Emit(env.Warning, "-sync-set", label)
	}
}

// Exclusion returns why strict mode forbids promoting replica, or "" if it does not.
func (o *Owner) Exclusion(replica *observe.Server) string {
	v := &o.Situation
	if v.Outbid() {
		return string(notOwned)
	}
	s := o.of(replica)
	if v.Electable(s) && v.isOvertaken(s) {
		return string(lacksWrites)
	}
	if v.Electable(s) && v.Leaving.Run != "" && !s.isBetterOffThan(v.Leaving.Illness) {
		return "it " + s.Illness.Reason()
	}
	untried := func(t *Server) bool { return v.Electable(t) && !t.Stranded }
	if v.Electable(s) && s.Stranded && slices.ContainsFunc(v.spares(), untried) {
		return "it could not serve"
	}
	return string(v.gate(s, nil))
}

// LeftBehind reports whether replica missed the fleet's exit from strict mode and is still in that mode, so that it
// lacks every write made since.
func (o *Owner) LeftBehind(replica *observe.Server) bool {
	s := o.of(replica)
	return s != nil && replica.MinSync > 0 && o.Situation.isLeftBehind(s)
}

// CouldJoin reports whether server would join the in-sync set once it follows the primary.
func (o *Owner) CouldJoin(server *observe.Server) bool {
	s := o.of(server)
	return slices.Contains(o.Situation.spares(), s) && s.Report.State != syncset.Leading && !o.Observed(s).Stranger
}

// PrimaryFault returns why strict mode requires s to be replaced as the primary although it answers. It returns "" if
// there is no such reason, or s is not the current primary.
func (o *Owner) PrimaryFault(s *observe.Server) string {
	v := &o.Situation
	f := o.fleet
	if s != f.Current() {
		return ""
	}
	p := o.of(s)
	known := p != nil && p.Answers && s.Reported()
	switch {
	case !v.Owns() || v.MustClaim() || v.Ended():
	case s.Informed() && s.Loading && s.RunID != v.Agreed.Set.Primary().Run:
		// A server sends no report until it has loaded its data, which may take minutes, so INFO has to show the restart.
		return "has restarted"
	case !known:
	case !v.Electable(p):
		return "is not in sync"
	case !f.Deferred && (f.Failover() == nil || f.AgreedDown()) && o.handedOver():
		return "has handed over"
	case o.outage.stranded == p.Report.Run:
		return "cannot commit"
	}
	return ""
}

// handedOver reports whether the primary follows an in-sync replica that has become a primary, as after a FAILOVER
// command sent to the server.
func (o *Owner) handedOver() bool {
	s := o.of(o.survey.Successor())
	return o.fleet.Primary.Report.State == syncset.Following && o.Situation.Electable(s) && s.Answers && !s.Shunned &&
		s.Report.State == syncset.Idle
}

// Due returns the ledger record that the group should agree on next, or nil: a claim to the right to issue in-sync
// sets, a new set, or the end of strict mode. defers is set while another group has precedence; no claim is made then.
func (o *Owner) Due(defers bool) ledger.Record {
	v := &o.Situation
	f, claim := o.fleet, v.Agreed.Claim
	switch {
	case f.AgreedLevel < ledger.LevelStrict:
		return nil
	case v.Ended() && !v.Chooses(v.Primary) && (claim != nil || v.Agreed.InForce()):
		return &ledger.Release{Ref: f.Agreed.Ref, After: v.Agreed.Top()}
	case !v.Wanted():
		return nil
	}
	pause := claimPause
	if claim != nil {
		if x, ok := v.Open(); ok {
			return &ledger.Issue{Ref: f.Agreed.Ref, Set: x, Why: "all have pledged"}
		} else if !v.Spoiled() {
			pause = claimPatience
		}
	}
	if v.MustClaim() && !defers && o.primaryIsCertain() && (o.ChangedAt == 0 || f.Timer.Due(o.ChangedAt+pause)) {
		if r, obstacle := o.Claim(false); !obstacle.Found() {
			return r
		}
	}
	if x, why := v.Next(); why != "" && !o.handingOver() {
		return &ledger.Issue{Ref: f.Agreed.Ref, Set: x, Why: why}
	}
	return nil
}

// primaryIsCertain reports whether the primary is known well enough for the group to claim the right to issue in-sync
// sets. Until a fleet has such a set, nothing else says who has the data, and the first set goes to the primary. So it
// must then be a healthy primary with a proven history, and no failover may be running.
func (o *Owner) primaryIsCertain() bool {
	f := o.fleet
	sane := f.Failover() == nil && !f.Primary.Down() && f.Primary.Role == observe.RolePrimary && !o.survey.Unproven
	return o.Situation.Promised() || sane
}

// handingOver reports whether the primary may be giving its role away, which a new in-sync set would undo. It also
// reports true while a failover chooses the primary's replacement: the members that the driver has detached would look
// silent, and a new set would drop them.
func (o *Owner) handingOver() bool {
	f, p := o.fleet, o.Observed(o.Situation.Primary)
	if fo := f.Failover(); fo != nil {
		beingReplaced := fo.State == ledger.Choosing && !fo.Kind.TriesSwitchover()
		return fo.State != ledger.Following && p.IsPrimary() && (beingReplaced || !o.Situation.Leads())
	}
	return p.Report.State == syncset.Following && (o.handedOver() || !f.Timer.Due(p.StateSince+handOverWait))
}

// Claim returns the ledger record with which the group claims the right to issue in-sync sets (see
// [Situation.Canvass]), and any obstacle to proposing it.
func (o *Owner) Claim(force bool) (*ledger.Claim, warning.Warning) {
	return o.claim(o.Situation.Canvass(force, nil))
}

// ForceTo returns the forced [ledger.Claim] record for FAILOVER FORCE TO, by which an operator keeps the data of the
// server at a and gives up all other data.
func (o *Owner) ForceTo(a ledger.Addr) (ledger.Record, warning.Warning) {
	v := &o.Situation
	s := v.find(func(s *Server) bool { return v.Same(s.Addr, a) })
	// The operator's choice overrides the suspicion that the server's data is unrelated to the fleet.
	if s != nil && s.Unrelated != nil {
		s.Report, s.Answers = *s.Unrelated, true
		s.Unrelated = nil
	}
	if s == nil || !s.Answers || !s.fit() {
		return nil, warning.UnfitTarget.With(a.String(), "it does not answer, or may not be in a set")
	}
	return o.claim(v.Canvass(true, s))
}

func (o *Owner) claim(c ledger.Canvass, obstacle warning.Warning) (*ledger.Claim, warning.Warning) {
	obstacle = cmp.Or(o.barToClaims(), obstacle)
	if o.fleet.AgreedLevel < ledger.LevelStrict {
		obstacle = warning.SyncOlderSentinel.With()
	}
	return &ledger.Claim{Ref: o.fleet.Agreed.Ref, After: o.Situation.Agreed.Top(), Canvass: c}, obstacle
}

// Force returns the ledger record for FAILOVER FORCE, by which an operator skips the servers that do not answer. That
// is a forced [ledger.Claim] to the right to issue in-sync sets or, if no server that answers is in strict mode, a
// [ledger.Release], which ends that mode. If it has ended already, the claim is an [Owner.Choice].
func (o *Owner) Force() (ledger.Record, warning.Warning) {
	v := &o.Situation
	if o.MayChoose() {
		return o.Choice(), warning.Warning{}
	}
	anyStrict := v.find(func(s *Server) bool { return s.Answers && s.strict() }) != nil
	anyAnswers := v.find(func(s *Server) bool { return s.Answers }) != nil
	if (v.Agreed.InForce() || v.Agreed.Claim != nil) && anyAnswers && !anyStrict {
		return &ledger.Release{Ref: o.fleet.Agreed.Ref, After: v.Agreed.Top()}, warning.Warning{}
	}
	return o.Claim(true)
}

// Obstacle returns what keeps the fleet from serving, or the group from issuing its next in-sync set, until an operator
// acts.
func (o *Owner) Obstacle() warning.Warning {
	w := o.obstacle()
	if w.Found() && o.fleet.Shard() != nil {
		return w.ForShard()
	}
	return w
}

func (o *Owner) obstacle() (w warning.Warning) {
	v := &o.Situation
	switch {
	case o.fleet.Agreed == nil || !v.Wanted() || v.Ended():
		return w
	case v.MustClaim():
		if _, w = o.Claim(false); w.Kind == warning.SyncWaits {
			return cmp.Or(o.originals(), w)
		}
		return w
	case !v.lacksMembers() || o.Leased() || o.fleet.Now < o.ChangedAt+2*syncset.Lease:
		return w
	}
	var absent []string
	for _, m := range v.Agreed.Set.Replicas() {
		if v.fault(m) != "" {
			absent = append(absent, m.Address)
		}
	}
	have := strconv.Itoa(len(v.sound()))
	return warning.SyncStalled.With(strconv.Itoa(v.Primary.Report.Min), have,
		cmp.Or(warning.List(absent, ", ", strings.Clone), "another replica"))
}

// Unserved warns if the primary answers but has not served for a while, whatever the cause. It is the fallback for
// [Owner.Obstacle], which names the causes that the rules know.
func (o *Owner) Unserved() (w warning.Warning) {
	if !o.Active || o.unservedAt == 0 || o.fleet.Now < o.unservedAt+unservedAfter {
		return w
	}
	return warning.SyncUnserved.With(o.Situation.Primary.Addr.String())
}

// Keeps reports whether server must not be told to follow the primary yet. It has taken writes outside strict mode that
// the primary lacks, and the group has yet to choose between the two, which it does when it next claims the right to
// issue in-sync sets.
func (o *Owner) Keeps(server *observe.Server) bool {
	v := &o.Situation
	s := o.of(server)
	return s != nil && s.Report.Unprotected > 0 && v.Promised() && v.MustClaim() && s.isAheadOf(v.Primary)
}

// Unready returns what would keep the primary from serving if it switched to strict mode now. It applies only when some
// of its replicas are in that mode already.
func (o *Owner) Unready() (w warning.Warning) {
	if !o.Active || o.fleet.Agreed == nil || o.Situation.Wanted() {
		return w
	}
	if _, w = o.Claim(false); w.Kind != warning.SyncOlderSentinel && w.Kind != warning.SyncWaits {
		return warning.Warning{}
	}
	return w
}
