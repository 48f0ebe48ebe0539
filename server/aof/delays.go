package aof

import (
	"slices"
	"time"
)

// delaySamples is the number of recent fsyncs by which the disk is judged. A few stalls among them move neither
// quartile.
const delaySamples = 16

// delays is a ring buffer of the durations of the last fsyncs that replies waited for, each including its write.
type delays struct {
	samples [delaySamples]time.Duration
	count   int
}

func (d *delays) add(took time.Duration) {
	d.samples[d.count%delaySamples] = took
	d.count++
}

// SyncDelays returns the lower and the upper quartile of the time that a reply waits for the disk. They are measured
// only under Always, and only after delaySamples fsyncs.
func (l *Log) SyncDelays() (lower, upper time.Duration, measured bool) {
	l.mu.Lock()
	d, waits := l.mu.delays, l.mu.policy == Always && l.mu.file != nil
	l.mu.Unlock()
	if !waits || d.count < delaySamples {
		return 0, 0, false
	}
	slices.Sort(d.samples[:])
	return d.samples[delaySamples/4], d.samples[delaySamples*3/4-1], true
}
