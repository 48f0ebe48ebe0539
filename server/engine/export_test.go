package engine

// AllGates are those that there are, but the one that holds an obeyed client back in place of refusing it.
const AllGates = gateEnd - 1 - GateBusy - gateStrict - GateIndexing

// Deadlines is how many ends of waits are remembered.
func (e *Engine) Deadlines() int { return len(e.blocked.deadlines) }

// Ahead is how many keys of commands with several the last batch has fetched ahead.
func (e *Engine) Ahead() int { return len(e.ahead) }

// Elements is how many elements of big values the last batch has fetched ahead.
func (e *Engine) Elements() int { return len(e.elements) }

// GateCluster is set by SetTopology.
const GateCluster = gateCluster
