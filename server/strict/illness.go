package strict

import (
	"slices"
	"time"

	"valkey/frontend/session"
	"valkey/protocol/outlook"
)

// illnessWarningPeriod keeps an illness that comes and goes from filling the log.
const illnessWarningPeriod = 10 * time.Second

// diagnosis is an illness, and when it began by sinceBoot.
type diagnosis struct {
	illness outlook.Illness
	since   time.Duration
}

// diagnose finds the server's illness, and publishes it for [Mode.Illness].
func (m *Mode) diagnose() outlook.Illness {
	illness, since := m.Engine.Illness(), m.now
	switch lost := m.rules.StreamLostFor(m.now); {
	case illness.StopsWrites():
	case lost > 0 && !m.feedsFullSync():
		illness, since = outlook.StreamLost, m.now-lost
	case m.IsDiskFull():
		illness = outlook.LowDisk
	}
	if m.rules.SetIllness(illness, since) {
		m.diagnosis.Store(&diagnosis{illness, since})
		if illness.StopsWrites() && m.now >= m.illnessWarningAt {
			m.illnessWarningAt = m.now + illnessWarningPeriod
			m.Log.Warn().Msg("This server " + illness.Reason())
		}
	}
	return illness
}

// feedsFullSync reports whether a replica is copying the data, which explains why it acknowledges nothing.
func (m *Mode) feedsFullSync() bool {
	return slices.ContainsFunc(m.Engine.Repl.Replicas(), func(cl *session.Client) bool {
		return cl.Replica.State != session.ReplicaOnline
	})
}

// Illness returns the server's illness as of its last batch in strict mode, and how long it has lasted. It needs no
// lock.
func (m *Mode) Illness() (outlook.Illness, time.Duration) {
	d := m.diagnosis.Load()
	if d == nil {
		return outlook.Well, 0
	}
	return d.illness, sinceBoot() - d.since
}

// OutlastsDisk reports whether this replica may go on in memory while its disk fails.
func (m *Mode) OutlastsDisk() bool { return m.on && m.rules.OutlastsDisk(m.now) }
