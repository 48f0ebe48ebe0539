package core

import (
	"fmt"
	"time"
)

// State is how far a replica is with its primary; the words are ROLE's.
type State string

// The states, in the order in which a connection goes through them.
const (
	Connect    State = "connect" // waits for the next try
	Connecting State = "connecting"
	Handshake  State = "handshake"
	Sync       State = "sync"
	Connected  State = "connected"
)

// Position is where a copy is made in the history of its primary.
type Position struct {
	ID     string // empty if the primary named none
	Offset int64  // -1 if it counts none
}

// Own is what the server has itself at a moment.
type Own struct {
	ID, Second string // of its history, and of the one that this continues
	Offset     int64
	Idle       int64         // the last bytes before it, in which the primary only kept the link alive
	Heard      int64         // when the stream came last, in Unix seconds
	Empty      bool          // there is no data
	Keep       time.Duration // for how long data is kept that the primary has lost: replica-keep-data-seconds
	Strict     bool          // the server is in strict mode
	Promised   bool          // and its data has a set, so strict mode guards that: without a time limit or a guess
}

// Replica decides about one primary, from a REPLICAOF to the next.
type Replica struct {
	primary string // its address, for texts
	state   State
	resumes bool     // the stream can be gone on with from where the own history ends
	legacy  bool     // the primary counts no offsets
	copy    Position // that is under way
	tried   time.Duration
	copyAt  time.Duration // when the primary announced that copy
	guard   lossGuard

	mayReturn bool // see Lost.MayReturn

	failed bool // a copy has, or the stream behind it, since a stream last ended without a fault
	brief  int  // streams in a row that ended within retryRefused of their try; in strict mode, handshakes too

	own Own // of the present step
	now time.Duration
	out []Action
}

// New begins with a primary. resumes says that the server's own history may be a part of the primary's.
func New(primary string, resumes bool) *Replica {
	return &Replica{primary: primary, state: Connect, resumes: resumes}
}

// Restarted begins with the primary from which the server had got its data before it was started again.
func Restarted(primary string) *Replica {
	r := New(primary, true)
	r.guard.followed = true
	return r
}

// State is how far the replica is.
func (r *Replica) State() State { return r.state }

// Resumes reports whether the stream can be gone on with. Without that only a copy helps.
func (r *Replica) Resumes() bool { return r.resumes }

// Returns reports whether the next connection goes back to the stream after a repair that has failed.
func (r *Replica) Returns() bool { return r.mayReturn && r.resumes }

// CopyAt is when the primary announced the latest copy.
func (r *Replica) CopyAt() time.Duration { return r.copyAt }

// Legacy reports whether the primary counts no offsets.
func (r *Replica) Legacy() bool { return r.legacy }

// Step takes in what happened at time now, and says what is to be done.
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
	case Streams:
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

// answered is the primary's verdict.
func (r *Replica) answered(ev Answered) {
	r.legacy = ev.Verdict == OldCopy
	r.mayReturn = r.mayReturn && !r.resumes // there is one try
	switch {
	case ev.Verdict == GoOn && !r.resumes:
		// It would leave this server with half a data set.
		r.do(Leave{Why: "the primary continues a history that this replica does not have"})
	case ev.Verdict == GoOn:
		// Matched by Valkey's tests: "Successful partial resynchronization".
		r.note("Successful partial resynchronization: the stream resumes")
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
		r.do(Take{})
	}
}

// Tries begin so far apart: some time where the primary refused the replica or copies fail one after the other, hardly
// any where it served it, as what is missing may not be kept for long. Longer waits would spare the primary copies, and
// leave the replica without data when whatever failed is mended.
const (
	retryRefused = time.Second
	retryServed  = 20 * time.Millisecond
)

// briefMax is how many streams in a row may end at once before that counts as a refusal, as when the primary takes no
// acknowledgements from the replica's user.
const briefMax = 20

// urgentTries is how many handshakes in a row may fail at once in strict mode, where writes wait for the replica. After
// a failover one does, when the sentinels disconnect the new primary's clients.
const urgentTries = 5

// lost is the end of a connection.
func (r *Replica) lost(ev Lost) {
	wait := retryRefused
	switch {
	case r.state == Sync, ev.Corrupt: // either costs the primary another copy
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
	}
	r.state = Connect
	r.do(Retry{After: max(wait-(r.now-r.tried), 0)})
}
