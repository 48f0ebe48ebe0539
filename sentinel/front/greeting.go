package front

import (
	"bytes"
	"slices"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// handshake is a session's part of the handshake in package keep.
type handshake struct {
	awaits   awaited
	hasTerms bool
	unsent   []byte
	answer   []byte // This much of the present answer has come.

	outcome keep.Outcome
	frames  keep.Decoder // The session keeps those of its last server until these have a checkpoint.
}

// awaited is what a handshake waits for.
type awaited uint8

const (
	awaitsInvitation awaited = iota // The state is sent only to a server that knows sessions. Any other would run it.
	awaitsOutcome
	awaitsState
	awaitsAcceptance
	awaitsCheckpoint
)

// newHandshake begins with the greeting. Every server that knows links knows terms.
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

// takeAnswer takes bytes of the handshake, and returns those that follow its end.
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

// endOfRecovery follows the state of a session that has lost its server.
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

// takeState collects the state that the session's last receipt has, and sends it back.
func (h *handshake) takeState(b []byte) (rest []byte) {
	n := min(len(b), int(h.outcome.StateBytes)-len(h.answer))
	h.answer = append(h.answer, b[:n]...)
	if len(h.answer) == int(h.outcome.StateBytes) {
		h.awaits, h.unsent = awaitsAcceptance, append(h.answer, endOfRecovery...)
		h.answer = nil
	}
	return b[n:]
}

// takeFirstFrames holds the replies back until the session has a checkpoint of its new server.
func (s *session) takeFirstFrames(piece []byte) error {
	frames := &s.search.frames
	replies, err := frames.Decode(piece)
	switch {
	case err != nil:
		return err
	case frames.HasCheckpoint:
		s.arrive(replies)
	case s.held.Unread() > 2*keep.CarriedMax: // A receipt's replies and a subscriber's messages have less.
		return keep.ErrFrame
	default:
		s.held.Push(&s.loop.blocks, replies)
	}
	return nil
}
