package strict

import (
	"path/filepath"
	"time"

	"valkey/frontend/shell"
	"valkey/protocol/syncset"
)

// filesAge returns how long ago the data files were last changed, or 0 if there are none. Before they are loaded, that
// is the last sign of life of the previous process.
func (m *Mode) filesAge() time.Duration {
	paths := []string{shell.PathInDir(m.Config, m.Config.Dbfilename)}
	folder := shell.PathInDir(m.Config, m.Config.Appenddirname)
	names, _ := m.FS.ReadDir(folder) // A folder that cannot be read is for the load to report.
	for _, name := range names {
		paths = append(paths, filepath.Join(folder, name))
	}
	var latest time.Time
	for _, path := range paths {
		if info, err := m.FS.Stat(path); err == nil && !info.IsDir() && info.ModTime().After(latest) {
			latest = info.ModTime()
		}
	}
	if latest.IsZero() {
		return 0
	}
	return max(time.Since(latest), 0)
}

// notePresence records that a server with chosen data is running. It reads no clock on any other server.
func (m *Mode) notePresence() {
	switch {
	case !m.history.Record().IsChoice() || m.Storage.Loading():
	case m.following():
		m.presence.Reset(sinceBoot())
	default:
		m.presence.Serve(sinceBoot())
	}
}

// dated adds to r the times from which the sentinels tell who has served since a FORCE.
func (m *Mode) dated(r syncset.Report) syncset.Report {
	nowMs := time.Now().UnixMilli()
	m.lastWrite.Date(&r, m.Engine.Keyspace.OwnChanges(), nowMs)
	if r.Last.IsChoice() {
		m.notePresence() // The question may be the first thing that a process finds when it wakes.
		r.Absence = m.presence.Absence(nowMs)
	}
	return r
}
