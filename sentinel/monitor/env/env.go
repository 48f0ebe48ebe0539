// Package env is what all parts of the monitor stand on: the time, timers, the actions of the current Step, this
// sentinel's settings and its place in the group. It is pure and decides nothing.
//
// Start reading at Env.
package env

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// Env is one sentinel's surroundings. Only package monitor writes its exported fields, except for Epoch.
//
// All times in the monitor are monotonic durations since an origin of the shell's choice, and 0 means never.
type Env struct {
	ID      string // myid
	Global  Global
	Timings Timings
	Now     time.Duration

	// Tilted is set for a while after the process has stalled. It has then missed replies that came in time, so it
	// judges no instance and corrects no replica.
	Tilted bool

	Standing    Standing
	Epoch       ledger.Epoch // the highest that this sentinel knows; it never falls
	AgreedEpoch ledger.Epoch // the ledger's
	AgreedLevel int          // of the ledger's records that all members read

	Hosts map[string]string      // the IP address that each host name last resolved to
	Given map[ledger.Addr]string // the host names that an operator gave for agreed addresses

	Warnings warning.Log // those that are about no single primary

	timers  timerHeap
	actions []Action
	number  uint64
	awaited map[uint64]func(error) // by the ID of a Propose or Confirm
}

// New makes an Env at a time.
func New(id string, g Global, now time.Duration) *Env {
	return &Env{
		ID: id, Global: g, Timings: DefaultTimings(), Now: now, AgreedLevel: 1,
		Hosts: map[string]string{}, Given: map[ledger.Addr]string{}, awaited: map[uint64]func(error){},
	}
}

// Do adds an action to the current Step.
func (e *Env) Do(a Action) { e.actions = append(e.actions, a) }

// TakeActions ends a Step.
func (e *Env) TakeActions() (actions []Action) {
	actions, e.actions = e.actions, nil
	return actions
}

// Number returns a number that was not used before, for a link, a command or a request to the group.
func (e *Env) Number() uint64 {
	e.number++
	return e.number
}

// Log writes a warning to the operator's log.
func (e *Env) Log(w warning.Warning) { e.Do(Note{Level: Warning, Text: w.String()}) }

// LogRarely writes a warning, unless one of its kind was written within a minute.
func (e *Env) LogRarely(w warning.Warning) {
	if e.Warnings.Throttle(w.Kind.Code, e.Now) {
		e.Log(w)
	}
}

// Shown is an address as events, records and hellos show it: by IP address, unless host names are announced.
func (e *Env) Shown(a ledger.Addr) ledger.Addr {
	names := e.Global.AnnounceHostnames && e.Global.ResolveHostnames
	if ip := e.Hosts[a.Host]; ip != "" && !names {
		a.Host = ip
	} else if name := e.Given[a]; names && name != "" && e.Hosts[name] == a.Host {
		a.Host = name
	}
	return a
}

// Same reports whether two addresses are the same place, as far as their host names have been resolved.
func (e *Env) Same(a, b ledger.Addr) bool {
	return a.Port == b.Port && strings.EqualFold(cmp.Or(e.Hosts[a.Host], a.Host), cmp.Or(e.Hosts[b.Host], b.Host))
}

// Accepts reports whether this sentinel's file may have a host: a name only with resolve-hostnames.
func (e *Env) Accepts(host string) bool { return hosts.IsHost(host, e.Global.ResolveHostnames) }

// ForgetHosts forgets the host names that are not in use.
func (e *Env) ForgetHosts(used map[string]bool) {
	maps.DeleteFunc(e.Given, func(a ledger.Addr, _ string) bool { return !used[a.Host] })
	for _, name := range e.Given {
		used[name] = true
	}
	maps.DeleteFunc(e.Hosts, func(host, _ string) bool { return !used[host] })
}
