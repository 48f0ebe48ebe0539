package strict

import (
	"cmp"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/keep"
	"valkey/server/strict/core"
)

// A slow request is a command of a session, kept by a front port, that keeps the primary busy until the sentinels
// replace it. The front port would send that command to the successor, which must not run it, or it would be replaced
// too. So the beats, which continue while the primary is busy, tell the replicas which request it is.

// Running identifies the session whose commands a primary is executing, if a proxy keeps that session across failovers.
type Running struct {
	// Session is empty while no session that a proxy keeps across failovers is executing.
	Session string
	// Number distinguishes this stretch of execution from the session's earlier and later ones.
	Number uint64
	// Request is as in keep.SlowRequest, or 0 between two requests.
	Request uint64
}

// A session is blamed once slowRequestBeats heartbeats in a row, whose periods add up to slowRequestTime, have found it
// executing without a break. The clock is no measure, since it also runs while the process is frozen.
const (
	slowRequestBeats = 3
	slowRequestTime  = timers.SilenceMin
)

// slowRequestWatch remembers what the heartbeats have found during one session's stretch of execution.
type slowRequestWatch struct {
	last Running
	// first is the first request that they have found.
	first uint64
	// beats counts them all, and requestBeats the last ones, which have found last.Request.
	beats, requestBeats int
	periods             time.Duration
}

// look records what is running at a heartbeat. period is the interval between heartbeats.
func (w *slowRequestWatch) look(now Running, period time.Duration) {
	if now.Session != w.last.Session || now.Number != w.last.Number {
		*w = slowRequestWatch{}
	}
	if now.Request != w.last.Request {
		w.requestBeats = 0
	}
	w.last, w.first = now, cmp.Or(w.first, now.Request)
	w.beats++
	w.requestBeats++
	w.periods += period
}

// slowRequest returns what the next heartbeat blames. namesRequest is false for a replica that understands only the
// session.
func (w *slowRequestWatch) slowRequest(namesRequest bool) keep.SlowRequest {
	slow := keep.SlowRequest{Session: w.last.Session, Request: w.last.Request}
	if tookMost := 2*w.requestBeats > w.beats; !tookMost {
		slow.Request, slow.Onward = w.first, true
	}
	switch {
	case w.beats < slowRequestBeats || w.periods < slowRequestTime || slow.Request == 0:
		return keep.SlowRequest{}
	case !namesRequest:
		return keep.SlowRequest{Session: slow.Session}
	}
	return slow
}

// slowRequestLasts is how long after a heartbeat its slow request still counts. That allows for a late heartbeat from a
// busy machine, and is less than the sentinels take to give up a silent primary.
func slowRequestLasts(lease time.Duration) time.Duration {
	period := core.BeatPeriod(lease)
	return period + max(period, timers.SilenceMin/2)
}

// noteSlowRequest remembers which session, according to the primary's last heartbeat, was keeping the primary busy.
// It runs when the sentinels order this replica to lead or to detach. The heartbeat must be recent: a primary that died
// or froze during a long command sends no more, and the command is then not to blame.
func (m *Mode) noteSlowRequest() {
	a := m.answers
	if a == nil {
		return
	}
	age := sinceBoot() - time.Duration(a.granted.Load())
	if slow := a.slowRequest.Load(); slow != nil && age < slowRequestLasts(time.Duration(a.asked.Load())) {
		m.slowRequest = *slow
	}
}

// TakeSlowRequest returns and forgets the request that got the previous primary replaced, if any. It is called on
// promotion.
func (m *Mode) TakeSlowRequest() keep.SlowRequest {
	slow := keep.ParseSlowRequest(m.slowRequest)
	m.slowRequest = ""
	return slow
}
