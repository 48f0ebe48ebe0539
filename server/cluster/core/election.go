package core

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/internal/backoff"
	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// election implements both sides of a failover vote: a replica's bid for its primary's slots, and a voter's answer.
type election struct {
	n *Node

	// early is set if the primary has crashed but is not yet flagged as failed; see crashWatch.
	early bool
	// startMs is when this replica will request votes, or did. It is 0 while it is not standing for election.
	startMs           clock.Instant
	rank, primaryRank int
	// epoch is the epoch in which votes were requested, or 0 before the request.
	epoch uint64
	// quorum is the number of votes that were needed at the time of the request.
	quorum int
	// vouched is set if a vote counts only if it has the Vouched mark, by which the voter confirms that the primary did
	// not keep running while this replica was down. See [validity].
	vouched         bool
	voters, deniers []*member

	// defeats counts the consecutive elections in which this replica was denied.
	defeats int
	// retryMs is the earliest time at which this replica may stand for election again.
	retryMs clock.Instant

	// obstacle is the last logged reason why this replica cannot take over.
	obstacle string
}

const (
	delayMostMs    = 500
	delayDivisor   = 30 // delayDivisor divides the node timeout to give the base delay of an election, up to delayMostMs.
	emptyDelayMs   = 500
	attemptLeastMs = 2000
	defeatsMax     = 16 // defeatsMax caps how often defeats double the pause between elections.
)

func (e *election) reset() { *e = election{n: e.n} }

func (e *election) step() {
	n, primary := e.n, e.n.myself.primary
	manual := n.handover.ready
	if !n.role.mayLead() {
		return
	}
	early := !manual && n.crashWatch.mayStand()
	automatic := primary != nil && (primary.is(wire.Failed) || early) && !n.settings.NoFailover
	if primary == nil || !automatic && !manual || n.settings.Pinned {
		// Abandon the election, or after the next failure this replica would wait for it to expire. The epoch is kept for the
		// log.
		*e = election{n: n, epoch: e.epoch}
		return
	}
	// Losing an election held before the primary was flagged as failed must not delay the regular one.
	if early != e.early {
		*e = election{n: n, early: early}
	}
	if obstacle := e.unfit(); obstacle != "" && !manual {
		e.blocked(obstacle)
		return
	}
	if n.now.Ms < e.retryMs {
		return
	}
	attemptMs := e.attemptMs()
	if e.startMs == 0 || n.now.msSince(e.startMs) > 2*attemptMs {
		e.schedule(manual)
	}
	switch {
	case e.epoch == 0:
		e.ask(manual)
	case n.now.msSince(e.startMs) > attemptMs:
		// Matched by Valkey's test suite: "Failover attempt expired".
		e.blocked("Failover attempt expired.")
	case len(e.voters) >= e.needed():
		n.note(Notice, "This replica has won the election of epoch %d, and is the primary now", e.epoch)
		n.myself.epoch = max(n.myself.epoch, e.epoch)
		n.role.takeOver()
	}
}

// needed returns the number of votes that win. It never falls during a bid: a voter that drops out of this node's
// roster may have a successor that is not in the roster yet.
func (e *election) needed() int { return max(e.quorum, e.n.electionQuorum()) }

// persistent reports whether a denied election is retried soon, whatever the reason for the denial. That holds before a
// crashed primary is flagged as failed, and for takeovers from a restarted primary. In those cases the voters often
// have not seen the crash yet, or have only just started.
func (e *election) persistent() bool { return e.early || e.n.handover.automatic }

func (e *election) attemptMs() int64 {
	if e.persistent() {
		return attemptLeastMs
	}
	return max(2*e.n.settings.NodeTimeoutMs, attemptLeastMs)
}

func (e *election) blocked(obstacle string) {
	if obstacle != e.obstacle {
		e.obstacle = obstacle
		e.n.note(Notice, "This replica cannot take over. %s", obstacle)
	}
}

// unfit returns why this replica must not start an automatic election, or "".
func (e *election) unfit() string {
	n, s := e.n, &e.n.settings
	switch {
	case !n.validity.allows():
		return "Its link has been down for longer than cluster-replica-validity-factor allows."
	case n.myself.offset == 0 && s.NoEmptyFailover:
		return "It has no data, and cluster-replica-no-failover is if-empty."
	case n.myself.wouldLoseData():
		return "It has no data, and another replica has."
	}
	return ""
}

// wouldLoseData reports whether the replica m is empty while a sibling with data could take over.
func (m *member) wouldLoseData() bool {
	return m.offset == 0 && slices.ContainsFunc(m.primary.replicas, (*member).couldTakeOver)
}

// precedes reports whether replica m ranks ahead of o in an election: by offset, then priority, then ID.
func (m *member) precedes(o *member) bool {
	return cmp.Or(cmp.Compare(o.offset, m.offset), cmp.Compare(m.priority, o.priority), byID(m, o)) < 0
}

// ranks counts the elections that go before this replica's: rank counts its better siblings, and primaryRank the other
// failed shards with a smaller shard ID.
func (e *election) ranks() (rank, primaryRank int) {
	n, me := e.n, e.n.myself
	for _, m := range me.primary.replicas {
		if !m.is(wire.NoFailover) && m.precedes(me) {
			rank++
		}
	}
	abandonedMs := n.settings.NodeTimeoutMs * n.settings.ValidityFactor
	for _, m := range n.members {
		abandoned := abandonedMs > 0 && n.now.msSince(m.failedMs) > abandonedMs
		awaitsElection := m.is(wire.Failed) && !abandoned || e.early && m.gone() && !m.is(wire.Failed)
		if awaitsElection && m.votes() && len(m.replicas) > 0 && m.shard < me.shard {
			primaryRank++
		}
	}
	return rank, primaryRank
}

// unrivaled reports whether this replica can request votes without delay: it ranks first, and every sibling has seen
// the primary fail, so the siblings' offsets are final.
func (e *election) unrivaled() bool {
	me := e.n.myself
	unaware := func(m *member) bool { return m != me && !m.is(wire.PrimaryFailed) }
	rank, primaryRank := e.ranks()
	return rank == 0 && primaryRank == 0 && me.offset > 0 && !slices.ContainsFunc(me.primary.replicas, unaware)
}

func (e *election) delayMs() int64 { return min(e.n.settings.NodeTimeoutMs/delayDivisor, delayMostMs) }

// postpone delays the vote request in proportion to how much this replica's ranks have worsened.
func (e *election) postpone() {
	rank, primaryRank := e.ranks()
	rank, primaryRank = max(rank, e.rank), max(primaryRank, e.primaryRank)
	e.startMs = e.startMs.AddMs(int64(2*(rank-e.rank)+primaryRank-e.primaryRank) * e.delayMs())
	e.rank, e.primaryRank = rank, primaryRank
}

func (e *election) schedule(manual bool) {
	n, me := e.n, e.n.myself
	*e = election{n: n, early: e.early, startMs: n.now.Ms, defeats: e.defeats}
	switch {
	case manual:
	case e.unrivaled():
		// Matched by Valkey's test suite: "This is the best ranked replica and can initiate the election immediately".
		n.note(Notice, "This is the best ranked replica and can initiate the election immediately.")
	default:
		e.startMs = e.startMs.AddMs(e.delayMs() + n.below(e.delayMs()))
		if me.offset == 0 {
			e.startMs += emptyDelayMs
		}
		e.postpone()
	}
	// Matched by Valkey's test suite: "Start of election delayed for … milliseconds (rank #…, primary rank #…, offset …)".
	n.note(Notice, "Start of election delayed for %d milliseconds (rank #%d, primary rank #%d, offset %d).",
		e.startMs-n.now.Ms, e.rank, e.primaryRank, me.offset)
	n.bus.inform(func(m *member) bool { return m.primary == me.primary })
}

// ask requests votes in a new epoch, once it is this replica's turn.
func (e *election) ask(manual bool) {
	n := e.n
	unrivaled := e.unrivaled()
	if !manual {
		e.postpone()
	}
	if n.now.Ms < e.startMs {
		if !unrivaled && !manual {
			return
		}
		// Matched by Valkey's test suite: "Myself become the best ranked replica, initiate the election immediately".
		n.note(Notice, "Myself become the best ranked replica, initiate the election immediately.")
	}
	n.currentEpoch++
	e.epoch = n.currentEpoch
	e.startMs = n.now.Ms
	e.quorum = n.electionQuorum()
	n.promise()
	n.note(Notice, "Asking for votes in epoch %d, to replace the claim of epoch %d", e.epoch, n.myself.primary.epoch)
	m := n.bus.message(wire.AuthRequest)
	e.vouched = !manual && n.validity.needsVouching()
	m.Marks.Set(wire.Vouched, e.vouched)
	switch {
	case e.early:
		m.Marks |= wire.Early
	case manual || unrivaled: // An unrivaled replica asks at once, so a voter may get the request before the FAIL message.
		m.Hints |= wire.ForceAck
	}
	n.bus.broadcast(m)
}

// acknowledged counts a vote: once for each voter, and only for the epoch that it was cast in.
func (e *election) acknowledged(voter *member, m *wire.Message) {
	if e.vouched && !m.Marks.Has(wire.Vouched) {
		e.blocked("It has had no link since its start, and a voter runs a server that cannot vouch for its data.")
		return
	}
	if e.epoch != 0 && m.CurrentEpoch == e.epoch && voter.votes() && !slices.Contains(e.voters, voter) {
		e.voters = append(e.voters, voter)
	}
}

// denied counts a denial, and abandons the election once it cannot reach a majority, as after a split vote. The next
// election follows a random pause that doubles, so that candidates stop colliding and a hopeless candidate does not use
// up epochs.
func (e *election) denied(voter *member, d wire.Denial) {
	n := e.n
	worthRepeating := d.Reason.Passing() || e.persistent()
	if e.epoch == 0 || d.Epoch != e.epoch || !worthRepeating || slices.Contains(e.deniers, voter) {
		return
	}
	e.deniers = append(e.deniers, voter)
	possible := 0
	for _, m := range n.members {
		takesPart := m.votes() && !m.is(wire.Failed) && (!e.early || n.crashWatch.votesEarly(m))
		mayYetVote := takesPart && !slices.Contains(e.deniers, m)
		if mayYetVote || slices.Contains(e.voters, m) {
			possible++
		}
	}
	if possible < e.needed() {
		n.note(Notice, "Too many votes were denied in epoch %d; another election follows", e.epoch)
		pauseMs := backoff.After(min(e.defeats, defeatsMax), 2*TickMs, e.attemptMs())
		*e = election{n: n, early: e.early, defeats: e.defeats + 1, retryMs: n.now.inMs(1 + n.below(pauseMs))}
	}
}

// overtaken abandons this replica's election if another primary, by, has reached the election's epoch, so that the next
// election can begin at once.
func (e *election) overtaken(by *member) {
	if e.epoch != 0 && by.epoch >= e.epoch {
		// Matched by Valkey's test suite: "Failover election in progress for epoch", "Resetting the election".
		e.n.note(Warning, "Failover election in progress for epoch %d is too late: node %s has reached epoch %d. Resetting "+
			"the election.", e.epoch, by, by.epoch)
		e.reset()
	}
}

// vote answers candidate's vote request on l, the link that carried it, since the other link may be down. A denial is
// sent only if the candidate supports AuthNack.
func (e *election) vote(l *link, candidate *member, m *wire.Message) {
	n := e.n
	if candidate.primary == n.myself {
		n.handover.bidMs = n.now.Ms
	}
	if !n.myself.votes() {
		return
	}
	reason, why := e.objection(candidate, m)
	if reason == 0 {
		n.lastVoteEpoch = n.currentEpoch
		n.promise()
		ack := n.bus.message(wire.AuthAck)
		ack.Marks |= m.Marks & wire.Vouched
		n.bus.send(l, ack)
		n.note(Notice, "Voting for %s in epoch %d", candidate, n.currentEpoch)
		return
	}
	// Matched by Valkey's test suite: "Failover auth denied to".
	n.note(Warning, "Failover auth denied to %s in epoch %d: %s", candidate, m.CurrentEpoch, why)
	if reason == wire.StaleClaim {
		n.claims.correct(candidate, n.newerOwner(nil, &m.Slots, m.ConfigEpoch))
	}
	if candidate.is(wire.ReadsNack) {
		nack := n.bus.message(wire.AuthNack)
		nack.Denial = wire.Denial{Epoch: m.CurrentEpoch, Reason: reason}
		n.bus.send(l, nack)
	}
}

// objection returns why candidate's request m gets no vote. reason is 0 if the vote is granted.
func (e *election) objection(candidate *member, m *wire.Message) (reason wire.Reason, why string) {
	n := e.n
	forceAck := m.Hints&wire.ForceAck != 0
	early := m.Marks.Has(wire.Early)
	switch {
	case n.detector.warmingUp():
		return wire.NotSafe, "this node has only just started"
	case m.CurrentEpoch < n.currentEpoch:
		return wire.OldEpoch, fmt.Sprintf("the cluster has reached epoch %d", n.currentEpoch)
	case n.lastVoteEpoch >= n.currentEpoch:
		return wire.AlreadyVoted, "this node has given its vote of that epoch"
	case candidate.is(wire.Primary):
		return wire.IsPrimary, "it is not a replica"
	case candidate.primary == nil:
		return wire.UnknownPrimary, "its primary is unknown here"
	case !forceAck && !early && !candidate.primary.is(wire.Failed):
		return wire.PrimaryUp, "its primary has not failed"
	case candidate.primary == n.myself && (n.now.Deciding || n.claims.misinformed(candidate)):
		return wire.AlreadyVoted, "a slot move of its shard is being completed" // This reason makes the candidate retry soon.
	case m.Marks.Has(wire.Vouched) && candidate.outlived:
		return wire.NotSafe, "it was down while its primary still ran"
	case !forceAck && candidate.wouldLoseData():
		return wire.NotSafe, "it has no data, and another replica has"
	}
	if owner := n.newerOwner(nil, &m.Slots, m.ConfigEpoch); owner != nil {
		// Matched by Valkey's test suite: " epoch … > reqConfigEpoch".
		return wire.StaleClaim, fmt.Sprintf("a slot of node %s has epoch (%d) > reqConfigEpoch (%d)",
			owner, owner.epoch, m.ConfigEpoch)
	}
	if why := n.crashWatch.objection(candidate, m); early && why != "" {
		return wire.PrimaryUp, why
	}
	return 0, ""
}
