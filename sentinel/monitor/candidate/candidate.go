// Package candidate chooses the replica to promote, from the classes of package classify. It is pure.
//
// Start reading at Chooser.Choose: exclude decides which replicas may be promoted, compare ranks them, and pick weighs
// that rank against their rehearsals.
package candidate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/internal/backoff"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// evidenceMax is how many of the considered replicas a ledger entry lists.
	evidenceMax = 256
	// pauseMin and pauseMax bound the backoff between failovers that promote no replica; see [Chooser.Failed].
	pauseMin = time.Second
	pauseMax = 10 * time.Second
)

// The reasons for excluding a replica that the code compares; other reasons are plain literals. All are stored in the
// ledger and shown by HISTORY.
const (
	eligible     = ""
	down         = "s_down"
	disconnected = "disconnected"
	silent       = "no recent PONG"
	staleInfo    = "no recent INFO"
	loading      = "it loads its data"
	emptied      = "it restarted without its data"
	incomplete   = "it could not run a command of the primary"
)

// plain rewords the reason for a replica's exclusion for a SENTINEL reply or an error, so that it contains none of
// stock Sentinel's flags. Scripts search replies for those flags, and would take a replica's flag for the primary's.
func plain(excluded string) string {
	switch excluded {
	case down:
		return "does not answer"
	case disconnected:
		return "has no connection"
	}
	return excluded
}

// Chooser chooses candidates for one fleet, and paces the attempts that find none or fail.
type Chooser struct {
	fleet  *observe.Fleet
	survey *classify.Survey
	owner  *insync.Owner
	// ballot has the replicas that the last Choose considered. It is reused, so that checking a healthy fleet allocates
	// nothing.
	ballot []entry

	// failures counts the failovers in a row that promoted no replica.
	failures int
	// failedAt is when the last failover that promoted no replica ended.
	failedAt time.Duration
	retryAt  time.Duration
	// thenBest was the best candidate at failedAt. The backoff is cut short when another becomes the best.
	thenBest ledger.Copy
}

// entry is a replica that Choose has considered, with the reason why it is excluded, or eligible.
type entry struct {
	*classify.Server
	excluded string
}

// Choice is the result of Choose. It is valid until the next call of Choose.
type Choice struct {
	// Best is the replica to promote; nil if none can be.
	Best *classify.Server
	// Waiting is set if a replica that might qualify has not answered yet.
	Waiting bool
	// Unsure is set if a synced replica is absent and may have more data than Best, which is empty or has lost its
	// replication id.
	Unsure bool

	// Unfit is set by [Choice.Only] to the reason why the operator's target cannot be promoted.
	Unfit string

	fleet  *observe.Fleet
	ballot []entry
	// origin is the old server of a move, which is a candidate only as an operator's target.
	origin entry
	// admitted is the reason for exclusion shared by the replicas among which Best was chosen. It is the constant
	// eligible, unless Best had to be taken from excluded replicas as a last resort.
	admitted string
	// strict is set if the candidates are the members of an in-sync set.
	strict bool
}

// New makes a chooser.
func New(f *observe.Fleet, v *classify.Survey, o *insync.Owner) *Chooser {
	return &Chooser{fleet: f, survey: v, owner: o}
}

// Choose ranks the replicas, and returns the best that may be promoted. Only INFO that was sent at or after since
// counts; pass 0 to learn whether there is a candidate at all, without waiting for fresh INFO. force drops the need to
// prove that a replica has the primary's data.
func (c *Chooser) Choose(since time.Duration, force bool) Choice { return c.choose(since, force, 0) }

// Foresee returns the choice that would be made if the primary fell silent now. That takes down-after, by when a link
// that is down already may have been down for too long.
func (c *Chooser) Foresee() Choice {
	f := c.fleet
	if f.Primary.Down() {
		return c.Choose(0, false)
	}
	return c.choose(0, false, f.Config.Timers().Silence())
}

// choose is Choose for a failover that begins after delay.
func (c *Chooser) choose(since time.Duration, force bool, delay time.Duration) (choice Choice) {
	replicas := c.survey.Replicas
	furthest := c.fleet.Primary.ReplOffset
	syncedAbsent := false
	for _, s := range replicas {
		if s.Role == observe.RoleReplica && s.Lineage != classify.None {
			furthest = max(furthest, s.Offset)
		}
	}
	c.ballot, choice.fleet = c.ballot[:0], c.fleet
	for n := range replicas {
		s := &replicas[n]
		if s.IsOrigin() {
			choice.origin = entry{s, cmp.Or(c.unavailable(s, since), c.exclude(s, furthest, force, delay))}
		}
		if s.IsOld() || s.Hidden && (!s.Remembered || s.Stranger && s.LinkUp) {
			// Skip a server that SENTINEL replies leave out, if the group does not remember it as a synced replica or it is
			// linked to another fleet.
			continue
		}
		why := cmp.Or(c.unavailable(s, since), c.exclude(s, furthest, force, delay))
		expected := entry{s, why}.expected()
		absent := expected || why == disconnected || why == down || why == silent
		choice.Waiting, syncedAbsent = choice.Waiting || expected, syncedAbsent || absent && s.Remembered
		c.ballot = append(c.ballot, entry{s, why})
	}
	choice.ballot = c.ballot
	choice.strict = c.owner.Situation.Promised()
	choice.Best = choice.pick()
	if choice.Best == nil && (force || c.survey.RebornEmpty()) {
		choice.admitted = incomplete
		choice.Best = choice.pick()
	}
	if choice.Best == nil && (force || c.nothingIsLeft()) {
		choice.admitted = emptied
		choice.Best = choice.pick()
	}
	if best := choice.Best; best != nil && syncedAbsent && (best.Blank || rank(best) >= ledger.HistoryLost) {
		choice.Unsure, choice.Waiting = true, true
	}
	return choice
}

// Only narrows the choice to an operator's target; the zero address leaves it unchanged. The target need not have the
// best priority or offset, but any other exclusion still applies, since ignoring it would cost data.
func (c Choice) Only(target ledger.Addr) Choice {
	f := c.fleet
	if target == (ledger.Addr{}) {
		return c
	}
	if c.origin.Server != nil && f.Same(c.origin.Addr, target) {
		c.ballot = []entry{c.origin}
	}
	n := slices.IndexFunc(c.ballot, func(e entry) bool { return f.Same(e.Addr, target) })
	switch {
	case f.Same(target, f.Address()):
		return Choice{Unfit: "it is the primary"}
	case n < 0:
		known := warning.List(c.ballot, ", ", func(e entry) string { return f.Shown(e.Addr).String() })
		return Choice{Unfit: "it is not among the known replicas (" + cmp.Or(known, "none") + ")"}
	}
	e := c.ballot[n]
	serves := f.Primary.Answers() && !f.Primary.Down() && f.Primary.Role == observe.RolePrimary
	if c.Best != nil && e.excluded == c.admitted {
		e.excluded = outranked(e.Server, c.Best)
	}
	if e.excluded == eligible && serves && !(e.Follows && e.LinkUp) {
		e.excluded = "it is not linked to the primary"
	}
	only := Choice{Waiting: e.expected(), Unfit: plain(e.excluded), ballot: []entry{e}}
	if e.excluded == eligible {
		only.Best = e.Server
		only.Waiting = c.Unsure
		only.Unsure = c.Unsure
	}
	return only
}

// Furthest chooses again, ranking offset before priority. In strict mode writes wait for the other in-sync replicas,
// and one that is ahead of the new primary would need a full sync before it could acknowledge anything.
func (c Choice) Furthest() Choice {
	for _, e := range c.ballot {
		if c.Best == nil || e.excluded != c.admitted || e.Avoided > c.Best.Avoided {
			continue
		}
		if cmp.Or(compareData(e.Server, c.Best), cmp.Compare(c.Best.End(), e.End()), compare(e.Server, c.Best)) < 0 {
			c.Best = e.Server
		}
	}
	return c
}

// Fittest chooses again if Best could not hold the primary's data (see [observe.Profile.Shortfall]) and a replica in
// [Choice.Equals] could. It is meant for a planned failover, in which the candidate catches up first, so that its
// offset does not matter.
func (c Choice) Fittest() Choice {
	fits := func(s *observe.Server) bool { return s.Profile.Shortfall(&s.Fleet.Primary.Profile) == "" && s.LinkUp }
	equals, primary := c.Equals(), &c.Best.Fleet.Primary.Profile
	if c.Best.Profile.Shortfall(primary) == "" || !slices.ContainsFunc(equals, fits) {
		return c
	}
	c.Best = nil
	for n, e := range c.ballot {
		switch {
		case !slices.Contains(equals, e.Server.Server):
		case !fits(e.Server.Server):
			c.ballot[n].excluded = "it " + cmp.Or(e.Profile.Shortfall(primary), "is not linked to the primary")
		case c.Best == nil || compare(e.Server, c.Best) < 0:
			c.Best = e.Server
		}
	}
	return c
}

// Without excludes the candidates for which matches is true, and chooses again. SENTINEL HISTORY shows reason for them.
func (c Choice) Without(reason string, matches func(*observe.Server) bool) Choice {
	for n, e := range c.ballot {
		if e.excluded == c.admitted && matches(e.Server.Server) {
			c.ballot[n].excluded = reason
		}
	}
	c.Best = c.pick()
	return c
}

// All reports whether every candidate matches.
func (c Choice) All(matches func(*observe.Server) bool) bool {
	differs := func(e entry) bool { return e.excluded == c.admitted && !matches(e.Server.Server) }
	return !slices.ContainsFunc(c.ballot, differs)
}

// Equals returns the candidates that differ from Best at most in their offset, Best included. Any of them may be the
// best by the time the primary dies.
func (c Choice) Equals() (list []*observe.Server) {
	for _, e := range c.ballot {
		isAsFit := c.Best != nil && e.excluded == c.admitted && e.Avoided == c.Best.Avoided
		if isAsFit && compareData(e.Server, c.Best) == 0 && e.Priority == c.Best.Priority {
			list = append(list, e.Server.Server)
		}
	}
	return list
}

// expected reports whether the replica's exclusion is temporary, so that it is worth waiting for: its INFO is stale, it
// is loading, or it has not been connected to yet.
func (e entry) expected() bool {
	return e.excluded == staleInfo || e.excluded == loading || e.excluded == disconnected && e.InfoAt == 0
}

// unavailable returns why s cannot be judged or promoted at the moment, for example because it is down or its INFO is
// stale. Otherwise it returns eligible.
func (c *Chooser) unavailable(s *classify.Server, since time.Duration) string {
	f := c.fleet
	infoAge := 3 * f.Timings.InfoPeriod
	if f.Primary.Down() {
		infoAge = 5 * f.Timings.PingPeriod
	}
	switch {
	case s.Down():
		return down
	case !s.Ready():
		return disconnected
	case f.Now-s.LastGood > 5*f.Timings.PingPeriod:
		return silent
	case s.Priority == 0 && (!s.Profile.Missed || c.owner.Situation.Promised()):
		return "priority 0"
	case s.InfoAt == 0, f.Now-s.InfoAt > infoAge, s.InfoAsked < since, s.Troubles[observe.AskingInfo].Found():
		return staleInfo
	case s.Loading:
		return loading
	}
	return eligible
}

// exclude returns why the available replica s must not be promoted, or eligible. furthest is the highest known
// replication offset, and delay is the time until the failover.
func (c *Chooser) exclude(s *classify.Server, furthest uint64, force bool, delay time.Duration) string {
	if c.owner.Situation.Promised() {
		return c.owner.Exclusion(s.Server) // In strict mode only membership of the in-sync set counts.
	}
	f, outage := c.fleet, time.Duration(0)
	if p := f.Primary; p.Down() {
		outage = f.Now - p.DownSince
		if p.Role == observe.RoleReplica {
			// A primary that has turned into a replica stopped serving at that moment, long before it was marked down for it.
			outage = max(outage, f.Now-p.RoleSince)
		}
	}
	tookOver := s.ByHand || s.Server == c.survey.Successor() || force && s.Remembered
	unproven, lag := s.Proof == classify.None, furthest-min(s.End(), furthest)
	switch {
	case s.Role == observe.RolePrimary && !tookOver:
		return "no replica"
	case !force && !s.KeepsData && delay+s.LinkDown > outage+10*f.Config.DownAfter:
		return "its link was down for too long"
	case s.MissedRestore && !force && (s.NeverLinked || c.restoreHasSpread()):
		return "it missed a restore"
	case !force && c.owner.LeftBehind(s.Server):
		return "it missed the end of strict mode"
	case unproven && s.Blank:
		return emptied
	case unproven && !(force && (s.Follows || s.Remembered)):
		return "another history"
	case f.Failover() != nil && s.RoleEpoch > f.Failover().Epoch:
		return "it obeyed a newer epoch" // The next failover attempt gets an epoch above this server's.
	case !force && f.Config.MaxLagBytes != 0 && lag > f.Config.MaxLagBytes:
		return "it lags"
	case s.Priority == 0:
		return incomplete
	}
	return eligible
}

// restoreHasSpread reports whether a replica is known to have received the data of the last restore from a backup.
// Until then the restore has not succeeded, and a replica that kept running may take over with the data from before it.
func (c *Chooser) restoreHasSpread() bool {
	return c.fleet.Agreed != nil && len(c.fleet.Agreed.Synced) > 0
}

// compare orders candidates, the best first. Stock Sentinel's order (priority, offset, run id) applies only among those
// with the same proof of their data.
func compare(a, b *classify.Server) int {
	byAddress := 0
	if a.NeverLinked && b.NeverLinked {
		// After a power cut every server has a new random run id, so break the tie by address instead.
		byAddress = a.Addr.Compare(b.Addr)
	}
	return cmp.Or(
		compareData(a, b),
		cmp.Compare(a.Priority, b.Priority),
		compareKeys(a, b), cmp.Compare(b.End(), a.End()), byAddress,
		last(a.RunID == "", b.RunID == ""), strings.Compare(strings.ToLower(a.RunID), strings.ToLower(b.RunID)))
}

// compareKeys orders candidates without a known replication id, whose offsets say little, by their number of keys. A
// server that the ledger does not remember as synced comes last, as it may have missed a failover.
func compareKeys(a, b *classify.Server) int {
	if rank(a) < ledger.HistoryLost {
		return 0
	}
	return cmp.Or(last(!a.Remembered, !b.Remembered), cmp.Compare(b.Keys, a.Keys))
}

// compareData is the first part of compare: the criteria that outweigh both priority and offset.
func compareData(a, b *classify.Server) int {
	return cmp.Or(
		last(a.Role == observe.RoleReplica, b.Role == observe.RoleReplica), // A server that is already a primary comes first.
		last(a.Blank, b.Blank),
		last(a.Refuses(), b.Refuses()),
		cmp.Compare(rank(a), rank(b)))
}

// last compares two booleans so that true sorts after false.
func last(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// rank grades the evidence that s has the primary's data; lower is better. From best to worst: s has the latest
// replication id, s has an older id, the sentinels have other grounds to trust its data, there is no evidence.
func rank(s *classify.Server) int {
	if s.Proof == classify.None {
		return ledger.HistoryLost + 1
	}
	return s.Proof
}

// nothingIsLeft reports whether promoting an empty replica loses nothing: all replicas that the group remembers as
// synced have come back empty, and the primary kept nothing on its disk. If the group remembers no replica, the primary
// must have been empty.
func (c *Chooser) nothingIsLeft() bool {
	f, p := c.fleet, c.fleet.Agreed
	if p == nil || p.Durable {
		return false
	}
	if len(p.Synced) == 0 {
		return f.Primary.InfoAt != 0 && f.Primary.Keys == 0 && f.Primary.RunID == p.RunID
	}
	return !slices.ContainsFunc(p.Synced, func(s ledger.Copy) bool {
		return !slices.ContainsFunc(c.ballot, func(e entry) bool { return e.excluded == emptied && f.Same(e.Addr, s.Addr) })
	})
}

// Evidence returns the considered replicas, for a ledger entry: at most evidenceMax, always including Best.
func (c Choice) Evidence() (list []ledger.Seen) {
	for _, e := range c.ballot {
		if c.Best != nil && e.excluded == c.admitted {
			e.excluded = outranked(e.Server, c.Best)
			switch {
			case e.excluded != eligible || compare(e.Server, c.Best) >= 0:
			case e.Avoided > c.Best.Avoided:
				e.excluded = FailedRehearsal
			default:
				e.excluded = "it is behind" // compare prefers this replica, so it lost in Choice.Furthest, by its offset.
			}
		}
		seen := ledger.Seen{
			Addr: e.Addr, History: max(0, e.Proof), Priority: max(0, e.Priority), Offset: e.End(), RunID: e.RunID,
			Excluded: e.excluded,
		}
		if len(list) < evidenceMax {
			list = append(list, seen)
		} else if e.Server == c.Best {
			list[0] = seen
		}
	}
	return list
}

// outranked returns why s lost to best, if priority and offset do not explain that; else eligible.
func outranked(s, best *classify.Server) string {
	switch {
	case s.Role != best.Role:
		return "another is the primary already"
	case s.Blank != best.Blank:
		return emptied
	case s.Refuses() && !best.Refuses():
		return "it refused an order"
	}
	return eligible
}

// Obstacle is why no replica would be promoted if the primary failed now.
func (c *Chooser) Obstacle() (w warning.Warning) {
	f, best := c.fleet, c.Foresee().Best
	switch {
	case f.FollowsOld():
		return warning.MovingIn.With()
	case best != nil && best.Refuses() && best.RefusedPromotion:
		return warning.PromotionRefused.With(best.Troubles[observe.Ordering].About(f.Shown(best.Addr).String()).String())
	case best != nil:
		return w
	case len(c.ballot) == 0:
		return warning.NoReplica.With()
	}
	return warning.NoCandidate.With(warning.List(c.ballot, "; ", func(e entry) string {
		why := plain(e.excluded)
		if trouble := e.Troubles.First(); trouble.Found() {
			why += " (" + trouble.String() + ")"
		}
		return f.Shown(e.Addr).String() + " " + why
	}))
}

// Spoiled reports whether there is no candidate because a replica failed to run a command from the primary. Unlike a
// replica that is down or has priority 0, that is easy for an operator to miss.
func (c *Chooser) Spoiled() bool {
	choice := c.Choose(0, false)
	return choice.Best == nil && slices.ContainsFunc(choice.ballot, func(e entry) bool { return e.excluded == incomplete })
}

// Failed records a failover that promoted no replica, and doubles the backoff before the next. Without any candidate,
// the backoff may grow to twice failover-timeout, since a new candidate cuts it short. tried is false if another
// sentinel ran the failover and found no candidate: this sentinel's candidate then counts as new.
func (c *Chooser) Failed(tried bool) {
	f := c.fleet
	best := c.Choose(0, false).Best
	limit := pauseMax
	c.thenBest = (ledger.Copy{})
	if best == nil {
		limit = max(limit, 2*f.Config.FailoverTimeout)
	} else if tried {
		c.thenBest = ledger.Copy{Addr: best.Addr, RunID: best.RunID}
	}
	c.failedAt = f.Now
	c.retryAt = f.Now + backoff.After(c.failures, pauseMin, limit)
	c.failures++
}

// Reset forgets the failed attempts.
func (c *Chooser) Reset() { c.failures, c.retryAt = 0, 0 }

// Retrying reports whether the last failover promoted no replica.
func (c *Chooser) Retrying() bool { return c.failures > 0 }

// NextAttempt is the earliest time for an automatic failover, and whether there is a candidate for it.
func (c *Chooser) NextAttempt() (at time.Duration, hasCandidate bool) {
	best := c.Choose(0, false).Best
	if best != nil && c.thenBest != (ledger.Copy{Addr: best.Addr, RunID: best.RunID}) {
		return min(c.retryAt, c.failedAt+pauseMin), true
	}
	return c.retryAt, best != nil
}
