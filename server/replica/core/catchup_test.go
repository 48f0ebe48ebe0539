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
		"one stall":                   {0, 1, 2 * time.Second, true},
		"slow commands":               {0, megabytes, time.Second, false},
		"slow ones after quick ones":  {200, megabytes, time.Second, false},
		"a few slow ones, at the end": {390, megabytes, time.Second, true},
	} {
		judge, pays := core.NewCatchUp(0, megabytes<<20, 2<<20, 2<<30), true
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
