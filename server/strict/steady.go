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
