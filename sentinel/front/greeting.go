package front

import (
	"bytes"
	"slices"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// handshake is the state of a session's KEEPSESSION handshake with a server. Package keep defines the protocol.
type handshake struct {
	awaits   awaited
	hasTerms bool
	unsent   []byte
	// answer is the part of the server's current answer that has arrived so far.
	answer []byte

	outcome keep.Outcome
	// frames decodes the new server's output. It replaces session.frames only when the handshake is complete, so that a
	// failed attempt loses nothing that the last server sent.
	frames keep.Decoder
}

// awaited says which message a handshake expects next from the server.
type awaited uint8

const (
	// awaitsInvitation expects the OK to RESUME. The session's state is sent only after it, because a server without kept
	// sessions would run the state as ordinary commands.
	awaitsInvitation awaited = iota
	// awaitsOutcome expects the keep.Outcome of a recovery: how many request bytes the lost server has run.
	awaitsOutcome
	// awaitsState expects the session's saved state, whose length the preceding keep.Outcome has given.
	awaitsState
	// awaitsAcceptance expects the OK with which the server accepts the session.
	awaitsAcceptance
	// awaitsCheckpoint expects the server's first report of consumed input (checkpoint), which completes a handshake that
	// asked for crash recovery (keep.Terms).
	awaitsCheckpoint
)

// newHandshake returns a handshake whose KEEPSESSION greeting is ready to send. hasTerms adds keep.Terms, which ask the
// server to make the session recoverable after a crash. Every server that supports multiplexed links understands them.
func (s *session) newHandshake(hasTerms bool) handshake {
	h, word := handshake{hasTerms: hasTerms}, keep.Resume
	if s.frames.State == nil {
		h.awaits, word = awaitsAcceptance, keep.New
	}
	if !hasTerms {
		h.unsent = resp.AppendCommand(nil, keep.Command, keep.Version, word)
		return h
	}
	terms := keep.Terms{WaitMs: s.loop.dispatcher.port.coveredWait().Milliseconds(), Sent: s.doubtful}
	if r := s.search.recovery; r != nil {
		question := r.question
		if question.WaitMs > 0 {
			question.WaitMs -= min(uint64((s.loop.now - s.anchoredAt).Milliseconds()), question.WaitMs-1)
		}
		h.awaits, terms.Recovery = awaitsOutcome, &question
	}
	h.unsent = terms.Greeting(word)
	return h
}

func (h *handshake) appendNext(b []byte, limit int) []byte {
	n := min(limit, len(h.unsent))
	b, h.unsent = append(b, h.unsent[:n]...), h.unsent[n:]
	return b
}

// takeAnswer consumes the server's handshake bytes from b, and returns any bytes that follow the handshake.
func (s *session) takeAnswer(b []byte) (rest []byte) {
	for len(b) > 0 && s.phase == greeting {
		var err error
		switch h := &s.search.handshake; h.awaits {
		case awaitsState:
			b = h.takeState(b)
		case awaitsCheckpoint:
			b, err = nil, s.takeFirstFrames(b)
		default:
			b, err = s.takeLine(b)
		}
		if err != nil {
			s.fail(err)
			return nil
		}
	}
	return b
}

func (s *session) takeLine(b []byte) (rest []byte, err error) {
	h := &s.search.handshake
	line, rest, isWhole := bytes.Cut(b, []byte("\n"))
	h.answer = append(h.answer, line[:min(len(line), refusalBytesMax-len(h.answer))]...)
	if !isWhole && len(h.answer) < refusalBytesMax {
		return nil, nil
	}
	answer := string(h.answer) + "\n"
	h.answer = nil
	switch {
	case h.awaits == awaitsOutcome:
		return rest, s.takeOutcome(answer)
	case answer != keep.OK:
		return nil, refusalOf(answer)
	case h.awaits == awaitsInvitation:
		h.awaits, h.unsent = awaitsAcceptance, s.frames.State
	case h.hasTerms:
		h.awaits = awaitsCheckpoint
	default:
		s.arrive(nil)
	}
	return rest, nil
}

// endOfRecovery is the request that marks the end of the session's state, in a handshake that recovers from a crash.
var endOfRecovery = resp.AppendCommand(nil, keep.Command)

func (s *session) takeOutcome(answer string) error {
	h := &s.search.handshake
	outcome, ok := keep.ParseOutcome(answer)
	switch {
	case !ok:
		return refusalOf(answer)
	case outcome.Ran > uint64(s.requests.Unread()):
		return keep.ErrUnproven
	case outcome.StateBytes > 0:
		h.awaits = awaitsState
	default:
		h.awaits, h.unsent = awaitsAcceptance, slices.Concat(s.frames.State, s.search.recovery.replay, endOfRecovery)
	}
	h.outcome = outcome
	return nil
}

// takeState collects from b the session's state, which the new server found in the session's last receipt (replicated
// progress record). The state is a script of commands such as SELECT. Once complete, it is queued to be sent back for
// the server to run.
func (h *handshake) takeState(b []byte) (rest []byte) {
	n := min(len(b), int(h.outcome.StateBytes)-len(h.answer))
	h.answer = append(h.answer, b[:n]...)
	if len(h.answer) == int(h.outcome.StateBytes) {
		h.awaits, h.unsent = awaitsAcceptance, append(h.answer, endOfRecovery...)
		h.answer = nil
	}
	return b[n:]
}

// takeFirstFrames decodes the new server's first frames. It holds their replies back until a checkpoint arrives, which
// completes the handshake.
func (s *session) takeFirstFrames(piece []byte) error {
	frames := &s.search.frames
	replies, err := frames.Decode(piece)
	switch {
	case err != nil:
		return err
	case frames.HasCheckpoint:
		s.arrive(replies)
	case s.held.Unread() > 2*keep.CarriedMax:
		// A valid recovery never sends this much: it has only the replies saved for the session, and a subscriber's missed
		// messages.
		return keep.ErrFrame
	default:
		s.held.Push(&s.loop.blocks, replies)
	}
	return nil
}
