package sentinel

import (
	"time"

	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
)

// host is the process as commands about clients see it: session.Host.
type host struct{ s *Sentinel }

// Log writes a line.
func (h host) Log(level int, message string, fields ...session.LogField) {
	h.s.logs.Line(level, message, fields...)
}

// Facts gives what only the process knows.
func (h host) Facts() session.Facts {
	f := h.s.facts
	f.Port = int(h.s.config.Port)
	f.Listeners = shell.Listeners(h.s.config)
	return f
}

// Usage is what the process has taken of the machine.
func (host) Usage() session.Usage { return shell.Usage() }

// Traffic adds up the loops' counters.
func (h host) Traffic() session.Traffic { return shell.Traffic(h.s.loops) }

// LoadUsers reads the ACL file.
func (h host) LoadUsers() error { return shell.LoadUsers(&h.s.front) }

// SaveUsers writes the ACL file.
func (h host) SaveUsers() error { return shell.SaveUsers(&h.s.front) }

// owner is the sentinel as its Front sees it: session.Owner.
type owner struct{ s *Sentinel }

// Disconnect forgets a client.
func (o owner) Disconnect(cl *session.Client) {
	o.s.stopWaiting(cl)
	o.s.admitter.Forget(cl)
	delete(o.s.logins.peers, cl)
	o.s.front.Forget(cl)
}

// Pause holds clients' commands back until a time.
func (o owner) Pause(untilMs clock.Instant, all bool) {
	now, ms := o.s.now(), min(untilMs.MsSince(o.s.front.Now()), pauseMax.Milliseconds())
	o.s.admitter.Pause(now, now+time.Duration(ms)*time.Millisecond, all)
}

// pauseMax keeps the end of a pause within a time.Duration.
const pauseMax = 100 * 365 * 24 * time.Hour

// Unpause ends that.
func (o owner) Unpause() { o.s.admitter.Unpause(o.s.now()) }

// Unblock ends no wait here: none is a client's own choice.
func (owner) Unblock(*session.Client, error) bool { return false }

// FindsPrimaryItself implements session.Owner.
func (owner) FindsPrimaryItself(*session.Client) bool { return false }

// Role is nothing that a sentinel has.
func (owner) Role() string { return "" }
