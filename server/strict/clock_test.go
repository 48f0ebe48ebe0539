package strict

import (
	"os"
	"os/exec"
	"testing"
	"time"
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
