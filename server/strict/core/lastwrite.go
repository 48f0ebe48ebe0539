package core

import "valkey/protocol/syncset"

// LastWrite finds the last write of a client under an in-sync set by the reports around it, so that writes need not
// read a clock. What the server has loaded or replicated counts as a client's.
type LastWrite struct {
	// offset, changes, reportedMs and wasLeading are as of the previous report.
	offset, changes, reportedMs int64
	wasLeading                  bool
	// wroteTo and wroteMs are the stake's offset after that write, and a Unix time before it.
	wroteTo, wroteMs int64
}

// Date sets the fields WroteMs and Expiries of r, at the Unix time nowMs. changes counts what commands have changed.
func (w *LastWrite) Date(r *syncset.Report, changes, nowMs int64) {
	isLeading := r.State == syncset.Leading
	onlyExpired := w.wasLeading && changes == w.changes && r.Stake.Offset > w.offset
	if r.Stake.Offset != w.offset && !onlyExpired {
		w.wroteTo, w.wroteMs = r.Stake.Offset, w.reportedMs
	}
	w.offset, w.changes = r.Stake.Offset, changes
	w.reportedMs, w.wasLeading = nowMs, isLeading
	if !r.Stake.Set.IsZero() {
		r.WroteMs, r.Expiries = w.wroteMs, r.Stake.Offset-w.wroteTo
	}
}
