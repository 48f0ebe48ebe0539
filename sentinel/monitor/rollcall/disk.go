package rollcall

import (
	"cmp"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
)

const (
	// probeEvery is the pause between two probes of the disk while nobody asks, and probeRest the least pause.
	probeEvery = 10 * time.Second
	probeRest  = time.Second
	// lateAfter is how long a probe may take without a warning.
	lateAfter = 2 * time.Second
	// stuckAfter is how long a probe may take before it has failed. The group gives a write of its log as long.
	stuckAfter = 10 * time.Second
)

// disk runs the probes of the disk that has this sentinel's log, one at a time.
type disk struct {
	env *env.Env
	// probed is fired when a probe ends.
	probed *env.Timer
	// began is when the running probe began; 0 if none runs.
	began time.Duration
	// ended is when the last probe ended, and failure is its error or "".
	ended   time.Duration
	failure string
}

// probe begins a probe, unless one runs or has ended within rest.
func (d *disk) probe(rest time.Duration) {
	if d.began != 0 || d.ended != 0 && d.env.Now < d.ended+rest {
		return
	}
	d.began = d.env.Now
	d.env.ProbeDisk(func(err error) {
		d.began = 0
		d.ended, d.failure = d.env.Now, ""
		if err != nil {
			d.failure = err.Error()
		}
		d.probed.Touch()
	})
}

// state returns what the probes have shown, and the cause of a failure.
func (d *disk) state() (_ outlook.DiskState, cause string) {
	switch age := d.env.Now - cmp.Or(d.began, d.env.Now); {
	case d.failure != "", age >= stuckAfter, d.env.Standing.DiskStuck:
		return outlook.DiskFailed, cmp.Or(d.failure, "a write hangs")
	case age >= lateAfter:
		return outlook.DiskLate, ""
	case d.began != 0 && age < callWait:
		return outlook.DiskProbing, ""
	}
	return outlook.DiskWorks, ""
}
