package strict

import (
	"time"

	"valkey/server/strict/core"
)

// A hog is a kept session whose command keeps the primary busy until the sentinels replace it. The successor must not
// run that command again, or it would be replaced too. The beats name the session, as they continue meanwhile.

// Running is the kept session whose commands a primary is executing.
type Running struct {
	Session string // It is empty while no session has its turn.
	Number  uint64 // It tells this turn from the session's others.
}

// hogBeats is how many beats in a row must find the same turn.
const hogBeats = 3

// hogWatch is a sender's memory of what was running at its last beats.
type hogWatch struct {
	last  Running
	beats int
}

// look returns link.Beat.Hog for the next beat.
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

// noteHog precedes an order by which the sentinels give the primary up. A primary that has died or frozen in the middle
// of a long command sends no more beats, and that command is not to blame.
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

// TakeHog returns the session that has cost the last primary its role, or "". It belongs to a promotion.
func (m *Mode) TakeHog() (session string) {
	session, m.hog = m.hog, ""
	return session
}
