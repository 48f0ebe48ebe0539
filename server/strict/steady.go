package strict

import "valkey/server/strict/core"

// Steady reports whether reads that have already arrived may run without a call of Begin, which would change nothing
// for them. It needs the engine lock only in shared mode.
func (m *Mode) Steady() bool {
	switch {
	case !m.on:
		return true
	case m.following():
		return !m.Storage.Loading() && !m.naming.Current(sinceBoot())
	}
	return m.verdict == core.Serve && m.barrier.Serving() && m.rules.LeaseLeft(sinceBoot()) > 0
}
