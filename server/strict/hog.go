package strict

import (
	"time"

	"valkey/server/strict/core"
)

// A hog is a session, kept by a front port, whose command keeps the primary busy until the sentinels replace it. The
// front port would send that command to the successor, which must not run it, or it would be replaced too. So the
// beats, which continue while the primary is busy, tell the replicas which session it is.

// Running identifies the kept session whose commands a primary is executing.
type Running struct {
	// Session is empty while no kept session is executing.
	Session string
	// Number tells this turn (one run of the session's commands) from its other turns.
	Number uint64
}

// hogBeats is how many beats in a row must find the same turn still running before its session counts as a hog.
const hogBeats = 3

// hogWatch remembers what was running at a sender's last beat, and for how many beats in a row.
type hogWatch struct {
	last  Running
	beats int
}

// look records what is running now. It returns the session to name in the next beat's Hog field, or "".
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

// noteHog remembers the hog named in the last beat, when the sentinels order this replica to lead or to detach. The
// beat must be recent: a primary that died or froze during a long command sends no more beats, and the command is then
// not to blame.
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
