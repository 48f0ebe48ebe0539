package strict

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"valkey/frontend/shell"
	"valkey/internal/vfs"
	"valkey/server/repl"
	"valkey/server/strict/core"
)

// markBytesMax limits how much of the stop mark's file is read. The file has one short line.
const markBytesMax = 1 << 10

// markFile returns the path of the mark of an orderly stop. It is named after the RDB file, so that servers can share a
// directory.
func (m *Mode) markFile() string { return shell.PathInDir(m.Config, m.Config.Dbfilename+".stopped") }

// Stop writes the mark of an orderly stop (core.Mark). It must follow the last reply and the last acknowledgement.
// Without a mark the restart merely counts as a crash, so a failure is only logged.
func (m *Mode) Stop() {
	m.rename()
	mark, ok := m.rules.Stop(m.holdings())
	if keepsFiles := m.Config.Appendonly || len(m.Config.Save) > 0; !ok || !keepsFiles {
		return
	}
	if err := vfs.Replace(m.FS, m.markFile(), []byte(mark.String()+"\n"), 0o600, false); err != nil {
		m.Log.Warn().Err(err).Msg("Cannot mark the stop as orderly, so the sentinels will treat it as a crash")
	}
}

// Resume reads and deletes the file that marks an orderly stop, if there is one. If no write is missing, the server
// keeps the data id from that file, which shows the sentinels that it has lost nothing. Resume runs after the data is
// loaded, and before the first report to a sentinel.
func (m *Mode) Resume() {
	mark, err := m.takeMark()
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		m.Log.Warn().Err(err).Str("file", m.markFile()).Msg("The mark of the last stop is ignored")
	default:
		m.rename()
		if m.rules.Resume(mark, m.data()) {
			m.history.SetHolder(repl.Holder(m.rules.Identity()))
			m.Log.Info().Msg("The last stop was orderly, and the files have every write")
		}
	}
}

func (m *Mode) takeMark() (core.Mark, error) {
	name := m.markFile()
	text, err := vfs.ReadFile(m.FS, name, markBytesMax)
	if err != nil {
		return core.Mark{}, err
	}
	if err := errors.Join(m.FS.Remove(name), m.FS.SyncDir(filepath.Dir(name))); err != nil {
		return core.Mark{}, err
	}
	return core.ParseMark(strings.TrimSpace(string(text)))
}

// recorded passes the last in-sync set in the data to the state machine, which may then renew the data id (this
// server's proof that it has lost no write). It runs before the server acknowledges that set, so that the files store
// the new id together with the set that names it.
func (m *Mode) recorded() {
	if m.rules.Recorded(m.history.Record()) {
		m.history.SetHolder(repl.Holder(m.rules.Identity()))
	}
}
