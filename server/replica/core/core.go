package core

import (
	"fmt"
	"time"
)

// State is the state of the link to the primary, spelled as ROLE shows it.
type State string

// The states, in the order in which a connection goes through them.
const (
	Connect    State = "connect" // waiting for the next connection attempt
	Connecting State = "connecting"
	Handshake  State = "handshake"
	Sync       State = "sync"
	Connected  State = "connected"
)

// Position is the replication id and offset at which the primary takes a snapshot.
type Position struct {
	ID     string // empty if the primary sent none
	Offset int64  // -1 if the primary counts no offsets
}

// Own is the replica's own state and settings, as passed to each Step.
type Own struct {
	// ID and Second are the current and the previous replication id.
	ID, Second string
	Offset     int64
	// Idle is the number of bytes just before Offset that change no data, such as PINGs.
	Idle int64
	// Heard is when stream bytes last arrived, in Unix seconds.
	Heard int64
	// Empty is set if the server has no keys.
	Empty bool
	// Keep is replica-keep-data-seconds: how long the replica refuses a full sync from a primary that has lost data.
	Keep time.Duration
	// Strict is set in strict mode.
	Strict bool
	// Promised is set in strict mode if the data records an in-sync set. Strict mode then decides whether a full sync may
	// replace the data, without a time limit or heuristics, and the field Keep does not apply.
	Promised bool
}

// Replica is the state machine for following one primary, from one REPLICAOF to the next.
type Replica struct {
	// primary is the primary's address, for log messages.
	primary string
	state   State
	// resumes is set if the replica may ask for a partial resync from its current offset.
	resumes bool
	// legacy is set if the primary counts no offsets, as after SYNC.
	legacy bool
	// copy is the position of the full sync in progress.
	copy  Position
	tried time.Duration
	// copyAt is when the primary announced the latest full sync.
	copyAt time.Duration
	guard  lossGuard

	// mayReturn says that the replica may resume the stream if the pending full sync fails; see Lost.MayReturn.
	mayReturn bool

	// failed is set when a full sync, or the stream after it, fails. It is cleared when a stream ends without a fault.
	failed bool
	// brief counts the consecutive streams that ended within retryRefused of their connection attempt. In strict mode,
	// failed handshakes count too.
	brief int
	// copies counts the snapshots that were loaded since a stream last ran for steadyAfter. All were of the history
	// copiedID: a restore begins another one, and needs a full sync from every healthy replica.
	copies   int
	copiedID string
	// tookCopy is set if the current connection has begun a full sync.
	tookCopy bool
	// failedSyncs is the count of FailedSyncs. A snapshot of a new history resets it.
	failedSyncs int
	// streamAt is when the latest stream began.
	streamAt time.Duration

	// own, now and out are the inputs and the output of the current Step.
	own Own
	now time.Duration
	out []Action
}

// New returns the state machine for following primary. resumes says that the server's history may be part of the
// primary's, so that a partial resync is worth trying.
func New(primary string, resumes bool) *Replica {
	return &Replica{primary: primary, state: Connect, resumes: resumes}
}

// Restarted is like New, for a server that has restarted with data from this same primary. From the start, it refuses a
// full sync that would lose that data; see lossGuard.
func Restarted(primary string) *Replica {
	r := New(primary, true)
	r.guard.followed = true
	return r
}

// State returns the state of the link.
func (r *Replica) State() State { return r.state }

// Resumes reports whether the replica may ask for a partial resync. Otherwise it needs a full sync.
func (r *Replica) Resumes() bool { return r.resumes }

// Returns reports whether the replica is going back to its primary's stream, with the data it has, because a full sync
// that was meant to repair that data has failed.
func (r *Replica) Returns() bool { return r.mayReturn && r.resumes }

// CopyAt returns when the primary announced the latest full sync.
func (r *Replica) CopyAt() time.Duration { return r.copyAt }

// Legacy reports whether the primary counts no offsets.
func (r *Replica) Legacy() bool { return r.legacy }

// Step handles ev, which happened at now, and returns the actions to carry out.
func (r *Replica) Step(ev Event, own Own, now time.Duration) []Action {
	r.own = own
	r.now = now
	r.out = nil
	switch ev := ev.(type) {
	case Dialing:
		r.state, r.tried = Connecting, now
	case Met:
		r.state = Handshake
	case Answered:
		r.answered(ev)
	case Opened:
		r.opened(ev)
	case Cleared:
		r.resumes, r.mayReturn = false, false
	case Copied:
		r.legacy = r.legacy || r.copy.ID == ""
		r.resumes = !r.legacy
		r.countCopy()
	case Streams:
		r.streamAt = now
		r.guard = lossGuard{followed: true}
	case CaughtUp:
		r.state = Connected
	case Lost:
		r.lost(ev)
	}
	return r.out
}

func (r *Replica) do(a Action) { r.out = append(r.out, a) }

func (r *Replica) note(format string, args ...any) { r.do(Note{Text: fmt.Sprintf(format, args...)}) }

func (r *Replica) warn(format string, args ...any) {
	r.do(Note{Warning: true, Text: fmt.Sprintf(format, args...)})
}

// answered handles the primary's reply to PSYNC.
func (r *Replica) answered(ev Answered) {
	r.legacy = ev.Verdict == OldCopy
	r.mayReturn = r.mayReturn && !r.resumes // Resuming after a failed repair is tried only once.
	switch {
	case ev.Verdict == GoOn && !r.resumes:
		// Resuming would leave this server with only part of the data.
		r.do(Leave{Why: "the primary continues a history that this replica does not have"})
	case ev.Verdict == GoOn:
		// Matched by Valkey's tests: "Successful partial resynchronization".
		r.note("Successful partial resynchronization: the stream resumes")
		if ev.CatchesUp {
			r.state = Sync
		}
		if ev.Place.ID == "" || ev.Place.ID == r.own.ID {
			r.do(Resume{})
			return
		}
		r.note("The primary's history continues under the id %s", ev.Place.ID)
		r.do(Resume{ID: ev.Place.ID})
	case r.refusedBefore(ev.Place):
		r.do(Leave{Why: reborn})
	default:
		if !r.resumes {
			r.note("No data to resume a partial resynchronization from")
		}
		r.state = Sync
		r.copy = ev.Place
		r.copyAt = r.now
		r.tookCopy = true
		r.do(Take{})
	}
}

// The time between the starts of two connection attempts. retryRefused applies if the primary refused the replica, or
// full syncs fail repeatedly. retryServed applies if the link worked, and is short because the backlog may not keep the
// missing bytes for long. Longer waits leave the replica without data after the fault is fixed, so only backOff
// adds any.
const (
	retryRefused = time.Second
	retryServed  = 20 * time.Millisecond
)

// briefMax is how many replication streams in a row may end right after they began before that counts as a refusal, as
// when the primary takes no acknowledgements from the replica's user.
const briefMax = 20

// urgentTries is how many failed handshakes in a row are retried at once in strict mode, where writes wait for the
// replica. One fails after a failover, when the sentinels disconnect the new primary's clients.
const urgentTries = 5

// lost handles the end of a connection, and schedules the next attempt.
func (r *Replica) lost(ev Lost) {
	if r.isSteady(r.now) {
		r.copies = 0
	}
	wait, pause := retryRefused, r.backOff(ev)
	switch {
	case r.state == Sync, ev.Corrupt: // Either case costs the primary another full sync.
		if !r.failed {
			wait = retryServed
		}
		r.failed = true
	case r.state == Connected:
		r.failed = false
		r.brief++
		if r.now-r.tried >= retryRefused {
			r.brief = 0
		}
		if r.brief <= briefMax {
			wait = retryServed
		}
	default:
		if ev.Silent {
			// Matched by Valkey's tests: the whole text.
			r.warn("Timeout connecting to the PRIMARY")
		}
		if r.own.Promised {
			r.brief++
			if r.brief <= urgentTries {
				wait = retryServed
			}
		}
	}
	if ev.Followed {
		r.resumes = !r.legacy && !ev.Corrupt
		r.mayReturn = !r.legacy && ev.MayReturn
	} else if r.mayReturn && r.state == Sync {
		r.warn("The repair has failed. This replica keeps its data, and returns to its primary's stream")
		r.resumes, wait = true, 0
		pause = 0
	}
	r.state = Connect
	r.do(Retry{After: max(wait-(r.now-r.tried), pause)})
}
