package sim

import (
	"testing"
	"time"
)

// TestRewatchedPrimaryIsFollowedWithoutTheGroup sends REMOVE and MONITOR to a sentinel that cannot tell its group of
// either. Its clients must still learn of the next failover.
func TestRewatchedPrimaryIsFollowedWithoutTheGroup(t *testing.T) {
	for how, separate := range map[string]func(f *Fleet, n *node){
		"removed": func(f *Fleet, n *node) { f.dismiss(n, time.Hour) },
		"cut off": func(f *Fleet, n *node) {
			for _, other := range f.Nodes[:2] {
				f.sever(n.addr(), other.addr(), false, time.Hour)
			}
		},
	} {
		t.Run(how, func(t *testing.T) {
			f := small(t, *first)
			n, old := f.Nodes[2], f.primary()
			separate(f, n)
			f.Run(5 * time.Second)
			f.removeForAWhile(target{n: n, away: time.Second})
			f.Run(10 * time.Second)
			old.kill()
			f.moved(t, old.addr())
			successor := f.primary()
			f.Mend()
			f.mustSettle(t)
			if f.primary() != successor {
				t.Fatalf("%s\nthe sentinel's return has moved the primary", f.Story())
			}
		})
	}
}
