package testenv_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"valkey/testenv"
)

func TestPollLooksOnceMoreAfterItsDeadline(t *testing.T) {
	slow := errors.New("slow")
	for name, c := range map[string]struct {
		limit, ctxLimit time.Duration
		second          error
	}{
		"the limit passes":   {time.Second, time.Hour, nil},
		"the context ends":   {time.Hour, time.Second, nil},
		"the obstacle stays": {time.Second, time.Hour, slow},
		"it stays to an end": {time.Hour, time.Second, slow},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.ctxLimit)
			defer cancel()
			looks := 0
			err := testenv.Poll(ctx, c.limit, func() error {
				looks++
				if looks > 1 {
					return c.second
				}
				_ = testenv.Pause(t.Context(), time.Minute)
				return slow
			})
			if looks != 2 || !errors.Is(err, c.second) {
				t.Errorf("%s: %v after %d looks", name, err, looks)
			}
		})
	}
}

func TestEventuallyRaisesAShortLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		testenv.Eventually(t, time.Millisecond, "time passes", func() bool { return time.Since(began) > testenv.Patience/2 })
	})
}

// observed is a fake test that records its failures and cleanups instead of passing them to the real test.
type observed struct {
	testing.TB
	artifacts      string
	errors, output string
	cleanups       []func()
}

func (o *observed) Error(args ...any)                 { o.errors += fmt.Sprintln(args...) }
func (o *observed) Errorf(format string, args ...any) { o.Error(fmt.Sprintf(format, args...)) }
func (o *observed) Logf(format string, args ...any)   { o.output += fmt.Sprintf(format, args...) }
func (o *observed) FailNow()                          {}
func (o *observed) Failed() bool                      { return o.errors != "" }
func (o *observed) ArtifactDir() string               { return o.artifacts }
func (o *observed) Cleanup(f func())                  { o.cleanups = append(o.cleanups, f) }

func (o *observed) end() {
	for _, f := range slices.Backward(o.cleanups) {
		f()
	}
}

// say runs a process that writes text to its standard error, followed by enough output to push text out of the log tail
// that a failure shows.
func say(t testing.TB, text string) *testenv.Process {
	t.Helper()
	p := testenv.Spawn(t, exec.Command("sh", "-c", `printf '%s\n%20000s\nlast words\n' "$0" . >&2`, text))
	p.Wait(t)
	return p
}

func TestCrashFailsTheTestAndKeepsAllLogs(t *testing.T) {
	for line, want := range map[string]string{
		"panic: BUG: torn page":                        "panic: BUG: torn page",
		"fatal error: concurrent map writes":           "fatal error: concurrent map writes",
		"WARNING: DATA RACE":                           "WARNING: DATA RACE",
		"1:M # Valkey 9.1.0 crashed by panic: BUG: no": "panic: BUG: no",
		"1:M # Valkey 9.1.0 crashed by signal: 11":     "fatal error: crashed by signal: 11",
		"SIGSEGV: segmentation violation":              "fatal error: SIGSEGV",
	} {
		test := &observed{TB: t, artifacts: t.TempDir()}
		say(test, "started\n"+line)
		say(test, "a bystander") // The bystander's cleanup runs before the other process's crash is found.
		test.end()
		if !strings.Contains(test.errors, want) || strings.Count(test.output, " .\nlast words") != 2 {
			t.Errorf("%s: the test fails with %q, and shows %d bytes", line, test.errors, len(test.output))
		}
		for name, first := range map[string]string{"01-sh.log": "started", "02-sh.log": "a bystander"} {
			if log, err := os.ReadFile(filepath.Join(test.artifacts, name)); !strings.HasPrefix(string(log), first) {
				t.Errorf("%s: %s has %.20q, %v", line, name, log, err)
			}
		}
	}
}

func TestPassingTestShowsNoLog(t *testing.T) {
	test := &observed{TB: t, artifacts: t.TempDir()}
	say(test, "1:M # Fatal error loading the DB, and no panic: none at all")
	say(test, "panic: on purpose").ExpectCrash()
	test.end()
	if kept, _ := os.ReadDir(test.artifacts); test.errors+test.output != "" || len(kept) > 0 {
		t.Errorf("the test says %.200q, and keeps %v", test.errors+test.output, kept)
	}
}

func TestOnlyOtherDataIsMarkedAsLost(t *testing.T) {
	for reply, lost := range map[any]bool{
		"older": true, testenv.Null("$-1"): true, testenv.Error("LOADING"): false, os.ErrDeadlineExceeded: false,
	} {
		synctest.Test(t, func(t *testing.T) {
			test := &observed{TB: t}
			testenv.Holds(test, "the key", "newer", func() any { return reply })
			if !test.Failed() || strings.HasPrefix(test.errors, testenv.LostData) != lost {
				t.Errorf("%v: the test fails with %q", reply, test.errors)
			}
		})
	}
}
