package core

import (
	"time"

	"valkey/protocol/syncset"
)

// standstillMin is the shortest pause of a running process that counts as an absence. A server that is back for less
// than that has not ended its absence.
const standstillMin = 5 * time.Second

// Presence follows whether a primary that FORCE has chosen keeps serving. The sentinels ask that when they find that
// the other servers have resumed without it.
type Presence struct {
	// seen is the last time at which the server is known to have run.
	seen time.Duration
	// starting is set until a process that has loaded chosen data first serves it.
	starting bool
	// from and until bound the last absence. They are equal if there was none.
	from, until time.Duration
}

// Started returns the Presence of a new process, whose predecessor has last changed its files at written.
func Started(written time.Duration) Presence { return Presence{seen: written, starting: true} }

// Reset forgets all absences. Those from before the choice, or of a replica, have kept no client waiting.
func (p *Presence) Reset(now time.Duration) { *p = Presence{seen: now} }

// Serve notes that the primary runs, with its data loaded.
func (p *Presence) Serve(now time.Duration) {
	if p.starting || now-p.seen >= standstillMin {
		if p.from == p.until || p.seen-p.until >= standstillMin {
			p.from = p.seen
		}
		p.until = now
	}
	p.seen, p.starting = now, false
}

// Absence returns the last absence. nowMs is the Unix time of the last call of Serve.
func (p *Presence) Absence(nowMs int64) syncset.Absence {
	if p.from == p.until {
		return syncset.Absence{}
	}
	return syncset.Absence{
		FromMs: nowMs - (p.seen - p.from).Milliseconds(), UntilMs: nowMs - (p.seen - p.until).Milliseconds(), NowMs: nowMs,
	}
}
