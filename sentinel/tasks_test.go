package sentinel_test

import (
	"strings"
	"testing"
)

func TestTaskLeaseBindsTheGroup(t *testing.T) {
	t.Parallel()
	all, _ := group(t, 2)
	a, b := all[0], all[1]
	a.await("SENTINEL TASK m HOLD first", "OK")
	b.await("SENTINEL TASK m HOLD first", "OK")
	b.await("SENTINEL TASK m HOLD second", "NOLEASE Another task is running: first")
	b.await("SENTINEL TASK m END first done", "OK")
	a.await("SENTINEL TASK m HOLD first", "NOLEASE The lease has ended")
	a.await("SENTINEL TASK m HOLD second", "OK")
	a.await("SENTINEL HISTORY m", b.where()+" notes the end of a task: first: done")
}

func TestTaskRefusesBadInput(t *testing.T) {
	t.Parallel()
	c := start(t, "sentinel monitor m 127.0.0.1 1 2").client()
	for command, want := range map[string]string{
		"x HOLD a":                           "No such master",
		"m HOLD a b":                         "TASK takes",
		"m END a":                            "TASK takes",
		"m BACKUP a \x1b":                    "control characters",
		"m HOLD " + strings.Repeat("a", 257): "256 bytes",
		"m HOLD " + strings.Repeat("a", 256): "NOQUORUM",
	} {
		if got := say(c, "SENTINEL TASK "+command); !strings.Contains(got, want) {
			t.Errorf("%.40s: %s", command, got)
		}
	}
}
