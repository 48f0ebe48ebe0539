package strict

import (
	"time"

	"valkey/server/strict/core"
)

// A hog is a session, kept by a front port, whose command keeps the primary busy until the sentinels replace it. The
// front port would send that command to the successor, which must not run it, or it would be replaced too. So the
// beats, which continue while the primary is busy, tell the replicas which session it is.

// Running identifies the session whose commands a primary is executing, if a proxy keeps that session across failovers.
type Running struct {
	// Session is empty while no session that a proxy keeps across failovers is executing.
	Session string
	// Number distinguishes this stretch of execution from the session's earlier and later ones.
	Number uint64
}

// hogBeats is how many heartbeats in a row must find a session executing without a break before it counts as a hog, the
// session that keeps the primary busy.
const hogBeats = 3

// hogWatch remembers which session was executing when the last heartbeat was sent, and for how many heartbeats in a
// row.
type hogWatch struct {
	last  Running
	beats int
}

// look records what is running now. It returns the session that has kept the primary busy for hogBeats heartbeats, for
// the next heartbeat's Hog field, or "".
func (w *hogWatch) look(now Running) string {
	if now != w.last {
		*w = hogWatch{last: now}
	}
	w.beats++
	if w.beats < hogBeats {
		return ""
	}
	return now.Session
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
	if hog := a.hog.Load(); hog != nil && age < 2*core.BeatPeriod(time.Duration(a.asked.Load())) {
		m.hog = *hog
	}
}

// TakeHog returns and forgets the session whose command got the previous primary replaced, or "". It is called on
// promotion.
func (m *Mode) TakeHog() (session string) {
	session, m.hog = m.hog, ""
	return session
}
