package setaside

import (
	"path"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// cutFile, in the AOF's folder, carries Usage.Cut through a restart. It exists only while that matters.
const cutFile = "history-cut"

// NoteCut records that the history up to until is incomplete for lack of room.
func (k *Keeper) NoteCut(until time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if until.After(k.mu.usage.Cut) {
		k.mu.usage.Cut = until
	}
}

// syncCut returns the later of cut and the time in cutFile. The file keeps that, if it lies after promised. Errors cost
// only a warning, and the next call tries again.
func (f Folder) syncCut(cut, promised time.Time) time.Time {
	name := path.Join(f.LogFolder, cutFile)
	holdsNoData := func(file string) error { return datafile.If(file == name) }
	text, err := vfs.ReadFile(f.FS, name, noteBytesMax)
	stored, _ := time.Parse(time.RFC3339Nano, string(text))
	if stored.After(cut) {
		cut = stored
	}
	switch matters := cut.After(promised); {
	case matters && cut.After(stored):
		_ = datafile.Write(f.FS, name, []byte(cut.Format(time.RFC3339Nano)), 0o666, holdsNoData)
	case !matters && err == nil:
		_ = datafile.Remove(f.FS, name, holdsNoData)
	}
	return cut
}
