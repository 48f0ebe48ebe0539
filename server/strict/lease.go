package strict

// Unleased returns why a primary in strict mode does not hold its lease (the right to serve data) at this moment. It
// returns nil if the lease is held, and in any other role or mode. It changes nothing, and reads the clock afresh, as
// the process may have been paused since the last batch.
func (m *Mode) Unleased() error {
	if !m.on || m.following() || m.rules.Leased(sinceBoot()) {
		return nil
	}
	why, _ := m.obstacle()
	return why
}
