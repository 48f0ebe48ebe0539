// Package rehearsal makes the connections that a failover would need while the primary still lives, and says from their
// outcome whether a server could serve as the primary. It is pure, and changes nothing on any server.
//
// Open connections hide faults: they outlive their password, their certificate and their firewall rule. A failover
// replaces nearly all of them. So in each round this sentinel visits every server: it opens a new connection, logs in,
// and queues the commands of a promotion in a transaction that it never executes (visit.go). It also tells each server
// to connect to each candidate as a replica would (inquiry.go). Whatever goes wrong is a Gap (gaps.go), with the real
// error.
//
// For example, A is the primary of B and C, all have min-replicas-to-write 1, and a firewall stands between B and C. B
// reports a timeout for C, and C for B. Obstacle (service.go) then finds that neither would have a replica without A.
//
// Start reading at Rehearsal, which says when a round runs.
package rehearsal

import (
	"cmp"
	"slices"
	"time"

	"valkey/internal/backoff"
	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// periodMin is the time between rounds of connection tests while nothing changes. It keeps their cost small compared
	// with that of the PINGs.
	periodMin = 2 * time.Minute
	// periodPerFleet, times the number of watched primaries, is the time between rounds of connection tests if that
	// exceeds periodMin. With many primaries, PINGs share wake-ups and cost less each, so the tests must be rarer to stay
	// cheap in comparison.
	periodPerFleet = 6 * time.Second
	// retryMin is the delay before connection tests are repeated after they first find a fault. It doubles with each
	// further failing round, up to periodMin.
	retryMin = 2 * time.Second
	// lookEvery is the time between two polls for changes of the servers. After a change, the connection tests run at the
	// first poll that finds no further change.
	lookEvery = time.Second
	// spacing is the least time between two routine rounds of connection tests, across all watched primaries, so that they
	// do not come in bursts.
	spacing = 100 * time.Millisecond
	// recent is how old the connection tests may be and still answer a query such as CKQUORUM. It is also the least time
	// between two rounds of tests that such queries start.
	recent = 3 * time.Second
)

// Pacer spreads the rounds of connection tests for all of a sentinel's primaries over time.
type Pacer struct {
	// Fleets is the number of watched primaries. Package monitor sets it.
	Fleets int

	// freeAt is the earliest time at which the next routine round of connection tests may begin, for any watched primary.
	freeAt time.Duration
	// askedAt is when a query such as CKQUORUM last started a round of connection tests.
	askedAt time.Duration
}

// Rehearsal tests the connections that a failover of one primary would need. It runs these tests in rounds, one at a
// time, and keeps the results. A round is due periodically, after a change of any server's process, settings, users or
// certificates, when the primary falls silent, and when an operator or a planned failover asks.
type Rehearsal struct {
	fleet  *observe.Fleet
	survey *classify.Survey
	owner  *insync.Owner
	pacer  *Pacer

	results map[*observe.Server]*result
	// running is the round of connection tests in progress; nil between rounds.
	running *round
	// began is the start time of the last completed round of connection tests.
	began time.Duration
	// reason is why the last completed round of connection tests ran.
	reason reason
	// nextAt is when the next routine round of connection tests is due; 0 if none is scheduled.
	nextAt time.Duration
	// turnAt is when the Pacer lets the next routine round of connection tests begin; 0 until that round is due.
	turnAt time.Duration
	// retry is the current delay between rounds of connection tests that find a fault; 0 if the last round found none.
	retry   time.Duration
	waiters []waiter

	changes changes
}

// reason is why a round of connection tests runs. A round for a higher value does everything that one for a lower value
// does.
type reason uint8

const (
	routine reason = iota
	// question is the reason for connection tests that a command such as CKQUORUM waits for. Such a round also waits for
	// fresh INFO.
	question
	// order is the reason for connection tests requested by REHEARSE or a planned failover. Only these also try the
	// commands of a hand-over. The sentinel may lack permission for those, and each refusal adds an entry to the server's
	// ACL LOG, so monitoring that polls CKQUORUM must not try them.
	order
)

// round is a run of connection tests in progress. cast are the servers that take part.
type round struct {
	began time.Duration
	cast  []*observe.Server
	// inquiries holds the unfinished requests to servers that they test their connections to each other.
	inquiries []*inquiry
	// visiting counts this sentinel's test connections to servers that have no result yet.
	visiting int
	reason   reason
	// infoAsked is the time from which the round needs each server's INFO; 0 if it needs none.
	infoAsked time.Duration
}

// waiter is a pending call of Await or Ask. It waits for a round of connection tests that began no earlier than the
// time since, and gives up at the deadline until.
type waiter struct {
	reason       reason
	since, until time.Duration
	then         func()
}

// New makes a rehearsal without results, in which every connection counts as untried.
func New(f *observe.Fleet, v *classify.Survey, o *insync.Owner, p *Pacer) *Rehearsal {
	return &Rehearsal{fleet: f, survey: v, owner: o, pacer: p, results: map[*observe.Server]*result{}}
}

// Update ends a round of connection tests that has all its results, begins one that is due, and marks the replicas that
// could not serve as the primary.
func (r *Rehearsal) Update() {
	f := r.fleet
	r.advance()
	if r.changes.settled(f) || r.choiceIsNear() {
		r.nextAt = f.Now
	}
	calm := r.running == nil && f.Failover() == nil && !f.Primary.Down()
	if calm && r.nextAt != 0 && f.Timer.Due(r.nextAt) && f.Timer.Due(r.turn()) {
		r.begin(routine)
	}
	r.markAvoided()
}

// choiceIsNear reports whether the primary has stopped answering since the last round of connection tests, in a fleet
// where a new round may change which replica is promoted. That round runs while the sentinels wait for down-after, so
// it delays nothing, and whichever sentinel drives the failover has current results.
func (r *Rehearsal) choiceIsNear() bool {
	f, primary := r.fleet, r.fleet.Primary
	needsReplicas := func(s *observe.Server) bool { return s.MinSync > 0 || s.Profile.ReplicasNeeded() > 0 }
	fellSilent := !isPrompt(primary) && r.running == nil && r.began <= primary.LastGood
	return fellSilent && len(f.Replicas) > 1 && slices.ContainsFunc(f.Replicas, needsReplicas)
}

// isPrompt reports whether s answers, and has not used up half of the silence that a recovery time allows it.
func isPrompt(s *observe.Server) bool {
	settings := s.Fleet.Config.Timers()
	mayBeLate := settings.RecoverWithin != 0 && s.PingSince != 0
	return s.Answers() && (!mayBeLate || !s.Fleet.Timer.Due(s.PingSince+settings.Silence()/2))
}

// Outdate makes a new round of connection tests due now, because the last results may no longer hold.
func (r *Rehearsal) Outdate() {
	r.nextAt = r.fleet.Now
	r.fleet.Timer.Touch()
}

// turn returns when the next routine round of connection tests may begin, given those of other primaries. The first
// call reserves that time with the Pacer.
func (r *Rehearsal) turn() time.Duration {
	if r.turnAt == 0 {
		r.turnAt = max(r.fleet.Now, r.pacer.freeAt)
		r.pacer.freeAt = r.turnAt + spacing
	}
	return r.turnAt
}

// Covers reports whether the results are from a round of connection tests that began no earlier than the time since. If
// not, it starts such a round, and the caller must keep polling. Covers also reports true once the deadline until has
// passed, or if a server has fallen silent; the caller must then make do with older results.
func (r *Rehearsal) Covers(since, until time.Duration) bool { return r.covers(order, since, until) }

func (r *Rehearsal) covers(why reason, since, until time.Duration) bool {
	isCovered := func() bool { return r.reason >= why && r.began >= since }
	if !isCovered() && r.running == nil {
		r.begin(why)
	}
	if isCovered() {
		return true
	}
	isSilent := func(s *observe.Server) bool { return !s.Answers() }
	return r.fleet.Timer.Due(until) || slices.ContainsFunc(r.running.cast, isSilent)
}

// Await requests a new round of connection tests. [Rehearsal.Answer] runs the callback then as soon as a round begun
// after this call has ended, or once limit has passed.
func (r *Rehearsal) Await(limit time.Duration, then func()) { r.await(order, limit, then) }

func (r *Rehearsal) await(why reason, limit time.Duration, then func()) {
	f := r.fleet
	r.waiters = append(r.waiters, waiter{why, f.Now, f.Now + limit, then})
	f.Timer.Touch()
}

// Answer runs the callbacks of Await and Ask that are due; all of them if the primary is no longer watched.
func (r *Rehearsal) Answer() {
	waiters := r.waiters
	r.waiters = nil
	for _, w := range waiters {
		if r.fleet.Timer.Stopped() || r.covers(w.reason, w.since, w.until) {
			w.then()
		} else {
			r.waiters = append(r.waiters, w)
		}
	}
}

// Ask is like Await, for a query such as CKQUORUM. But it runs the callback then at once if the connection tests have
// run recently, or if the primary is down or failing over. Across all primaries, queries start at most one round of
// tests per interval (the constant recent), so a script that asks about a hundred primaries waits for only one round.
func (r *Rehearsal) Ask(limit time.Duration, then func()) {
	f, p := r.fleet, r.pacer
	isRecent := func(t time.Duration) bool { return t != 0 && f.Now < t+recent }
	hasRecentInfo := isRecent(r.began) && r.reason != routine
	if hasRecentInfo || isRecent(p.askedAt) || f.Failover() != nil || f.Primary.Down() {
		then()
		return
	}
	p.askedAt = f.Now
	if r.running != nil {
		r.askForInfo() // That round may outlast the limit.
	}
	r.await(question, limit, then)
}

// begin starts a round of connection tests. This sentinel opens a new connection to every server that takes part, and
// asks each to test its connections to the candidates for primary.
func (r *Rehearsal) begin(why reason) {
	f := r.fleet
	now := &round{began: f.Now, cast: r.cast(), reason: why}
	r.running = now
	r.nextAt = 0
	r.turnAt = 0
	targets := targetsAmong(now.cast)
	for _, s := range now.cast {
		into := r.results[s]
		if into == nil || into.runID != s.RunID {
			into = &result{runID: s.RunID, links: map[string]link{}}
			r.results[s] = into
		}
		if q := newInquiry(s, targets, into); q != nil {
			now.inquiries = append(now.inquiries, q)
		}
		into.lookup.start(s)
		now.visiting++
		v := newVisit(s, why)
		a := env.Rehearse{Addr: s.Addr, Opening: v.commands(v.opening), Queued: v.commands(v.queued)}
		f.Rehearse(a, func(replies []env.Reply, failure string) {
			before := into.visited
			into.visited = v.read(replies, failure, before)
			if into.visited.mends(before) {
				s.NoteRefusal("", false)
			}
			now.visiting--
			f.Timer.Touch()
		})
	}
	if why != routine {
		r.askForInfo()
	}
	r.advance()
}

// askForInfo makes the running round wait for a new INFO from each of its servers.
func (r *Rehearsal) askForInfo() {
	r.running.infoAsked = r.fleet.Now
	for _, s := range r.running.cast {
		s.InfoSent = 0
	}
	r.fleet.Timer.Touch()
}

// cast lists the servers that a round of connection tests would connect to now.
func (r *Rehearsal) cast() (list []*observe.Server) {
	for s := range r.survey.Servers {
		if takesPart(s) || IsDestination(s.Server) && s.Informed() && isPrompt(s.Server) && !s.Stranger && !s.Alias {
			list = append(list, s.Server)
		}
	}
	return list
}

// takesPart reports whether s answers and belongs to the fleet. A rehearsal sends credentials to no other server.
func takesPart(s *classify.Server) bool {
	return s.Informed() && isPrompt(s.Server) && !s.Down() && !s.Hidden && !s.Stranger && (s.IsPrimary() || !s.Alias)
}

// targetsAmong returns the servers to which the others test a replication connection: the primary, and the replicas
// with the best priorities. Their number is capped, to keep the work linear in the number of servers.
func targetsAmong(cast []*observe.Server) []*observe.Server {
	rank := func(s *observe.Server) int {
		switch {
		case s.IsPrimary():
			return -1
		case IsDestination(s):
			return 1
		}
		return s.Priority
	}
	list := slices.DeleteFunc(slices.Clone(cast), func(s *observe.Server) bool { return rank(s) == 0 })
	slices.SortStableFunc(list, func(a, b *observe.Server) int { return cmp.Compare(rank(a), rank(b)) })
	return list[:min(len(list), outlook.TargetsMax)]
}

// advance moves the running round of connection tests forward. Once all results are in, it ends the round and schedules
// the next.
func (r *Rehearsal) advance() {
	now := r.running
	if now == nil {
		return
	}
	wasInquiring := len(now.inquiries) > 0
	now.inquiries = slices.DeleteFunc(now.inquiries, (*inquiry).advance)
	if wasInquiring && len(now.inquiries) == 0 && now.reason != routine {
		r.askForInfo() // The servers have tried their disks by now.
	}
	owesInfo := func(s *observe.Server) bool {
		return s.InfoAsked < now.infoAsked && s.Answers() && !s.Troubles[observe.AskingInfo].Found()
	}
	lacksInfo := slices.ContainsFunc(now.cast, owesInfo)
	if now.visiting > 0 || len(now.inquiries) > 0 || lacksInfo {
		return
	}
	r.running = nil
	r.began, r.reason = now.began, now.reason
	for s := range r.results {
		if s.Closed() {
			delete(r.results, s)
		}
	}
	pause := max(periodMin, time.Duration(r.pacer.Fleets)*periodPerFleet)
	if gaps := r.Gaps(); len(gaps) > 0 {
		r.explainHangUps(gaps)
		r.retry = backoff.Next(r.retry, retryMin, periodMin)
		pause = r.retry
	} else {
		r.retry = 0
	}
	// If nextAt is set, a change during the round has already made the next round due.
	if r.nextAt == 0 {
		r.nextAt = env.Beat(r.fleet.Now+pause, lookEvery)
	}
}

// explainHangUps requests INFO from each server that hung up on a new connection, to learn whether it is at maxclients.
func (r *Rehearsal) explainHangUps(gaps []Gap) {
	for _, g := range gaps {
		if g.Kind == warning.HungUp {
			g.To.InfoSent = 0
			r.fleet.Timer.Touch()
		}
	}
}
