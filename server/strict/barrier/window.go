package barrier

import (
	"slices"

	"valkey/frontend/syncset"
)

const (
	// windowHorizon is how long the uncommitted stream may take to reach the members. A probe queues behind it, and
	// renews the lease only if it is acknowledged within about three quarters of one.
	windowHorizon = syncset.Lease / 5
	// windowSamplePeriod is how closely the horizon is kept.
	windowSamplePeriod = windowHorizon / 4
	// windowBytesMin is the window of a primary that has been idle.
	windowBytesMin = 64 << 10
)

// window limits the uncommitted stream to what the members have acknowledged during the last horizon. Like TCP's
// congestion window, it doubles with each round trip until the slowest member is kept busy.
type window struct {
	start   int64          // the offset at which the server began to lead
	samples []windowSample // oldest first; the first is a horizon old, once there is such a one
	bytes   int64          // its size
	limit   int64          // writes wait while the stream ends beyond this offset
}

type windowSample struct {
	ns                 int64 // monotonic
	changed, committed int64 // offsets
}

func newWindow(start int64) window {
	return window{start: start, bytes: windowBytesMin, limit: start + windowBytesMin}
}

// update takes the end of the last change, and the offset that is committed.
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
	// Bytes say nothing about short commands that take a member long to execute.
	if overdue := nowNs-then.ns >= int64(windowHorizon) && committed < then.changed; overdue {
		w.limit = 0
	}
}
