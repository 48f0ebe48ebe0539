package strict

import "valkey/server/strict/core"

// Steady reports whether read commands that have already arrived may skip [Mode.Begin], because its check of the lease
// would change nothing for them. The caller needs to hold the engine lock only for reading.
func (m *Mode) Steady() bool {
	switch {
	case !m.on:
		return true
	case m.following():
		return !m.Storage.Loading() && !m.naming.Current(sinceBoot())
	}
	return m.verdict == core.Serve && m.barrier.Serving() && m.rules.LeaseLeft(sinceBoot()) > 0
}

// Recheck checks the lease in the middle of a batch. Unlike [Mode.Begin] it counts no time against the replicas, which
// have not been sent the batch's effects yet.
func (m *Mode) Recheck() {
	if m.on {
		m.now = sinceBoot()
		m.beats.exchange(m.rules, m.now)
		m.judge()
	}
}
