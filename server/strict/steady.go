package strict

import "valkey/server/strict/core"

// Steady reports whether reads that have arrived by now may run without Begin, because that would change nothing for
// them. It needs only the shared lock.
func (m *Mode) Steady() bool {
	switch {
	case !m.on:
		return true
	case m.following():
		return !m.Storage.Loading() && !m.naming.Current(sinceBoot())
	}
	return m.verdict == core.Serve && m.barrier.Serving() && m.rules.LeaseLeft(sinceBoot()) > 0
}
