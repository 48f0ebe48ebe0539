package engine

import (
	"slices"

	"valkey/frontend/session"
)

// Ahead returns how many keys of a multi-key command are prefetched.
func (e *Engine) Ahead(words ...string) int {
	p := Prepared{Client: &session.Client{}}
	for _, word := range words {
		p.Argv = append(p.Argv, []byte(word))
	}
	p.entry, _ = e.Cmds.Lookup(p.Argv)
	e.prefetch.fetchKeys(e.Store.DB(0), &p)
	defer e.prefetch.ahead.Fetch(e.Store)
	return e.prefetch.ahead.Len()
}

// Elements returns how many elements of big values the last batch has prefetched.
func (e *Engine) Elements() int { return len(e.prefetch.elements) }

// ResetClient is RESET without a command.
func (e *Engine) ResetClient(cl *session.Client) {
	(&Call{Call: session.Call{Client: cl}, engine: e}).Reset()
}

// Checks returns the admission checks that commands must pass before they run.
func (e *Engine) Checks() []Check { return e.admission.rows }

// HasRule reports whether the admission check k has a rule for commands of the origin from.
func (k *Check) HasRule(from Origin) bool { return k.cells()[from] != nil }

// TakeCheck removes all admission checks from the engine, and returns the one with the given name.
func (e *Engine) TakeCheck(name string) (row Check, found bool) {
	rows := e.admission.rows
	e.admission = admission{}
	if i := slices.IndexFunc(rows, func(k Check) bool { return k.Name == name }); i >= 0 {
		return rows[i], true
	}
	return Check{}, false
}

// LockKey locks a key as MIGRATE does.
func (e *Engine) LockKey(key string) { e.locks.Lock([]byte(key), false) }
