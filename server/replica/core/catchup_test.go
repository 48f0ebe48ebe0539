package core_test

import (
	"testing"
	"time"

	"valkey/server/replica/core"
)

func TestCatchUpEndsIfAFullSyncIsQuicker(t *testing.T) {
	const megabytes, quick = 400, 10 * time.Millisecond
	for name, c := range map[string]struct {
		// The megabytes from slowFrom up to slowTo take slow each.
		slowFrom, slowTo int64
		slow             time.Duration
		pays             bool
	}{
		"quick commands":              {pays: true},
		"one stall":                   {0, 1, time.Minute, true},
		"slow commands":               {0, megabytes, time.Second, false},
		"slow ones after quick ones":  {200, megabytes, time.Second, false},
		"a few slow ones, at the end": {390, megabytes, time.Second, true},
	} {
		judge, pays := core.NewCatchUp(0, megabytes<<20, core.Size{Keys: 2 << 20, MemoryBytes: 2 << 30}), true
		for n := int64(0); pays && n < megabytes; n++ {
			work := quick
			if c.slowFrom <= n && n < c.slowTo {
				work = c.slow
			}
			pays = judge.Pays((n+1)<<20, work)
		}
		if pays != c.pays {
			t.Errorf("%s: the catch-up pays: %t", name, pays)
		}
	}
}

func TestSlowLinkTakesWhicheverIsShorter(t *testing.T) {
	const megabytes = 400
	for snapshotBytes, want := range map[int64]bool{2 << 30: true, 100 << 20: false} {
		judge, pays := core.NewCatchUp(0, megabytes<<20, core.Size{MemoryBytes: 2 << 30, SnapshotBytes: snapshotBytes}), true
		for n := int64(0); pays && n < megabytes; n++ {
			judge.Waited(time.Second / 2)
			pays = judge.Pays((n+1)<<20, time.Millisecond)
		}
		if pays != want {
			t.Errorf("beside a snapshot of %d bytes, the catch-up pays: %t", snapshotBytes, pays)
		}
	}
}
