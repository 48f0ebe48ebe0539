package sim

import (
	"time"

	"valkey/sentinel/monitor"
	"valkey/sentinel/scripts"
)

// scriptTime is how long a script takes at most, unless it hangs.
const scriptTime = 20 * time.Millisecond

// hangScripts makes a sentinel's notification script hang for a minute, and triggers it with SENTINEL SET until all
// slots for running scripts are taken.
func (f *Fleet) hangScripts(t target) {
	f.Logf("the notification script of %s hangs", t.n.addr())
	t.n.pagerBack = f.Now + time.Minute
	for range scripts.RunningMax + 4 {
		t.n.ask(func(req uint64) monitor.Event {
			options := []monitor.Option{{Name: "parallel-syncs", Value: "1"}}
			return monitor.SetPrimary{Req: req, Name: name(t.p), Options: options}
		})
	}
}

// queueScript queues a script, and checks that a client-reconfig-script waits only for others of its kind.
func (n *node) queueScript(s monitor.Script) {
	n.scripts.Add(s, n.World.Now)
	n.startScripts()
	if !s.Reconfig {
		return
	}
	running, all := 0, 0
	for _, j := range n.scripts.Jobs() {
		if j.Reconfig {
			all++
		}
		if j.Reconfig && j.Running {
			running++
		}
	}
	if running < min(all, scripts.RunningMax) {
		n.check.fail(clientsTold,
			"the script for the clients of %s waits at %s, though only %d run", s.Args[0], n.addr(), running)
	}
}

// startScripts starts all scripts that are due. Each eventually succeeds.
func (n *node) startScripts() {
	w := n.World
	for j := n.scripts.Next(w.Now); j != nil; j = n.scripts.Next(w.Now) {
		takes := w.Between(0, scriptTime)
		if !j.Reconfig {
			takes = max(takes, n.pagerBack-w.Now)
		}
		n.After(takes, func() {
			n.scripts.Ended(j, 0, 0, w.Now)
			n.startScripts()
		})
	}
}
