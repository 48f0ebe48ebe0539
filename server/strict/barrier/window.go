package barrier

import (
	"slices"

	"valkey/protocol/syncset"
)

const (
	// windowHorizon is how long the uncommitted stream may take to reach the in-sync replicas. The primary's request to
	// renew its lease queues behind that data, and succeeds only if it is acknowledged within about three quarters of a
	// lease.
	windowHorizon = syncset.Lease / 5
	// windowSamplePeriod is the interval between samples, and so the precision of windowHorizon.
	windowSamplePeriod = windowHorizon / 4
	// windowBytesMin is the smallest window, as on a primary that has been idle.
	windowBytesMin = 64 << 10
)

// window limits the uncommitted stream to as many bytes as the in-sync replicas have acknowledged during the last
// windowHorizon, plus windowBytesMin. Like TCP's congestion window, it doubles with each round trip until the slowest
// replica is kept busy.
type window struct {
	// start is the replication offset at which the server began to serve as the primary.
	start int64
	// samples are ordered oldest first. The first is about windowHorizon old, once that much time has passed.
	samples []windowSample
	// bytes is how many bytes of the replication stream may be uncommitted.
	bytes int64
	// limit is the stream offset beyond which writes wait.
	limit int64
}

type windowSample struct {
	// ns is the time of the sample, on the monotonic clock.
	ns int64
	// changed is the stream offset at the end of the last write, and committed is the committed offset, both at the time
	// of the sample.
	changed, committed int64
}

func newWindow(start int64) window {
	return window{start: start, bytes: windowBytesMin, limit: start + windowBytesMin}
}

// update recomputes the window from the end offset of the last change, and from the committed offset.
func (w *window) update(nowNs, changed, committed int64) {
	committed = max(committed, w.start)
	if n := len(w.samples); n == 0 || nowNs-w.samples[n-1].ns >= int64(windowSamplePeriod) {
		w.samples = append(w.samples, windowSample{nowNs, changed, committed})
	}
	for len(w.samples) > 1 && nowNs-w.samples[1].ns >= int64(windowHorizon) {
		w.samples = slices.Delete(w.samples, 0, 1)
	}
	then := w.samples[0]
	w.bytes = windowBytesMin + committed - then.committed
	w.limit = committed + w.bytes
	// Make all writes wait if an earlier one is still uncommitted after windowHorizon. The byte limit alone misses short
	// commands that take a replica long to execute.
	if overdue := nowNs-then.ns >= int64(windowHorizon) && committed < then.changed; overdue {
		w.limit = 0
	}
}
