package frontport

import (
	"testing"
	"time"
)

func TestProtectedSessionOutlastsTheDetectionByDefault(t *testing.T) {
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
		if got := f.timeouts().ProtectedWait; got != c.want {
			t.Errorf("%+v: a session waits %v", c, got)
		}
	}
}

func TestWaitFollowsTheRecoveryTimeUnlessItIsSet(t *testing.T) {
	for isSet, want := range map[bool]time.Duration{false: 45 * time.Second, true: 5 * time.Second} {
		o := &Options{Wait: 5 * time.Second, WaitIsSet: isSet, KeepSessions: true}
		f := &follower{options: o, sources: []*source{{}, {}}}
		record := []string{"down-after-milliseconds", "30000", "min-sync-replicas", "1"}
		f.readRecord(f.sources[0], append(record, "recover-within-milliseconds", "1500"))
		f.readRecord(f.sources[1], record) // This sentinel has yet to get the directive.
		if got := f.timeouts.Load(); got.Wait != want || got.ProtectedWait != want || f.hasWarnedOfWait != isSet {
			t.Errorf("option set %v: %+v, warned %v", isSet, got, f.hasWarnedOfWait)
		}
	}
}
