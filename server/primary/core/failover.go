package core

import (
	"fmt"
	"slices"
	"strings"

	"valkey/internal/clock"
)

// FailoverState is how the handing over of a primary's role stands; the words are INFO's.
type FailoverState string

// The states.
const (
	NoFailover     FailoverState = "no-failover"
	WaitingForSync FailoverState = "waiting-for-sync"
	HandingOver    FailoverState = "failover-in-progress"
)

// failoverLookMs is the time between two looks at a failover that waits.
const failoverLookMs = 100

// Failover hands a primary's role to a replica: it waits, while writes are held back, until one has everything. The
// zero value is none.
type Failover struct {
	BySentinel bool // A sentinel has ordered it.

	Host  string // of the target, "" while any replica will do
	Port  int
	Force bool          // hand over when the time is over
	EndMs clock.Instant // of the waiting, 0 for never

	state    FailoverState
	asked    bool  // the replicas have been asked how far they are
	from, to int64 // of the stream: the question
}

// Candidate is a replica that may take over.
type Candidate struct {
	Host string
	Port int
	Ack  int64 // up to which offset it has the stream
}

// Decision is what comes next of a failover.
type Decision int

// The decisions.
const (
	Wait         Decision = iota
	Question              // ask the replicas how far they are, and say where in the stream: Asked
	HandOver              // to Host and Port, which has everything
	HandOverLate          // to Host and Port: the time is over, and that is forced
	GiveUp                // the time is over
)

// State is how it stands.
func (f *Failover) State() FailoverState {
	if f.state == "" {
		return NoFailover
	}
	return f.state
}

// Begin has it wait.
func (f *Failover) Begin() { f.state = WaitingForSync }

// Asked says which part of the stream is the question. Some replicas answer that as they read it, and so with the
// offset before it.
func (f *Failover) Asked(from, to int64) {
	f.asked = true
	f.from = from
	f.to = to
}

// NextMs is when to look again if nothing happens.
func (f *Failover) NextMs(nowMs clock.Instant) clock.Instant {
	if f.state != WaitingForSync {
		return 0
	}
	return nowMs + failoverLookMs
}

// Next decides, given all replicas and the end of the stream.
func (f *Failover) Next(all []Candidate, offset int64, nowMs clock.Instant) Decision {
	if f.state != WaitingForSync {
		return Wait
	}
	if !f.asked { // who is not asked says it once a second, while all writers wait
		return Question
	}
	if offset == f.to {
		offset = f.from
	}
	if f.EndMs > 0 && f.EndMs <= nowMs {
		if !f.Force {
			return GiveUp
		}
		f.state = HandingOver
		return HandOverLate
	}
	i := slices.IndexFunc(all, func(c Candidate) bool { return c.Ack >= offset && f.Wants(c) })
	if i < 0 {
		return Wait
	}
	f.Host = all[i].Host
	f.Port = all[i].Port
	f.state = HandingOver
	return HandOver
}

// Wants reports whether a replica may be the target.
func (f *Failover) Wants(c Candidate) bool {
	return f.Host == "" || strings.EqualFold(f.Host, c.Host) && f.Port == c.Port
}

// Target names who is to take over.
func (f *Failover) Target() string {
	if f.Host == "" {
		return "any replica"
	}
	return fmt.Sprintf("%s:%d", f.Host, f.Port)
}
