package backoff

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// recordName is the record's file in the unit's runtime folder, which a stop or a boot removes.
const recordName = "last-run"

// record describes a run. The next one finds it only if that run has failed.
type record struct {
	// Invocation is systemd's id of the run. The drop-in searches the file for it.
	Invocation string `json:"invocation"`
	// Strict is false until the configuration has been read.
	Strict bool `json:"strict"`
	// Began is the end of the run's wait, as a time since the boot.
	Began time.Duration `json:"began-ns"`
	// NextWait is due if the run is strict, and fails within steadyAfter.
	NextWait time.Duration `json:"next-wait-ns"`
}

// sinceBoot reads a clock that all processes share, and nobody sets.
func sinceBoot() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Go itself needs this clock.
	return time.Duration(now.Nano())
}

// readRecord takes a file that it cannot read for that of a run outside strict mode.
func readRecord(file string) (r record, found bool) {
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &r) != nil {
		return record{}, !errors.Is(err, fs.ErrNotExist)
	}
	return r, true
}

// write leaves no record if it fails, and the drop-in then keeps the pause.
func (r record) write(file string) {
	text, _ := json.Marshal(r) // These types always encode.
	if os.WriteFile(file, text, 0o600) != nil {
		_ = os.Remove(file) // There may be none.
	}
}

// wait returns the part of the whole pause that is due after the run has failed just now.
func (r record) wait(pause time.Duration) time.Duration {
	switch {
	case !r.Strict:
		return pause
	case sinceBoot()-r.Began >= steadyAfter:
		return 0
	}
	return min(r.NextWait, pause)
}

// trouble says why the next run waits.
func (r record) trouble() string {
	if r.Strict {
		return "keeps failing"
	}
	return "has failed outside strict mode"
}
