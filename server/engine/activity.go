package engine

import (
	"slices"
	"sync/atomic"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Activity shows other goroutines which call the engine, or one Reader, is running. It covers the calls that
// [Call.MayBeSlow], and only in strict mode. A turn is one client's share of a batch, including any time for which its
// script has yielded.
type Activity struct {
	// turn changes when a turn begins or ends.
	turn atomic.Uint64
	// call has the running call's fingerprint, and above that the low bits of calls. It is 0 between two calls.
	call atomic.Uint64

	// client has the turn, since beganNs, or is nil.
	client  *session.Client
	beganNs int64
	calls   uint64
}

// Look returns numbers that tell the running turn and call from their neighbors. call is 0 if none runs. It needs no
// lock.
func (a *Activity) Look() (turn, call uint64) {
	call = a.call.Load() // In the other order, a new call could be charged with the idle time before it.
	return a.turn.Load(), call
}

// FingerprintOf returns the [Call.Fingerprint] of a call from [Activity.Look].
func FingerprintOf(call uint64) uint64 { return call & (1<<fingerprintBits - 1) }

// isWatched is a quick test that precedes Activity.begin.
func (c *Call) isWatched() bool {
	return !c.flags.Has(command.Fast) && c.Config.MinSyncReplicas > 0 && !c.Client.Replays
}

func (a *Activity) begin(c *Call) {
	if !c.MayBeSlow() {
		return
	}
	if a.client != c.Client {
		a.client, a.beganNs = c.Client, c.StartNs
		a.turn.Add(1)
	}
	a.calls++
	a.call.Store(a.calls<<fingerprintBits | c.Fingerprint())
}

func (a *Activity) endCall(cl *session.Client) {
	if a.client == cl && a.call.Load() != 0 {
		a.call.Store(0)
	}
}

func (a *Activity) endTurn() {
	if a.client != nil {
		a.client = nil
		a.turn.Add(1)
	}
}

// TurnLength returns how long the client's turn has lasted before this call; see [Activity].
func (c *Call) TurnLength() time.Duration {
	if a := &c.engine.activity; a.client == c.Client {
		return time.Duration(c.StartNs - a.beganNs)
	}
	return 0
}

// Activities returns the activity of the engine and of each Reader. The list only grows. It needs no lock.
func (e *Engine) Activities() []*Activity {
	if all := e.activities.Load(); all != nil {
		return *all
	}
	return []*Activity{&e.activity}
}

// addActivity needs the engine lock.
func (e *Engine) addActivity(a *Activity) {
	all := append(slices.Clone(e.Activities()), a)
	e.activities.Store(&all)
}
