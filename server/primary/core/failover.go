package core

import (
	"fmt"
	"slices"
	"strings"

	"valkey/internal/clock"
)

// FailoverState is the progress of a FAILOVER command, spelled as INFO shows it.
type FailoverState string

// The states of a FAILOVER.
const (
	NoFailover     FailoverState = "no-failover"
	WaitingForSync FailoverState = "waiting-for-sync"
	HandingOver    FailoverState = "failover-in-progress"
)

// failoverLookMs is the polling interval of a failover that waits for a replica.
const failoverLookMs = 100

// Failover is the state of a FAILOVER command, which hands the primary's role to a replica. It waits, with writes
// paused, until a replica has the whole stream. The zero value means that no failover is running.
type Failover struct {
	// BySentinel is set if a sentinel has ordered the failover.
	BySentinel bool

	// Host and Port are the target's address. Host is "" while any replica will do.
	Host string
	Port int
	// Force hands over at the timeout even if the target has not caught up.
	Force bool
	// EndMs is when the wait times out, or 0 for never.
	EndMs clock.Instant

	state FailoverState
	// asked is set once REPLCONF GETACK has been sent to the replicas.
	asked bool
	// from and to are the stream offsets at which the REPLCONF GETACK sent to the replicas begins and ends.
	from, to int64
}

// Candidate is a replica that may take over.
type Candidate struct {
	Host string
	Port int
	// Ack is the offset that the replica has acknowledged.
	Ack int64
}

// Decision is what the caller of [Failover.Next] must do next in a failover.
type Decision int

// The results of [Failover.Next].
const (
	Wait         Decision = iota
	Question              // Send REPLCONF GETACK, and pass its offsets to Asked.
	HandOver              // Hand over to Host and Port, which has caught up.
	HandOverLate          // Hand over to Host and Port, because the wait has timed out and Force is set.
	GiveUp                // Abort, because the wait has timed out.
)

// State returns the progress of the failover.
func (f *Failover) State() FailoverState {
	if f.state == "" {
		return NoFailover
	}
	return f.state
}

// Begin starts waiting for a replica to catch up.
func (f *Failover) Begin() { f.state = WaitingForSync }

// Asked records the stream offsets at which the REPLCONF GETACK begins and ends. Some replicas answer it while they
// execute it, and so report the offset before it.
func (f *Failover) Asked(from, to int64) {
	f.asked = true
	f.from = from
	f.to = to
}

// NextMs returns when to call Next again if nothing else happens, or 0 if the failover is not waiting.
func (f *Failover) NextMs(nowMs clock.Instant) clock.Instant {
	if f.state != WaitingForSync {
		return 0
	}
	return nowMs + failoverLookMs
}

// Next returns the next step of the failover, given all replicas and the primary's replication offset.
func (f *Failover) Next(all []Candidate, offset int64, nowMs clock.Instant) Decision {
	if f.state != WaitingForSync {
		return Wait
	}
	if !f.asked { // Unasked, replicas acknowledge only once a second, while all writers wait.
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

// Target describes the replica that is to take over, for the log.
func (f *Failover) Target() string {
	if f.Host == "" {
		return "any replica"
	}
	return fmt.Sprintf("%s:%d", f.Host, f.Port)
}
