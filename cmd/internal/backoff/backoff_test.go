package backoff

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

// inUnit gives a test the environment of a unit that has the drop-in.
func inUnit(t *testing.T) {
	t.Helper()
	t.Setenv("RUNTIME_DIRECTORY", t.TempDir())
	t.Setenv("NOTIFY_SOCKET", "unused")
	t.Setenv("INVOCATION_ID", "first")
	t.Setenv(pauseVariable, "35s")
}

func stopped(time.Duration) bool { return false }

// begin begins a new run, which must wait for so many seconds. A run that a test does not end has failed.
func begin(t *testing.T, seconds int) *Run {
	t.Helper()
	t.Setenv("INVOCATION_ID", rand.Text())
	var waited time.Duration
	r, err := Begin(io.Discard, func(d time.Duration) bool {
		waited = d
		return true
	})
	if err != nil || waited != time.Duration(seconds)*time.Second {
		t.Fatalf("the run waits for %v, want %d s (%v)", waited, seconds, err)
	}
	return r
}

func start(t *testing.T, seconds int, strict bool) *Run {
	t.Helper()
	r := begin(t, seconds)
	if err := r.Admit(strict); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestStrictServerBacksOffUntilItIsSteady(t *testing.T) {
	inUnit(t)
	var r *Run
	for _, seconds := range []int{0, 0, 1, 2, 4, 8, 16, 32, 35, 35} {
		r = start(t, seconds, true)
	}
	r.record.Began = sinceBoot() - steadyAfter
	r.record.write(r.file)
	start(t, 0, true)
	start(t, 1, true)
}

func TestWholePause(t *testing.T) {
	for name, fail := range map[string]func(*testing.T){
		"asynchronous":             func(t *testing.T) { start(t, 0, false) },
		"switched off at run time": func(t *testing.T) { start(t, 0, true).NoteMode(false) },
		"unreadable configuration": func(t *testing.T) { begin(t, 0) },
		"off in the file": func(t *testing.T) {
			start(t, 0, false).NoteMode(true)
			if err := begin(t, 0).Admit(false); !errors.Is(err, errNotStrict) {
				t.Errorf("an early start gives %v", err)
			}
		},
		"torn record": func(t *testing.T) {
			if err := os.Truncate(start(t, 0, true).file, 60); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inUnit(t)
			fail(t)
			start(t, 35, false).End()
			start(t, 0, false)
		})
	}
}

func TestOperatorEndsTheWait(t *testing.T) {
	inUnit(t)
	start(t, 0, false)
	t.Setenv("INVOCATION_ID", "stopped")
	if _, err := Begin(io.Discard, stopped); !errors.Is(err, ErrStopped) {
		t.Error("the run goes on")
	}
	start(t, 0, false)
}

func TestProgramReplacesItselfWithoutAWait(t *testing.T) {
	inUnit(t)
	start(t, 0, false)
	if r, err := Begin(io.Discard, stopped); err != nil || r.Admit(false) != nil {
		t.Error("the run ends:", err)
	}
}

func TestUnitKeepsThePauseUntilItGetsTheDropIn(t *testing.T) {
	inUnit(t)
	t.Setenv(pauseVariable, "")
	start(t, 0, false)
	start(t, 0, false)
	t.Setenv(pauseVariable, "1m")
	start(t, 60, false)
	t.Setenv(pauseVariable, "soon")
	if _, err := Begin(io.Discard, stopped); err == nil || !strings.Contains(err.Error(), pauseVariable) {
		t.Errorf("a bad pause gives %v", err)
	}
}
