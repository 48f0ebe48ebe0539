package engine

import "valkey/frontend/session"

// AllGates are those that there are, but the one that holds an obeyed client back in place of refusing it.
const AllGates = gateEnd - 1 - GateBusy - gateStrict - GateIndexing

// Deadlines is how many ends of waits are remembered.
func (e *Engine) Deadlines() int { return len(e.blocked.deadlines) }

// Ahead is how many keys of a command with several are fetched ahead.
func (e *Engine) Ahead(words ...string) int {
	p := Prepared{Client: &session.Client{}}
	for _, word := range words {
		p.Argv = append(p.Argv, []byte(word))
	}
	p.entry, _ = e.Cmds.Lookup(p.Argv)
	e.fetchKeys(&p)
	defer e.ahead.Fetch(e.Store)
	return e.ahead.Len()
}

// Elements is how many elements of big values the last batch has fetched ahead.
func (e *Engine) Elements() int { return len(e.elements) }

// GateCluster is set by SetTopology.
const GateCluster = gateCluster
