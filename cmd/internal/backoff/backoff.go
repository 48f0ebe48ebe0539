// Package backoff makes a data server wait before it starts again, in a systemd unit that restarts it at once
// (configs/exactly-once/restart.conf).
//
// An asynchronous primary that returns before the sentinels have replaced it keeps its role, and its replicas lose
// whatever it has lost. A strict one never leads after a restart. systemd cannot tell the two apart, so the server
// decides. It skips the pause only if both the failed run and the new one are strict.
package backoff

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	// pauseVariable has the whole pause. Without it, the unit keeps the pause.
	pauseVariable = "VALKEY_RESTART_PAUSE"
	// firstWait follows the second failure in a row, and doubles with each further one.
	firstWait = time.Second
	// steadyAfter is how long a run must last to end a series of failures.
	steadyAfter = time.Minute
)

// ErrStopped says that the unit was stopped while it waited. Its next run starts at once.
var ErrStopped = errors.New("stopped before the start")

var errNotStrict = errors.New("the server has failed in strict mode, but its configuration has min-sync-replicas 0: " +
	"it starts after the pause in which the sentinels can replace it")

// Run is one start of the unit. The zero Run is outside any unit, and does nothing.
type Run struct {
	file   string
	record record
	// isEarly is set if the run follows a failure by less than the whole pause.
	isEarly bool
}

// Begin waits for the back-off that follows a failure, and says so on log. sleep returns false if the unit is
// stopped first. Read the configuration afterwards, since it may be mended meanwhile.
func Begin(log io.Writer, sleep func(time.Duration) bool) (*Run, error) {
	folder, _, _ := strings.Cut(os.Getenv("RUNTIME_DIRECTORY"), ":")
	id := os.Getenv("INVOCATION_ID")
	if folder == "" || id == "" || os.Getenv("NOTIFY_SOCKET") == "" {
		return &Run{}, nil
	}
	pause, err := wholePause()
	if err != nil {
		return nil, err
	}
	// The record is kept even without a pause, because the unit may get its drop-in while this server runs.
	r := &Run{file: filepath.Join(folder, recordName)}
	last, found := readRecord(r.file)
	if last.Invocation == id { // The program has replaced itself.
		r.record = last
		return r, nil
	}
	var wait time.Duration
	if found {
		wait = last.wait(pause)
		r.isEarly, r.record.NextWait = wait < pause, max(firstWait, 2*wait)
	}
	r.record.Invocation, r.record.Began = id, sinceBoot()+wait
	r.record.write(r.file)
	if wait == 0 {
		return r, nil
	}
	fmt.Fprintf(log, "The server %s, so it starts in %v. systemctl restart starts it now.\n", last.trouble(), wait)
	if !sleep(wait) {
		r.End()
		return nil, ErrStopped
	}
	return r, nil
}

func wholePause() (time.Duration, error) {
	text := os.Getenv(pauseVariable)
	if text == "" {
		return 0, nil
	}
	pause, err := time.ParseDuration(text)
	if err != nil || pause < 0 {
		return 0, fmt.Errorf("%s must be a time such as 35s, not %q", pauseVariable, text)
	}
	return pause, nil
}

// Admit takes the mode in which the server is about to start. If it is too early for that mode, the program must fail
// with the error, and the next run waits.
func (r *Run) Admit(strict bool) error {
	if r.isEarly && !strict {
		return errNotStrict
	}
	r.NoteMode(strict)
	return nil
}

// NoteMode records a change of the mode. Call it before the change takes effect.
func (r *Run) NoteMode(strict bool) {
	if r.file != "" {
		r.record.Strict = strict
		r.record.write(r.file)
	}
}

// End records that the run has not failed.
func (r *Run) End() {
	if r.file != "" {
		_ = os.Remove(r.file) // A record that stays costs only a wait.
	}
}
