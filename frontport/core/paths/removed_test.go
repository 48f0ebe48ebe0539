package paths

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"
)

func TestSilentRemovedPrimaryGetsTheWaitOnlyIfItMayOweReplies(t *testing.T) {
	const wait, removedAt = 20 * time.Second, 5 * time.Second
	for name, c := range map[string]struct{ silentFrom, earliest, latest time.Duration }{
		"before the removal": {removedAt - time.Second, removedAt + wait - time.Second, removedAt + wait + ProbeMax},
		"after the removal":  {removedAt + time.Second, removedAt + time.Second, removedAt + time.Second + DoubtEvery},
	} {
		table := Table{Random: rand.New(rand.NewPCG(1, 1))}
		scene := Scene{Primary: "a:1", Servers: []string{"a:1"}, CanAsk: true}
		var now time.Duration
		for isGone := false; !isGone && now < time.Minute; isGone = now >= removedAt && table.IsPrimaryGone(wait, now) {
			now += 10 * time.Millisecond
			if now == removedAt {
				scene = scene.OfRemovedShard()
			}
			table.Follow(scene, now)
			outcome := Outcome{Result: Serving}
			if now >= c.silentFrom {
				outcome = Outcome{Result: Unreachable, Cause: os.ErrDeadlineExceeded}
			}
			for _, probe := range table.Due(now) {
				table.Record(probe.Address, outcome, now)
			}
		}
		if now < c.earliest || now > c.latest {
			t.Errorf("silent from %s: given up at %v", name, now)
		}
	}
}
