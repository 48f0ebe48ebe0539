package strict

import (
	"slices"

	"valkey/frontend/session"
)

// Dropped is called when a replica's link has closed.
func (m *Mode) Dropped(cl *session.Client) {
	m.rules.LinkEnded(cl.Replica.Run)
	if !m.isSuperseded(cl) {
		m.rules.HungUp(cl.Replica.Run)
	}
}

// closeSuperseded closes a link that its replica has replaced. The end of a dead connection never arrives, and the link
// would hold on to the stream until repl-timeout.
func (m *Mode) closeSuperseded() {
	links := m.Engine.Repl.Replicas()
	if i := slices.IndexFunc(links, m.isSuperseded); i >= 0 {
		m.Engine.Front.Kill(links[i])
	}
}

// isSuperseded reports whether the process behind the link cl has a later one.
func (m *Mode) isSuperseded(cl *session.Client) bool {
	return cl.Replica.Run != "" && slices.ContainsFunc(m.Engine.Repl.Replicas(), func(other *session.Client) bool {
		return other.ID > cl.ID && other.Replica.Run == cl.Replica.Run
	})
}
