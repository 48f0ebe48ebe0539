package front

import (
	"testing"
	"time"
)

func TestCoveredSessionOutlastsTheDetectionByDefault(t *testing.T) {
	for _, c := range []struct {
		downAfter, minSync string
		isSet              bool
		want               time.Duration
	}{
		{"30000", "1", false, 33 * time.Second},
		{"500", "1", false, 5 * time.Second},
		{"30000", "1", true, 5 * time.Second},
		{"30000", "0", false, 5 * time.Second},
	} {
		f := &port{options: Options{Wait: 5 * time.Second, WaitIsSet: c.isSet, KeepSessions: true}}
		f.follower = &follower{options: &f.options}
		f.follower.readRecord(new(source), []string{"down-after-milliseconds", c.downAfter, "min-sync-replicas", c.minSync})
		if got := f.coveredWait(); got != c.want {
			t.Errorf("%+v: a session waits %v", c, got)
		}
	}
}
