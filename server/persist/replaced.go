package persist

import (
	"time"

	"valkey/server/aof"
)

// removeRetry is the delay before a failed removal of replaced AOF files is tried again.
const removeRetry = time.Minute

// keepReplaced preserves the AOF files that w is about to replace, for aof-keep-replaced-seconds. A failure does not
// stop the rewrite, which may be what frees the disk.
func (s *Storage) keepReplaced(w *aof.Rewrite) {
	if err := w.KeepReplaced(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot keep the replaced AOF files, so no time before this rewrite can be gone back to")
	}
	s.wakeKeepLog()
}

// removeReplaced deletes the replaced AOF files that are older than aof-keep-replaced-seconds. The returned channel
// fires when it should run again, and is nil if no files remain.
func (s *Storage) removeReplaced() <-chan time.Time {
	var folder string
	var keep time.Duration
	s.Hold(func() { folder, keep = s.logFolder(), time.Duration(s.config.AofKeepReplacedSeconds)*time.Second })
	if keep > 0 {
		keep += time.Second // The times in the folders' names are rounded down to seconds.
	}
	oldest, err := aof.RemoveReplaced(s.fs, folder, time.Now().Add(-keep))
	switch {
	case err != nil:
		s.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
		return time.After(removeRetry)
	case oldest.IsZero():
		return nil
	}
	return time.After(time.Until(oldest.Add(keep)))
}
