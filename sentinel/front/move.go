package front

import (
	"io"

	"valkey/frontend/keep"
	"valkey/frontend/mux"
	"valkey/internal/bytequeue"
)

// reroute follows the end of a route.
func (s *session) reroute() {
	switch {
	case s.search != nil:
		s.endTry()
		s.search.pause, s.search.trouble = dialPause, nil
		s.seek()
	case s.phase == live && s.farewell == nil:
		s.beginFarewell()
	}
	s.settle()
}

// serverClosed is told that the server has ended this session on purpose.
func (s *session) serverClosed() {
	if s.phase == greeting {
		s.serverLost(io.EOF)
		return
	}
	s.finish()
	s.settle()
}

// serverLost is told that the carrier has failed.
func (s *session) serverLost(why error) {
	if s.phase == greeting {
		s.fail(why)
	} else {
		s.move()
	}
	s.settle()
}

// move leaves a live session's server, and looks for the next if the session can continue.
func (s *session) move() {
	point, isStale := s.frames.Checkpoint, s.farewell != nil
	untaken, handedOver := s.sent-point.Taken, point.Flags.Has(keep.Moved)
	isIdle, isRecoverable := point.Flags.Has(keep.Idle) && untaken == 0, s.isRecoverable()
	switch {
	case s.endIsSent && !handedOver && (!isRecoverable || s.ending == mux.GivenUp):
		s.finish()
		return
	case untaken+point.Replay > uint64(s.requests.Retained()) || !handedOver && !isIdle && !isRecoverable:
		s.lose()
		return
	}
	s.leaveServer()
	s.phase, s.search = resting, &search{pause: dialPause}
	s.confirmAt = 0
	s.requests.Rewind()
	s.doubtful, s.struck = s.behindCheckpoint(s.doubtful), s.behindCheckpoint(s.struck)
	if isRecoverable {
		s.search.recovery = s.newRecovery(isIdle)
	}
	s.rewind()
	s.loop.dispatcher.port.stats.detached.Add(1)
	if !isIdle || point.Flags.Has(keep.Caches) || s.isBusy() {
		s.search.waitsSince = s.loop.now
	}
	if (handedOver || s.frames.Lost) && !isStale { // The sentinels are about to name the successor.
		s.search.due = s.loop.now + askPeriod
		s.loop.keepTime(s)
	} else {
		s.seek()
	}
}

// lose ends a session that cannot follow its server's successor. Only one that has had receipts was promised more.
func (s *session) lose() {
	switch {
	case s.frames.Ticket == keep.Ticket{}:
		s.loop.dispatcher.port.stats.closed.Add(1)
		s.finish()
	case s.frames.Checkpoint.Flags.Has(keep.Covered):
		s.abandon(errTooLarge)
	default:
		s.abandon(errNoAnchor)
	}
}

// recovery is what a session needs to continue from its anchor.
type recovery struct {
	question keep.Recovery
	replay   []byte // These requests complete the state.
	suspect  uint64 // Two crashes count against so many of the first bytes of the requests.
}

// newRecovery drops all that has come behind the anchor. The requests must have been rewound.
func (s *session) newRecovery(isIdle bool) *recovery {
	blocks, sent := &s.loop.blocks, s.behindCheckpoint(s.sent)
	// Requests behind a blocked command have most likely not begun, and sendable holds them back from now on.
	struck := sent
	if s.frames.Checkpoint.Flags.Has(keep.Waits) && s.requests.Unread() < aheadMax {
		struck = 0
	}
	r := &recovery{question: *keep.RecoveryOf(&s.frames), suspect: min(s.struck, struck)}
	r.question.Idle = isIdle
	r.replay = s.requests.AppendNext(nil, int(s.frames.Checkpoint.Replay))
	s.requests.Retain(blocks, 0)
	s.held.Clear(blocks)
	s.doubtful, s.struck = max(s.doubtful, sent), max(s.struck, struck)
	return r
}

// sendable is how many bytes of the requests may be sent now. Doubtful requests stay here while the command before them
// is blocked, so that a crash which they cause is not taken for one during the wait. They go if the client's end could
// not be seen behind them.
func (s *session) sendable() int {
	unread := s.requests.Unread()
	if s.blockedEnd == 0 || s.ended || unread >= aheadMax {
		return unread
	}
	return min(unread, int(s.blockedEnd-min(s.sent, s.blockedEnd)))
}

// behindCheckpoint turns a position in the input of the last server into one in that of the next. It is 0 for a
// position that the last checkpoint has passed.
func (s *session) behindCheckpoint(position uint64) uint64 {
	if taken := s.frames.Checkpoint.Taken; position > taken {
		return uint64(len(s.frames.Waiting)) + position - taken
	}
	return 0
}

func (s *session) leaveServer() {
	if s.carrier != nil {
		s.carrier.leave()
	}
	s.carrier, s.farewell = nil, nil
}

// rewind puts the command that was waiting in front of the requests that were not taken, which are unread again.
func (s *session) rewind() {
	s.sent, s.endIsSent = 0, false
	s.blockedEnd = 0
	if s.doubtful > 0 {
		s.blockedEnd = uint64(len(s.frames.Waiting))
	}
	if len(s.frames.Waiting) == 0 {
		return
	}
	var all bytequeue.Queue
	blocks := &s.loop.blocks
	all.Push(blocks, s.frames.Waiting)
	for b := s.requests.Peek(); len(b) > 0; b = s.requests.Peek() {
		all.Push(blocks, b)
		s.requests.Advance(len(b))
		s.requests.Retain(blocks, 0)
	}
	s.requests, s.frames.Waiting = all, nil
}
