package tasks

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/cli/remote"
)

// The sentinel's replies to TASK HOLD change during the task's first step, as when the `rolling` task has upgraded that
// sentinel's machine.
func TestOnlyALostLeaseEndsATask(t *testing.T) {
	const (
		granted = "+OK\r\n"
		unknown = "-ERR unknown subcommand 'TASK'\r\n"
		denied  = "-NOLEASE another task runs\r\n"
	)
	for name, c := range map[string]struct {
		before string
		steps  int
	}{
		"a dead holder of an upgraded sentinel's log": {unknown, 2},
		"another task has taken the lease":            {granted, 1},
	} {
		t.Run(name, func(t *testing.T) {
			var mu sync.Mutex
			steps, denials := 0, 0
			met := make(chan struct{})
			sentinel := fakeNode(t, "sentinel", func(command string) string {
				mu.Lock()
				defer mu.Unlock()
				switch {
				case !strings.Contains(command, " HOLD "):
					return granted
				case steps == 0:
					return c.before
				case denials == 3:
					return granted
				case denials == 0:
					close(met)
				}
				denials++
				return denied
			})
			r := quietRunner(t)
			r.dir.sentinels, r.wait.timeout = []*remote.Node{sentinel}, time.Hour
			must(t, r.lock(t.Context(), settleMax, "mymaster"))
			p := &plan{healthy: func() error { return nil }, result: func() string { return "" }}
			for range 2 {
				p.add(func(context.Context) error {
					mu.Lock()
					steps++
					mu.Unlock()
					<-met
					return nil
				}, "step")
			}
			err := r.execute(t.Context(), p)
			r.lease.release(err)
			if steps != c.steps || (err == nil) != (c.steps == 2) {
				t.Errorf("%d steps have run: %v", steps, err)
			}
		})
	}
}
