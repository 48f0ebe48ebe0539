package core

import "valkey/frontend/syncset"

// LastWrite dates the last write under an in-sync set by the reports around it, so that writes need not read a clock.
type LastWrite struct {
	// offset and reportedMs are the stake's offset and the Unix time of the previous report.
	offset, reportedMs int64
	wroteMs            int64
}

// Date returns [syncset.Report.WroteMs] for a report with the given stake, at the Unix time nowMs.
func (w *LastWrite) Date(stake syncset.Position, nowMs int64) int64 {
	if stake.Offset != w.offset {
		w.wroteMs = w.reportedMs
	}
	w.offset, w.reportedMs = stake.Offset, nowMs
	if stake.Set.IsZero() {
		return 0
	}
	return w.wroteMs
}
