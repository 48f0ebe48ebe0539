package server

import "testing"

func TestGarbageFollowsTheRateOfAllocation(t *testing.T) {
	const mb, small = 1 << 20, collectorFloor + 2<<20
	for name, test := range map[string]struct {
		collection
		// least and most bound the expected allowance for garbage, in bytes.
		least, most int
	}{
		"a quiet server":           {collection{small, mb, mb}, 2 * mb, 3 * mb},
		"busy scripts":             {collection{small, mb, 1000 * mb}, 8 * mb, 9 * mb},
		"beside a large backlog":   {collection{1000 * mb, mb, 1000 * mb}, 50 * mb, 64 * mb},
		"a script with big tables": {collection{small + 40*mb, 40 * mb, 2000 * mb}, 40 * mb, 48 * mb},
	} {
		if garbage := test.live * test.percent() / 100; garbage < test.least || garbage > test.most {
			t.Errorf("%s: %d bytes of garbage", name, garbage)
		}
	}
}
