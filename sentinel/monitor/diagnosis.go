package monitor

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/outside"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/monitor/rollcall"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

const (
	// lookEvery is the time between two checks for problems that an operator should know of.
	lookEvery = time.Second
	// warnAfter is how long a problem has to last before it is logged.
	warnAfter = 5 * time.Second
)

// diagnosis finds, while a primary still lives, what would keep it from being failed over. Its findings appear in
// CKQUORUM, SENTINEL PRIMARY, the log and HISTORY. It only reads the other stages, and takes its texts from package
// warning.
type diagnosis struct {
	fleet        *observe.Fleet
	owner        *insync.Owner
	rehearsal    *rehearsal.Rehearsal
	outsiders    *outside.Outsiders
	chooser      *candidate.Chooser
	pauses       *verdict.Pauses
	registration *registration
	census       *census
	move         *move
	roll         *rollcall.Roll
	lookAt       time.Duration

	// hasOwnObstacle is set if the last check found an obstacle to a failover, although the group was able to make
	// decisions.
	hasOwnObstacle bool
}

// noAuthority returns why the group could not decide on a failover of the primary now, or the zero Warning if it could.
func (d *diagnosis) noAuthority() warning.Warning {
	f := d.fleet
	switch w := f.Standing.Obstacle(); {
	case w.Kind == warning.NoServer:
		return cmp.Or(d.loginTrouble(), w)
	case d.outsiders.HasStock() && (w.Kind == warning.NoGroup || w.Kind == warning.NoLeader && d.allAnswer()):
		return warning.AmongStock.With(d.outsiders.StockNames())
	case w.Found():
		return w
	case d.registration.inConflict():
		return warning.AddressConflict.With(f.Shown(f.Primary.Addr).String(), f.Shown(d.registration.record().Addr).String())
	case f.Agreed == nil:
		return warning.NotRegistered.With()
	}
	return cmp.Or(d.roll.Obstacle(), d.outsiders.Overtaken())
}

// allAnswer reports whether no known sentinel is down.
func (d *diagnosis) allAnswer() bool {
	return !slices.ContainsFunc(d.fleet.Peers, (*observe.Peer).Down)
}

// stockDecides reports whether the non-stock sentinels are too few to form a group, so that they vote in the stock
// sentinels' elections.
func (d *diagnosis) stockDecides() bool {
	f, ours := d.fleet, 1
	for _, p := range f.Peers {
		if p.Ours {
			ours++
		}
	}
	tooFew := ours < f.Config.Quorum || 2*ours <= len(f.Peers)+1
	return tooFew && !f.Standing.Formed && d.outsiders.HasStock()
}

// misdirection warns if clients are sent to a server that is a replica, and no failover is changing that.
func (d *diagnosis) misdirection() (none warning.Warning) {
	f, s := d.fleet, d.fleet.Current()
	if s.Role != observe.RoleReplica || !s.Informed() || s.InfoAsked < f.MovedAt || f.Failover() != nil {
		return none
	}
	return warning.PrimaryIsReplica.With(f.Shown(s.Addr).String(), s.Upstream.String())
}

// loginTrouble warns if the primary refuses this sentinel's login, because auth-pass is missing or wrong.
func (d *diagnosis) loginTrouble() (none warning.Warning) {
	for _, w := range d.fleet.Primary.Troubles {
		if w.Kind == warning.AuthPassMissing || w.Kind == warning.AuthPassWrong {
			return w.About("the primary")
		}
	}
	return none
}

// obstacle is why the primary would not be failed over now, or why that would restore no service.
func (d *diagnosis) obstacle() warning.Warning {
	if w := cmp.Or(d.noAuthority(), d.owner.Obstacle(), d.pauses.Obstacle(), d.owner.Unwritable()); w.Found() {
		return w
	}
	return cmp.Or(d.losses().ofPrimary(), d.owner.Unserved())
}

// mistakes returns warnings about the faults in settings and environment that this sentinel has noticed.
func (d *diagnosis) mistakes() (list []warning.Warning) {
	f := d.fleet
	list = append(setAside(f), d.move.warnings()...)
	if f.Unresolved != "" && !f.FollowsOld() {
		list = append(list, warning.ReplicaByName.With(f.Name, strconv.Quote(f.Unresolved)))
	}
	if f.Standing.DiskSlow && f.Standing.InContact {
		list = append(list, warning.DiskSlow.With())
	}
	if w := d.owner.Situation.Divergence(); w.Found() {
		list = append(list, w)
	}
	if w := d.owner.Situation.Alone(); w.Found() {
		list = append(list, w)
	}
	if w := cmp.Or(d.owner.Unready(), d.owner.Situation.Slow()); w.Found() {
		list = append(list, w)
	}
	if f.AgreedLevel < ledger.LevelAlone && d.owner.Situation.WantsAlone() {
		if w := d.registration.registry.unsupported("sync-serve-alone", ledger.LevelAlone); w.Found() {
			list = append(list, w)
		}
	}
	if w := d.slowPrimary(); w.Found() {
		list = append(list, w)
	}
	if w := d.noLiveness(); w.Found() {
		list = append(list, w)
	}
	if present(f.Primary) && f.Primary.Profile.HasLittleToEvict() {
		list = append(list, warning.LittleToEvict.With(f.Shown(f.Primary.Addr).String()))
	}
	if w := d.otherUsers(); w.Found() {
		list = append(list, w)
	}
	if f.Config.Budget.Failovers != 0 && f.AgreedLevel < ledger.LevelControl {
		if w := d.registration.registry.unsupported("failover-budget", ledger.LevelControl); w.Found() {
			list = append(list, w)
		}
	}
	if w := d.losses().ofAnyMachine(); w.Found() && !d.losses().ofPrimary().Found() {
		list = append(list, w)
	}
	list = slices.Concat(list, d.roll.Faults(), d.roll.Delays())
	return d.forecast().risks(f.Clashes(list))
}

func (d *diagnosis) forecast() forecast { return forecast{d.fleet, d.owner, d.rehearsal} }

func (d *diagnosis) losses() losses { return losses{d.fleet, d.owner, d.rehearsal, d.chooser, d.roll} }

// slowPrimary warns if the primary's slow fsyncs delay every write, and a replica has a much faster disk.
func (d *diagnosis) slowPrimary() (none warning.Warning) {
	f := d.fleet
	var faster []string
	for _, s := range f.Replicas {
		if present(s) && s.LinkUp && s.Priority != 0 && s.Profile.SyncsMuchFaster(&f.Primary.Profile) {
			faster = append(faster, f.Shown(s.Addr).String())
		}
	}
	if len(faster) == 0 || !present(f.Primary) || f.Failover() != nil {
		return none
	}
	limit := strconv.FormatInt(syncset.SlowDelay.Milliseconds(), 10)
	return warning.SlowPrimary.With(limit, warning.List(faster, ", ", strings.Clone))
}

// noLiveness warns of a server to which the recovery time does not apply.
func (d *diagnosis) noLiveness() (none warning.Warning) {
	for s := range d.fleet.Servers {
		if why := s.LivenessGap(); why != "" {
			return warning.NoLiveness.With(d.fleet.Shown(s.Addr).String(), why)
		}
	}
	return none
}

// otherUsers warns if a failover would change who can log in, or what they may do.
func (d *diagnosis) otherUsers() (none warning.Warning) {
	f := d.fleet
	if f.Failover() != nil || !slices.ContainsFunc(f.Replicas, (*observe.Server).HasOtherUsers) {
		return none
	}
	equals := d.chooser.Choose(0, false).Equals()
	equals = slices.DeleteFunc(equals, func(s *observe.Server) bool { return !s.HasOtherUsers() })
	if len(equals) == 0 {
		return none
	}
	return warning.OtherUsers.With(warning.List(equals, ", ", func(s *observe.Server) string {
		return f.Shown(s.Addr).String()
	}))
}

// undone reports a REPLICAOF that was reverted. The fleet is sound again, so this is not among the mistakes, which
// raise alerts.
func (d *diagnosis) undone() (none warning.Warning) {
	switch f, u := d.fleet, d.fleet.Undone(); {
	case u == nil:
		return none
	case u.Upstream == ledger.Addr{}:
		return warning.PromotionUndone.With(f.Shown(u.Server).String(), f.Name)
	default:
		return warning.FollowUndone.With(u.Upstream.String(), f.Shown(u.Server).String())
	}
}

// run logs the problems that have lasted for warnAfter, and repeats them every hour. While the primary is down, an
// obstacle to its failover is logged sooner, and every minute.
func (d *diagnosis) run() {
	f := d.fleet
	if !f.Timer.Due(d.lookAt) {
		return
	}
	d.lookAt = env.Beat(f.Now, lookEvery)
	f.Timer.At(d.lookAt)
	note := func(w warning.Warning, after, every time.Duration) {
		if f.Warnings.Lasts(w, f.Now, after, every) {
			f.Warn(w)
		}
	}
	d.roll.Update()
	obstacle := d.obstacle()
	if obstacle.Found() && f.Primary.Down() {
		note(obstacle.About(f.Primary.Label()+" would not be failed over:"), lookEvery, time.Minute)
	} else if obstacle.Found() {
		note(obstacle.About(f.Primary.Label()+" would not be failed over:"), warnAfter, time.Hour)
	}
	d.hasOwnObstacle = obstacle.Found() && !f.Standing.Obstacle().Found()
	d.census.look(f.Now)
	list := slices.Concat(d.mistakes(), d.clusterRemarks(), d.outsiders.Uncounted(), archiveWarnings(f))
	if w := d.outsiders.Rival(); w.Found() {
		list = append(list, w.About(f.Primary.Label()+" would be failed over some seconds late:"))
	}
	for s := range f.Visible {
		if w := s.Troubles.First(); w.Found() {
			list = append(list, w.About(s.Label()))
		}
	}
	for _, p := range f.Peers {
		if w := p.Troubles.First(); w.Found() && p.Member() {
			list = append(list, w.About(p.Label()))
		}
	}
	for _, w := range list {
		note(w, warnAfter, time.Hour)
	}
	f.Warnings.Sweep(f.Now)
}
