// Package timers derives every timeout of a fleet's fault detection from the sentinels' settings, so that sentinels,
// servers and front ports keep in step. It is pure, and no data depends on it: a timeout that is too short costs a
// needless failover or reconnection, and one that is too long costs a longer pause.
//
// A recovery time is spent like this, here for 1,500 ms:
//
//	 150  a port that has refused connections since 0 belongs to a crashed server, and its lease is over
//	 500  a connection that has been silent since 0, although its peer lives, is replaced
//	 750  a server that has been silent since 0 is given up, and so is a primary that has been ill
//	1125  a primary that has had too few replicas since 0 is given up
//	1500  clients have their replies
//
// Each remedy thus has time to work before a costlier one begins. The rest is for the decision and for a busy machine.
package timers

import (
	"cmp"
	"time"
)

const (
	// RecoverWithinMin is the shortest recovery time. It has room for the election of another leading sentinel.
	RecoverWithinMin = 500 * time.Millisecond
	// RecoverWithinMax is the longest recovery time.
	RecoverWithinMax = time.Hour
	// SilenceMin is the least silence that counts against a replica or a connection. TCP takes 200 ms to repeat a lost
	// packet.
	SilenceMin = RecoverWithinMin / 2
	// CrashMin is the shortest wait for crash evidence that follows from a recovery time.
	CrashMin = 100 * time.Millisecond
)

// IsRecoveryTime reports whether ms milliseconds are a valid recovery time, or 0 for none.
func IsRecoveryTime(ms int64) bool {
	return ms == 0 || RecoverWithinMin.Milliseconds() <= ms && ms <= RecoverWithinMax.Milliseconds()
}

// Settings are a sentinel's directives for one primary. All but DownAfter may be 0, which means unset.
type Settings struct {
	DownAfter     time.Duration
	CrashAfter    time.Duration
	RecoverWithin time.Duration
}

// Silence is how long a server may show no sign of life before the fleet goes on without it. One that is merely busy
// has DownAfter.
func (s Settings) Silence() time.Duration { return Sooner(s.DownAfter, s.RecoverWithin/2) }

// Crash is how long a server's port must refuse connections to count as evidence of a crash. 0 means never.
func (s Settings) Crash() time.Duration {
	if s.RecoverWithin == 0 {
		return s.CrashAfter
	}
	return Sooner(s.CrashAfter, max(s.RecoverWithin/10, CrashMin))
}

// Detection is the soonest that a dead primary is found down. A longer lease would delay its successor.
func (s Settings) Detection() time.Duration { return Sooner(s.Silence(), s.Crash()) }

// Wait is how long a front port holds a request for which there is no primary. It outlasts the replacement of a busy
// primary, and several faults in a row. It is 0 without a recovery time.
func (s Settings) Wait() time.Duration {
	if s.RecoverWithin == 0 {
		return 0
	}
	return s.DownAfter + 10*s.RecoverWithin
}

// Link is how long a connection to a living peer may be silent before it is replaced, given [Settings.Silence].
func Link(silence time.Duration) time.Duration { return max(silence*2/3, SilenceMin) }

// Poll is how often a strict primary has to be asked for its silent replicas, given [Settings.Silence].
func Poll(silence time.Duration) time.Duration { return max(silence, SilenceMin) / 8 }

// Sooner returns the shorter of two timeouts, of which 0 means never.
func Sooner(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }
