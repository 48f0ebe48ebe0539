package paths

import (
	"math/rand/v2"
	"os"
	"syscall"
	"testing"
	"time"
)

func TestRemovedPrimaryIsWaitedForOnlyIfItMayOweReplies(t *testing.T) {
	const s = time.Second
	const wait, removedAt, end = 20 * s, 40 * s, 200 * s
	silent := Outcome{Result: Unreachable, Cause: os.ErrDeadlineExceeded}
	refused := Outcome{Result: Unreachable, Cause: syscall.ECONNREFUSED}
	for name, c := range map[string]struct {
		failure           Outcome
		from, to, givenUp time.Duration
		wasDown           bool
	}{
		"silent after the removal":        {silent, removedAt + s, end, removedAt + s, false},
		"stopped after the removal":       {refused, removedAt + s, end, removedAt + s, false},
		"out of reach since just before":  {silent, removedAt - s, end, removedAt + time.Minute, false},
		"out of reach since long before":  {silent, s, end, removedAt + time.Minute, false},
		"dead since just before":          {silent, removedAt - 5*s, end, removedAt + 15*s, true},
		"dead since long before":          {silent, s, end, removedAt, true},
		"an outage ends with the news":    {silent, s, removedAt, end, false},
		"an outage ends after the news":   {silent, s, removedAt + 50*s, end, false},
		"a firewall rejects until then":   {refused, s, removedAt, end, false},
		"a dead server is back with news": {silent, s, removedAt, end, true},
	} {
		table := Table{Random: rand.New(rand.NewPCG(1, 1))}
		scene := Scene{Primary: "a:1", Servers: []string{"a:1"}, CanAsk: true}
		var now time.Duration
		// As in the shell, the question comes before the table has the new scene.
		for ; now < end && (now < removedAt || !table.IsPrimaryGone(wait, now)); now += 10 * time.Millisecond {
			if now == removedAt {
				scene = scene.OfRemovedShard(c.wasDown)
			}
			table.Follow(scene, now)
			if now == removedAt && table.IsPrimaryGone(wait, now) {
				t.Errorf("%s: given up without a new probe", name)
			}
			outcome := Outcome{Result: Serving}
			if now >= c.from && now < c.to {
				outcome = c.failure
				table.Doubt(DoubtEvery)
			}
			for _, probe := range table.Due(now) {
				table.Record(probe.Address, outcome, now)
			}
		}
		if now < c.givenUp || now > c.givenUp+ProbeMax {
			t.Errorf("%s: given up at %v, not at %v", name, now, c.givenUp)
		}
	}
}
