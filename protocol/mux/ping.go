package mux

import (
	"cmp"
	"encoding/binary"
	"math"
	"time"
)

// Ping is a front port's sign of life. It also tells the server how to watch the link.
type Ping struct {
	// Name is a random secret, by which another link can have this one ended, or take its streams. It is not 0.
	Name uint64
	// Period is the time between two pings.
	Period time.Duration
	// Unreachable is how long TCP may get no acknowledgement before the link is cut off. A server of 0.7.0 ends it then.
	Unreachable time.Duration
}

const (
	nameBytes = 8
	pingBytes = nameBytes + 4 + 4 // The durations are in milliseconds.
)

func milliseconds(d time.Duration) uint32 { return uint32(min(d.Milliseconds(), math.MaxUint32)) }

func duration(ms uint32) time.Duration { return time.Duration(ms) * time.Millisecond }

// Ping sends p. The server must have announced that it knows pings.
func (o *Outbox) Ping(p Ping) {
	o.buf = binary.BigEndian.AppendUint64(appendHeader(o.buf, KindPing, 0, pingBytes), p.Name)
	o.buf = binary.BigEndian.AppendUint32(o.buf, milliseconds(p.Period))
	o.buf = binary.BigEndian.AppendUint32(o.buf, milliseconds(p.Unreachable))
}

// AppendDrop appends a frame that ends the link with that name, if the same event loop of the server has it.
func AppendDrop(b []byte, name uint64) []byte {
	return binary.BigEndian.AppendUint64(appendHeader(b, KindDrop, 0, nameBytes), name)
}

// Name returns the name of a link in a frame of KindPing or KindDrop.
func (f *Frame) Name() uint64 { return binary.BigEndian.Uint64(f.Bytes) }

// Silence returns, for a frame of KindPong, how long the server had received nothing on the link.
func (f *Frame) Silence() time.Duration { return duration(f.Value) }

// Responder is a server's part in watching a link. It sends nothing before the first ping, so a front port that knows
// no pings gets no pong. The zero value is ready for use.
type Responder struct {
	last             Ping
	heardAt, sweptAt time.Duration
	// silence is the time since bytes have arrived, and sincePong that since a pong was sent. Both leave out the time for
	// which the server has not looked.
	silence, sincePong time.Duration
	isCutOff           bool
}

// Hear records that bytes have arrived.
func (r *Responder) Hear(now time.Duration) { r.heardAt, r.silence = now, 0 }

// Answer handles a frame of KindPing.
func (r *Responder) Answer(o *Outbox, f *Frame) {
	r.last = Ping{
		Name:        f.Name(),
		Period:      duration(binary.BigEndian.Uint32(f.Bytes[nameBytes:])),
		Unreachable: duration(binary.BigEndian.Uint32(f.Bytes[nameBytes+4:])),
	}
	r.pong(o)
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

// IsCutOff reports whether the front port may be gone, given how long TCP has had no acknowledgement. The kernel of a
// stalled front port still acknowledges, so silence alone counts only after a long time. A link stays cut off until it
// is heard again, since only its input tells which clients have left meanwhile.
func (r *Responder) IsCutOff(unacknowledged time.Duration) bool {
	limit := cmp.Or(r.last.Unreachable, SilenceMax)
	r.isCutOff = unacknowledged >= limit || r.silence >= limit && (r.isCutOff || r.silence >= SilenceMax)
	return r.isCutOff
}

// IsDead reports whether TCP's keepalive, which probes after the time idle, would have ended the link by now. The
// kernel sends no probes while pongs are unacknowledged. It would send none while data is, either.
func (r *Responder) IsDead(o *Outbox, unacknowledged, idle time.Duration) bool {
	return idle > 0 && unacknowledged > 0 && r.isCutOff && r.silence >= 2*idle && !o.hasDataInFlight()
}
