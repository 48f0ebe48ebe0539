package core

import (
	"bytes"
	"cmp"
	"time"

	"valkey/frontend/timers"
)

// Timeouts are the limits that depend on the front port's options and on the sentinels' settings.
type Timeouts struct {
	// Wait is how long a client may wait for a primary.
	Wait time.Duration
	// ProtectedWait replaces Wait for a session that can survive a crash.
	ProtectedWait time.Duration
	// OutcomeWait replaces both for one of the Waiters, if its request may have run or its server still has the session.
	OutcomeWait time.Duration
	// Retry is the longest pause between two attempts to reach the primary for a waiting client.
	Retry time.Duration

	// Link is how long a link may be silent while its server answers another.
	Link time.Duration
	// Forgotten is Link for a connection without pings, or to a former primary. Giving that up closes its client, so it
	// gets longer.
	Forgotten time.Duration
	// GiveUp is how long a client must have waited for a reply before its leaving counts as giving up.
	GiveUp time.Duration
	// Linger is the silence from which the undelivered requests of any other client that has left are dropped.
	Linger time.Duration
	// HandOverWait is the silence of a former primary after which no session waits for a hand-over. 0 means never.
	HandOverWait time.Duration

	// Failover is how long the sentinels may take to replace a silent primary, and BusyFailover a busy one. A longer
	// silence is this front port's own trouble.
	Failover, BusyFailover time.Duration
}

// Fleet is what the sentinels report about their primary. It is zero until one has answered.
type Fleet struct {
	timers.Settings
	IsStrict bool
}

// Timeouts returns those for a front port with the option wait, which isSet unless it is the default.
func (f Fleet) Timeouts(wait time.Duration, isSet bool) Timeouts {
	t := Timeouts{
		Wait: wait, ProtectedWait: wait, Retry: retryMax,
		Failover: f.Silence() + failoverAllowance, BusyFailover: f.DownAfter + failoverAllowance,
	}
	switch {
	case isSet:
	case f.RecoverWithin != 0:
		t.Wait, t.ProtectedWait = f.Wait(), f.Wait()
	case f.IsStrict:
		t.ProtectedWait = max(wait, t.BusyFailover)
	}
	t.OutcomeWait = t.ProtectedWait
	if !isSet {
		t.OutcomeWait = max(t.OutcomeWait, outageMax)
	}
	link := timers.Link(cmp.Or(f.Silence(), wait))
	// Most of the wait is left for a client that connects just as a link dies.
	t.Link = max(min(link, t.Wait/3), timers.SilenceMin)
	t.Forgotten = max(link, 2*t.Link, outageMin)
	t.GiveUp, t.Linger = giveUpMin, t.Forgotten
	if f.RecoverWithin != 0 {
		t.Retry, t.HandOverWait = min(max(f.Crash()/4, DialPause), retryMax), t.Link
	}
	return t
}

// SetLinger applies the operator's choice, unless that is 0. It holds for every client that has left, since one that
// closes a while after its last request need not have waited for the reply.
func (t *Timeouts) SetLinger(d time.Duration) {
	if d != 0 {
		t.GiveUp, t.Linger = max(d, giveUpMin), d
	}
}

// IsQuit reports whether b is a QUIT alone. Some libraries send one as they give up, so it is not their last request.
func IsQuit(b []byte) bool {
	const quit = "*1\r\n$4\r\nQUIT\r\n"
	return len(b) == len(quit) && bytes.EqualFold(b, []byte(quit))
}

func endsInQuit(b []byte) bool {
	const word = "QUIT\r\n"
	return bytes.EqualFold(b[max(len(b)-len(word), 0):], []byte(word))
}

func (t *Timeouts) pingPeriod() time.Duration { return min(t.Link, outageMin) / 4 }

// suspicion is the silence after which a link gets a spare.
func (t *Timeouts) suspicion() time.Duration { return t.Link / 2 }
