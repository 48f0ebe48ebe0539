package env

import (
	"slices"
	"strconv"
	"time"

	"valkey/internal/backoff"
	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

const (
	// RetryDelay is how long to wait before a failed Propose or Confirm is tried again.
	RetryDelay    = 100 * time.Millisecond
	retryDelayMax = 10 * time.Second
	// refusalsMax is how many entries in a row the ledger must refuse for a Proposer to count as stuck.
	refusalsMax = 5
	// confirmFresh is how soon the answer to a Confirm must come to be trusted. It is the group's shortest election
	// timeout.
	confirmFresh = 500 * time.Millisecond
)

// Standing is this sentinel's status in its group, the sentinels that share one Raft log. The I/O code in package
// sentinel supplies it.
type Standing struct {
	// Formed is set if a group exists, and this sentinel holds its state.
	Formed bool
	// Leader is the id of the Raft leader; "" if none is known.
	Leader string
	// InContact is set if a leader with a majority was heard lately, so that the group can decide.
	InContact bool
	// Steady is set if all voters are present and no vote is moving to another member, so that a voter may safely be
	// replaced.
	Steady bool
	// Needed is set if the group has no majority without this sentinel.
	Needed bool
	// Successor is set if the group has replaced an earlier group, and has several voters.
	Successor bool
	// Group is the group's id, in hexadecimal.
	Group string
	// Pledged is set if this sentinel has promised to join Group, which may or may not have formed yet.
	Pledged bool
	// Removed is set if an operator has removed this sentinel from the group. It joins again when its process restarts.
	Removed bool
	// Halted is set if the Raft log has entries that this release cannot read.
	Halted bool
	// DiskSlow is set if fsyncs of the Raft log are slow enough to delay decisions.
	DiskSlow bool
	// DiskStuck is set if a write to the Raft log hangs.
	DiskStuck bool
	// Behind is set if this sentinel's disk keeps it from applying what the group agrees.
	Behind bool

	// PeersLogIn is set if every link to another sentinel is authenticated, and has been since the start.
	PeersLogIn bool
	// OtherDisksStuck is set if a majority of the group answers, but stores no entries.
	OtherDisksStuck bool
	// Need is how many sentinels it takes to form a group; 0 if that is not known yet.
	Need int
	// Known is how many sentinels that may join are known, this one included.
	Known int
	// Members are the ids of the group's voters and learners.
	Members []string
	// Learners are the members without a vote.
	Learners []string
	// Silent are the members that have not been heard for some seconds, not even through a relay.
	Silent []string
	// Gaps are the missing links between members that are running.
	Gaps []Gap

	// Zone is this sentinel's availability-zone.
	Zone string
	// Expiry says which of this sentinel's certificates expires first, if any is due for renewal.
	Expiry outlook.Expiry
	// Certificates counts how often this sentinel has loaded its certificates, so that a reload can be noticed.
	Certificates uint64
}

// Gap says that the member with the id To does not hear the member From directly.
type Gap struct{ From, To string }

// Has reports whether a sentinel is a member.
func (s Standing) Has(id string) bool { return slices.Contains(s.Members, id) }

// Obstacle returns why this sentinel could not get a decision from its group now, or the zero Warning if it could.
func (s Standing) Obstacle() (w warning.Warning) {
	switch {
	case s.Removed:
		return warning.Removed.With()
	case s.Halted:
		return warning.NewerLog.With()
	case s.DiskStuck:
		return warning.DiskStuck.With()
	case s.OtherDisksStuck:
		return warning.OtherDisksStuck.With()
	case s.Formed && s.InContact:
		return w
	case s.Formed && s.DiskSlow:
		return warning.SlowElection.With()
	case s.Formed:
		return warning.NoLeader.With()
	case s.Pledged:
		return warning.Joining.With()
	case s.Need == 0:
		return warning.NoServer.With()
	case s.Need == 1 && s.Known == 1:
		return warning.Listening.With()
	}
	return warning.NoGroup.With(strconv.Itoa(s.Need), strconv.Itoa(s.Known))
}

// Leads reports whether this sentinel leads a group that can decide.
func (e *Env) Leads() bool { return e.Standing.Leader == e.ID && e.Standing.InContact }

// Propose offers records to the group as one entry; then is called with the outcome.
func (e *Env) Propose(then func(error), records ...ledger.Record) {
	id := e.Number()
	e.awaited[id] = then
	e.Do(Propose{ID: id, Data: ledger.Encode(records...)})
}

// Confirm asks the group to confirm that this sentinel has applied everything that is agreed, and calls then with the
// outcome. A confirmation that takes confirmFresh or longer is requested again, since the group may have elected
// another leader and acted meanwhile.
func (e *Env) Confirm(then func(error)) {
	id, asked := e.Number(), e.Now
	e.awaited[id] = func(err error) {
		if err == nil && e.Now-asked >= confirmFresh {
			e.Confirm(then)
		} else {
			then(err)
		}
	}
	e.Do(Confirm{ID: id})
}

// ProbeDisk asks for a durable write to the disk of the group's log, and calls then with the outcome.
func (e *Env) ProbeDisk(then func(error)) {
	id := e.Number()
	e.awaited[id] = then
	e.Do(ProbeDisk{ID: id})
}

// Answered passes the outcome of the Propose, Confirm or ProbeDisk with the given id to its callback.
func (e *Env) Answered(id uint64, err error) {
	if then := e.awaited[id]; then != nil {
		delete(e.awaited, id)
		then(err)
	}
}

// Proposer proposes the entries about one primary, one at a time.
//
// Its users do not remember what they have proposed. Whenever it is Ready they compare what is agreed with what they
// observe, and offer the difference. So an entry that was lost, refused or overtaken needs no handling but a pause.
type Proposer struct {
	Env *Env
	// Timer is fired when the outcome of a proposed entry is known, so that the code that uses this Proposer runs again.
	Timer *Timer
	// Name is the primary's name.
	Name string

	pending bool
	// changes counts the ledger records applied to this primary. If it has not grown by the time a proposed entry's
	// outcome arrives, the ledger refused that entry.
	changes int
	// refusals counts the entries in a row that the ledger has refused.
	refusals int
	retryAt  time.Duration
}

// Ready reports whether an entry may be offered now.
func (p *Proposer) Ready() bool {
	return !p.pending && p.Env.Standing.InContact && p.Timer.Due(p.retryAt)
}

// Pending reports whether an entry awaits its outcome.
func (p *Proposer) Pending() bool { return p.pending }

// Stuck reports whether the ledger keeps refusing what is offered.
func (p *Proposer) Stuck() bool { return p.refusals >= refusalsMax }

// Pause makes Ready report false for the duration d; 0 ends an earlier pause.
func (p *Proposer) Pause(d time.Duration) { p.retryAt = p.Env.Now + d }

// Changed records that the ledger's state of the primary has changed. It ends the backoff after refusals, since a
// refused record may be valid by now.
func (p *Proposer) Changed() {
	p.changes++
	if p.refusals > 0 {
		p.refusals, p.retryAt = 0, 0
	}
}

// Offer proposes records as one entry.
func (p *Proposer) Offer(records ...ledger.Record) {
	p.pending = true
	before := p.changes
	p.Env.Propose(func(err error) {
		p.pending = false
		if err != nil {
			p.Pause(RetryDelay)
		} else if p.changes == before {
			p.Pause(backoff.After(p.refusals, RetryDelay, retryDelayMax))
			p.refusals++
			if p.refusals == refusalsMax {
				p.Env.Log(warning.ProposalsRefused.With(p.Name))
			}
		}
		p.Timer.Touch()
	}, records...)
}
