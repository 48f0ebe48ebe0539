package strict

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"valkey/internal/clock"
)

// TestClockRunsDuringASuspend runs itself in a time namespace, which looks like a machine that has slept for ten years.
func TestClockRunsDuringASuspend(t *testing.T) {
	const slept, inside = 10 * 365 * 24 * time.Hour, "VALKEY_TEST_SUSPENDED"
	if os.Getenv(inside) != "" {
		if sinceBoot() < slept {
			t.Fatalf("the clock shows %v", sinceBoot())
		}
		return
	}
	unshare := func(command ...string) *exec.Cmd {
		return exec.Command("unshare", append([]string{"--user", "--time", "--boottime=315360000", "--fork"}, command...)...)
	}
	if out, err := unshare("true").CombinedOutput(); err != nil {
		t.Skipf("!!! SKIPPED: no time namespace: %v %s", err, out)
	}
	t.Setenv(inside, "1")
	if out, err := unshare(os.Args[0], "-test.run", t.Name()).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestBootClockAsksOnlyWhenTheWallClockJumps(t *testing.T) {
	var awake, slept, stepped, stall time.Duration
	asked := 0
	c := bootClock{
		read: func() clock.Reading {
			return clock.At(clock.Start.Add(awake), clock.Wall((awake + slept + stepped).Milliseconds()))
		},
		ask: func() time.Duration {
			asked++
			defer func() { awake, stall = awake+stall, 0 }()
			return awake + slept
		},
	}
	for _, step := range []struct {
		name   string
		change func()
		asks   int
	}{
		{"the start", func() {}, 1},
		{"an hour", func() { awake += time.Hour }, 0},
		{"a short suspend", func() { slept += time.Millisecond }, 1},
		{"a step back", func() { stepped -= time.Hour }, 1},
		{"a suspend, and a stall in the system call", func() { slept, stall = slept+time.Minute, time.Second }, 2},
	} {
		asked = 0
		step.change()
		for range 3 {
			want := awake + slept
			if got := c.now(); got != want {
				t.Errorf("after %s the clock shows %v, not %v", step.name, got, want)
			}
		}
		if asked != step.asks {
			t.Errorf("after %s the kernel is asked %d times", step.name, asked)
		}
	}
}
