package persist

import (
	"time"

	"valkey/server/aof"
)

// removeRetry is when the removal of replaced files is tried again after a failure.
const removeRetry = time.Minute

// keepReplaced keeps the files that a rewrite is about to replace. A failure does not stop the rewrite, which may be
// what frees the disk.
func (s *Storage) keepReplaced(w *aof.Rewrite) {
	if err := w.KeepReplaced(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot keep the replaced AOF files, so no time before this rewrite can be gone back to")
	}
	s.wakeKeepLog()
}

// removeReplaced removes the kept files that are due. Its channel fires when the next ones are; it is nil for none.
func (s *Storage) removeReplaced() <-chan time.Time {
	var folder string
	var keep time.Duration
	s.Hold(func() { folder, keep = s.logFolder(), time.Duration(s.config.AofKeepReplacedSeconds)*time.Second })
	if keep > 0 {
		keep += time.Second // their times are rounded down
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
