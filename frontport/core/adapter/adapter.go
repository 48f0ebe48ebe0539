package adapter

import (
	"time"

	"valkey/frontend/resp"
	"valkey/internal/bytequeue"
	"valkey/protocol/keep"
)

// Shared is what the adapters of one event loop have in common. The zero value is ready for use.
type Shared struct {
	scripts scripts
	blocks  bytequeue.Pool
	// argv and text are scratch space for one request.
	argv [][]byte
	text []byte
}

// Adapter translates between one session and an old server. Its methods append to the slices that they get first: bytes
// for the server, or frames for the session. now is any monotonic time.
type Adapter struct {
	shared *Shared
	// id is the client id that the session gets on a server of the fleet.
	id    uint64
	phase phase

	arrival arrival
	input   input
	pending pending
	output  output
	state   state
	// reported is the last progress report.
	reported keep.Progress
}

type phase uint8

const (
	greeting  phase = iota // The session's first request is yet to come.
	restoring              // The requests that rebuild the session are running.
	live
	raw   // The server's output passes without frames.
	ended // The session is refused or handed over.
	lost  // The session cannot go on.
)

// New returns the adapter for a new connection. random is any random number.
func New(shared *Shared, random uint64) *Adapter {
	return &Adapter{shared: shared, id: keep.IDMin + random%(keep.IDEnd-keep.IDMin)}
}

// Report appends what is due to the session apart from replies: an answer in the handshake, or a progress report.
// isTimely says that a subscriber that arrives now has missed no message.
func (a *Adapter) Report(frames []byte, isTimely bool) []byte {
	hasReported := a.phase == live
	if a.phase < live {
		frames = a.answer(frames, isTimely)
	}
	frames = a.becomeRaw(frames)
	if now := a.progress(); a.phase == live && (now != a.reported || a.output.hasForwarded || !hasReported) {
		a.reported, a.output.hasForwarded = now, false
		return now.Append(frames)
	}
	return frames
}

// becomeRaw stops reading the replies of an opaque connection, once the requests that were understood have theirs.
func (a *Adapter) becomeRaw(frames []byte) []byte {
	if a.phase != live || !a.input.isOpaque || !a.isAnswered() {
		return frames
	}
	a.phase = raw
	return keep.AppendHeader(frames, keep.KindRaw, 0)
}

func (a *Adapter) isAnswered() bool { return a.pending.isEmpty() && !a.output.scanner.isInValue() }

func (a *Adapter) progress() keep.Progress {
	p, s := keep.Progress{Taken: a.input.taken}, &a.state
	if s.isLoggedIn {
		p.Flags |= keep.LoggedIn
	}
	if s.isTracking {
		p.Flags |= keep.Caches
	}
	switch {
	case !a.pending.isEmpty():
		p.Taken = a.pending.first().start
	case a.output.scanner.isInValue(), s.isInTransaction:
	case s.listens():
		p.Flags |= keep.Listens
	default:
		p.Flags |= keep.Idle
	}
	return p
}

// Settled returns how many leading bytes of the session's input can never go to another server, or 0 if that is open.
// A request that neither blocks nor may be repeated is answered here, or else the session is closed.
func (a *Adapter) Settled() uint64 {
	if a.pending.blocking+a.pending.repeatable > 0 {
		return 0
	}
	return a.input.taken
}

// IsLost reports whether the client's connection has to be closed.
func (a *Adapter) IsLost() bool { return a.phase == lost }

// IsAnonymous reports whether the server serves a session that has sent no login, and is no health check.
func (a *Adapter) IsAnonymous() bool {
	return a.input.hasWork && a.state.isLoggedIn && a.state.login == nil
}

// Listens reports whether the session has subscriptions.
func (a *Adapter) Listens() bool { return a.state.listens() }

// HandOver appends the frames that send the session to the next primary. It appends none unless the replies prove
// which requests have run. The caller vouches that the server's successor has all its writes, and that a subscriber
// has got all of its messages.
func (a *Adapter) HandOver(frames []byte, now time.Duration) []byte {
	if a.phase != live || a.input.isOpaque || !a.state.isMovable() || a.lacksCheckedScript() || !a.isProven() {
		return frames
	}
	r := a.state.residue(a.id)
	if !a.pending.isEmpty() {
		if timeout := a.pending.first().timeout; timeout > 0 {
			r.WaitMs = max((timeout - (now - a.pending.firstSince)).Milliseconds(), 1)
		}
	}
	p := a.progress()
	isIdle := p.Flags.Has(keep.Idle) && len(a.input.partial) == 0 && len(a.state.checked) == 0
	p.Flags = p.Flags&^(keep.Idle|keep.Listens) | keep.Moved
	a.phase = ended
	return p.Append(keep.AppendFrame(frames, keep.KindState, a.state.script(r, isIdle)))
}

// isProven reports whether all unanswered requests can go to the successor, since they have not run or may run again.
func (a *Adapter) isProven() bool {
	switch o := &a.output; {
	case a.pending.areRepeatable():
		return !o.scanner.isInValue() || !o.streams
	case a.pending.first().kind != blocks || o.withheld == nil:
		return false
	default: // A server closes the connection behind UNBLOCKED, but goes on behind REDIRECT.
		return isUnblocked(o.withheld) || a.pending.count() == 1
	}
}

// Close returns the adapter's buffers to the event loop.
func (a *Adapter) Close() { a.pending.texts.Clear(&a.shared.blocks) }

// parse returns the words of a request that has been parsed before. They are valid until the next request is.
func (s *Shared) parse(text []byte) [][]byte {
	s.argv, _, _ = new(resp.Parser).Next(text, s.argv[:0], &resp.Limits{})
	return s.argv
}
