package mux

import (
	"cmp"
	"encoding/binary"
	"time"
)

// Responder is a server's part in watching a link. It sends nothing before the first ping, so a front port that knows
// no pings gets no pong. The zero value is ready for use.
type Responder struct {
	// Delay is the link's present round trip. A congested path may be silent for that long without losing a packet.
	Delay time.Duration

	last             Ping
	heardAt, sweptAt time.Duration
	// silence is the time since bytes have arrived, and sincePong that since a pong was sent. Both leave out the time for
	// which the server has not looked.
	silence, sincePong time.Duration
	// owedPongs counts the pings of a padding, which are answered together.
	owedPongs int

	isCutOff bool
	// takesChallenges is set if the front port answers them.
	takesChallenges bool
	// challenge is the number of the last one. isChallenged is set if it was sent after the link was last found silent.
	challenge    uint32
	isChallenged bool
}

// Hear records that bytes have arrived. It challenges a link that is cut off, and reports that.
func (r *Responder) Hear(o *Outbox, now time.Duration) (hasSent bool) {
	r.heardAt, r.silence = now, 0
	if !r.HoldsInput() || r.isChallenged {
		return false
	}
	r.challenge++
	r.isChallenged = true
	o.Challenge(r.challenge)
	return true
}

// TakeAnswer handles a frame of KindChallenge, and reports whether it ends the holding of input.
func (r *Responder) TakeAnswer(f *Frame) (isBack bool) {
	r.takesChallenges = true
	if !r.isChallenged || f.Value != r.challenge {
		return false
	}
	r.isCutOff, r.isChallenged = false, false
	return true
}

// Unreachable returns the silence from which the link is cut off.
func (r *Responder) Unreachable() time.Duration {
	return cmp.Or(r.last.Unreachable, unpingedMax) + r.Delay
}

// HoldsInput reports whether requests wait for the answer to a challenge.
func (r *Responder) HoldsInput() bool { return r.isCutOff && r.takesChallenges }

// Answer handles a frame of KindPing.
func (r *Responder) Answer(o *Outbox, f *Frame) {
	ping := Ping{
		Name:        f.Name(),
		Period:      duration(binary.BigEndian.Uint32(f.Bytes[nameBytes:])),
		Unreachable: duration(binary.BigEndian.Uint32(f.Bytes[nameBytes+4:])),
	}
	r.owedPongs++
	if ping.Period == 0 && r.owedPongs < PaddingPongs {
		return
	}
	r.last = ping
	for ; r.owedPongs > 0; r.owedPongs-- {
		r.pong(o)
	}
}

func (r *Responder) pong(o *Outbox) {
	o.buf = appendHeader(o.buf, KindPong, 0, milliseconds(r.silence))
	r.sincePong = 0
}

// HasName reports whether the front port has given the link this name.
func (r *Responder) HasName(name uint64) bool { return name != 0 && r.last.Name == name }

// Sweep must be called several times a second. If a ping is overdue, it sends a pong anyway, and reports that. The
// front port learns from it whether its pings are lost or only queued behind requests, and TCP gets something to be
// acknowledged.
func (r *Responder) Sweep(o *Outbox, now time.Duration) (hasSent bool) {
	step := min(now-r.sweptAt, sweepGapMax)
	r.sweptAt = now
	if r.last.Name == 0 {
		return false
	}
	r.sincePong += step
	r.silence += min(step, now-r.heardAt)
	if o.Len() > pongBacklogMax || r.sincePong < r.last.Period {
		return false
	}
	r.pong(o)
	return true
}

// IsCutOff reports whether the front port may be gone, given how long TCP has had no acknowledgement. It is due after
// each Sweep. A link stays cut off until its front port has answered a challenge or, if it knows none, is heard again.
func (r *Responder) IsCutOff(unacknowledged time.Duration) bool {
	isSilent := max(unacknowledged, r.silence) >= r.Unreachable()
	r.isCutOff = isSilent || r.HoldsInput()
	r.isChallenged = r.isChallenged && !isSilent
	return r.isCutOff
}

// IsDead reports whether TCP's keepalive, which probes after the time idle, would have ended the link by now. The
// kernel sends no probes while pongs are unacknowledged. It would send none while data is, either.
func (r *Responder) IsDead(o *Outbox, unacknowledged, idle time.Duration) bool {
	return idle > 0 && unacknowledged > 0 && r.isCutOff && r.silence >= 2*idle && !o.hasDataInFlight()
}
