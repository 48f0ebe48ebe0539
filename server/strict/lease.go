package strict

// Unleased returns why a primary in strict mode does not hold its lease at this moment. It returns nil if it does, and
// in any other role or mode. It reads the clock afresh, as the process may have been paused since the last batch, and
// changes nothing.
func (m *Mode) Unleased() error {
	if !m.on || m.following() || m.rules.Leased(sinceBoot()) {
		return nil
	}
	why, _ := m.obstacle()
	return why
}
