package core

import (
	"bytes"
	"slices"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// handshake is the state of a session's KEEPSESSION handshake with a server. Package keep defines the protocol.
type handshake struct {
	// state is what the session's last server has described. replay follows it in a recovery.
	state  *keep.State
	replay []byte

	awaits   awaited
	hasTerms bool
	unsent   []byte
	// answer is the part of the server's current answer that has arrived so far.
	answer []byte

	outcome keep.Outcome
	// frames decodes the new server's output. It replaces Session.frames only when the handshake is complete, so that a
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
	// awaitsProgress expects the server's first progress report, which completes a handshake that asked for crash recovery
	// (keep.Terms).
	awaitsProgress
	// awaitsNothing means that the handshake is complete.
	awaitsNothing
)

// greet queues the first request. terms is nil for a server that knows none.
func (h *handshake) greet(terms *keep.Terms) {
	word := keep.Resume
	if !h.state.IsKnown() {
		h.awaits, word = awaitsAcceptance, keep.New
	}
	if terms == nil {
		h.unsent = resp.AppendCommand(nil, keep.Command, keep.Version, word)
		return
	}
	if terms.Recovery != nil {
		h.awaits = awaitsOutcome
	}
	h.unsent, h.hasTerms = terms.Greeting(word), true
}

func (h *handshake) appendNext(b []byte, limit int) []byte {
	n := min(limit, len(h.unsent))
	b, h.unsent = append(b, h.unsent[:n]...), h.unsent[n:]
	return b
}

// take consumes the server's bytes. It returns the replies for the client among them, and any bytes that are left when
// the handshake is complete.
func (h *handshake) take(b []byte) (replies, rest []byte, err error) {
	for len(b) > 0 && h.awaits != awaitsNothing && err == nil {
		switch h.awaits {
		case awaitsState:
			b, err = h.takeState(b)
		case awaitsProgress:
			replies, err = h.frames.Decode(b)
			if h.frames.HasProgress {
				h.awaits = awaitsNothing
			}
			return replies, nil, err
		default:
			b, err = h.takeLine(b)
		}
	}
	return nil, b, err
}

func (h *handshake) takeLine(b []byte) (rest []byte, err error) {
	line, rest, isWhole := bytes.Cut(b, []byte("\n"))
	h.answer = append(h.answer, line[:min(len(line), RefusalBytesMax-len(h.answer))]...)
	if !isWhole && len(h.answer) < RefusalBytesMax {
		return nil, nil
	}
	answer := string(h.answer) + "\n"
	h.answer = nil
	switch {
	case h.awaits == awaitsOutcome:
		return rest, h.takeOutcome(answer)
	case answer != keep.OK:
		return nil, RefusalOf(answer)
	case h.awaits == awaitsInvitation:
		h.awaits, h.unsent = awaitsAcceptance, h.state.Script()
	case h.hasTerms:
		h.awaits = awaitsProgress
	default:
		h.awaits = awaitsNothing
	}
	return rest, nil
}

// endOfRecovery is the request that marks the end of the session's state, in a handshake that recovers from a crash.
var endOfRecovery = resp.AppendCommand(nil, keep.Command)

func (h *handshake) takeOutcome(answer string) error {
	outcome, ok := keep.ParseOutcome(answer)
	switch {
	case !ok:
		return RefusalOf(answer)
	case outcome.StateBytes > 0:
		h.awaits = awaitsState
	default:
		h.awaits, h.unsent = awaitsAcceptance, slices.Concat(h.state.Script(), h.replay, endOfRecovery)
	}
	h.outcome = outcome
	return nil
}

// takeState collects from b the session's state, which the new server found in the session's last receipt (replicated
// progress record). The state is a script of commands such as SELECT. Once complete, it is queued to be sent back for
// the server to run.
func (h *handshake) takeState(b []byte) (rest []byte, err error) {
	n := min(len(b), int(h.outcome.StateBytes)-len(h.answer))
	h.answer = append(h.answer, b[:n]...)
	if len(h.answer) < int(h.outcome.StateBytes) {
		return nil, nil
	}
	script, ok := h.state.ScriptAfter(h.answer)
	if !ok {
		return nil, errChangesMissing
	}
	h.awaits, h.unsent = awaitsAcceptance, append(script, endOfRecovery...)
	h.answer = nil
	return b[n:], nil
}
