package mux

// This file keeps a request from running after an outage in which its client has given up; see the package comment.

// AllowChallenges tells the server that the front port answers frames of KindChallenge. The server must have announced
// that it knows them.
func (o *Outbox) AllowChallenges() { o.Challenge(0) }

// Challenge sends a server's challenge, or the front port's answer, which repeats the number.
func (o *Outbox) Challenge(number uint32) { o.buf = appendHeader(o.buf, KindChallenge, 0, number) }

// heldInput is what has arrived for a stream while its link was cut off. The stream's window bounds it.
type heldInput struct {
	bytes    []byte
	hasEnded bool
}

// Hold keeps received bytes from the stream's reader if the link of r holds its input, and reports whether it does.
func (s *Stream) Hold(r *Responder, b []byte) (isHeld bool) {
	if s.held == nil && !r.HoldsInput() {
		return false
	}
	if s.held == nil {
		s.held = new(heldInput)
	}
	s.held.bytes = append(s.held.bytes, b...)
	return true
}

// HoldEnd keeps a frame of KindEnd behind the held bytes, and reports whether there are any.
func (s *Stream) HoldEnd() (isHeld bool) {
	if s.held != nil {
		s.held.hasEnded = true
	}
	return s.held != nil
}

// Release returns the held bytes and whether the end has followed them, unless the link of r still holds its input. It
// is due when Responder.TakeAnswer says so, and after a migration.
func (s *Stream) Release(r *Responder) (b []byte, hasEnded bool) {
	held := s.held
	if held == nil || r.HoldsInput() {
		return nil, false
	}
	s.held = nil
	return held.bytes, held.hasEnded
}

// DropHeld discards the held input of a stream that is closed or lost.
func (s *Stream) DropHeld() { s.held = nil }
