package strict

import (
	"cmp"
	"time"

	"valkey/frontend/keep"
	"valkey/frontend/timers"
	"valkey/server/strict/core"
)

// A hog is a session, kept by a front port, whose command keeps the primary busy until the sentinels replace it. The
// front port would send that command to the successor, which must not run it, or it would be replaced too. So the
// beats, which continue while the primary is busy, tell the replicas which request it is.

// Running identifies the session whose commands a primary is executing, if a proxy keeps that session across failovers.
type Running struct {
	// Session is empty while no session that a proxy keeps across failovers is executing.
	Session string
	// Number distinguishes this stretch of execution from the session's earlier and later ones.
	Number uint64
	// Request is as in keep.Hog, or 0 between two requests.
	Request uint64
}

// A session counts as a hog once hogBeats heartbeats in a row, whose periods add up to hogTime, have found it executing
// without a break. The clock is no measure, since it also runs while the process is frozen.
const (
	hogBeats = 3
	hogTime  = timers.SilenceMin
)

// hogWatch remembers what the heartbeats have found during one session's stretch of execution.
type hogWatch struct {
	last Running
	// first is the first request that they have found.
	first uint64
	// beats counts them all, and requestBeats the last ones, which have found last.Request.
	beats, requestBeats int
	periods             time.Duration
}

// look records what is running at a heartbeat. period is the interval between heartbeats.
func (w *hogWatch) look(now Running, period time.Duration) {
	if now.Session != w.last.Session || now.Number != w.last.Number {
		*w = hogWatch{}
	}
	if now.Request != w.last.Request {
		w.requestBeats = 0
	}
	w.last, w.first = now, cmp.Or(w.first, now.Request)
	w.beats++
	w.requestBeats++
	w.periods += period
}

// hog returns what the next heartbeat blames. namesRequest is false for a replica that understands only the session.
func (w *hogWatch) hog(namesRequest bool) keep.Hog {
	h := keep.Hog{Session: w.last.Session, Request: w.last.Request}
	if tookMost := 2*w.requestBeats > w.beats; !tookMost {
		h.Request, h.Onward = w.first, true
	}
	switch {
	case w.beats < hogBeats || w.periods < hogTime || h.Request == 0:
		return keep.Hog{}
	case !namesRequest:
		return keep.Hog{Session: h.Session}
	}
	return h
}

// hogLasts is how long after a heartbeat its hog still counts. That allows for a late heartbeat from a busy machine,
// and is less than the sentinels take to give up a silent primary.
func hogLasts(lease time.Duration) time.Duration {
	period := core.BeatPeriod(lease)
	return period + max(period, timers.SilenceMin/2)
}

// noteHog remembers which session, according to the primary's last heartbeat, was keeping the primary busy (the hog).
// It runs when the sentinels order this replica to lead or to detach. The heartbeat must be recent: a primary that died
// or froze during a long command sends no more, and the command is then not to blame.
func (m *Mode) noteHog() {
	a := m.answers
	if a == nil {
		return
	}
	age := sinceBoot() - time.Duration(a.granted.Load())
	if hog := a.hog.Load(); hog != nil && age < hogLasts(time.Duration(a.asked.Load())) {
		m.hog = *hog
	}
}

// TakeHog returns and forgets the request that got the previous primary replaced, if any. It is called on promotion.
func (m *Mode) TakeHog() keep.Hog {
	hog := keep.ParseHog(m.hog)
	m.hog = ""
	return hog
}
