//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"valkey/testenv"
)

// restartInOrder shuts the server down cleanly by SIGTERM, calls meanwhile, and starts the server again.
func (n *strictNode) restartInOrder(meanwhile func()) {
	n.Stop(n.t)
	meanwhile()
	n.Launch(n.t)
	n.admin = n.Client(n.t)
}

// TestStrictDataIDOutlivesAnOrderlyStop checks that a server keeps its data id (which proves that it has lost no data)
// across a restart. It runs without appendfsync always, so only the marker file of a clean shutdown can preserve the
// id.
func TestStrictDataIDOutlivesAnOrderlyStop(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{"log": {"--appendonly", "yes"}, "dump": {"--save", "3600 1"}} {
		t.Run(name, func(t *testing.T) {
			a, b, c := strictTrio(t, args...)
			begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
			for role, n := range map[string]*strictNode{"primary": a, "replica": b} {
				before := n.ask().Data
				n.restartInOrder(func() {})
				if r := n.ask(); r.Data != before || !r.Stopped {
					t.Errorf("the %s had the data id %s, and now reports %s", role, before, r)
				}
				n.restart()
				if r := n.ask(); r.Data == before || r.Stopped {
					t.Errorf("the %s has used its mark again after a crash: %s", role, r)
				}
			}

			before := c.ask().Data
			c.restartInOrder(func() {
				for _, data := range []string{"appendonlydir", "dump.rdb"} {
					if err := os.RemoveAll(filepath.Join(c.Dir, data)); err != nil {
						t.Fatal(err)
					}
				}
			})
			if r := c.ask(); r.Data == before || r.Stopped {
				t.Errorf("a mark without its data has kept the id: %s", r)
			}
		})
	}
}

// TestStrictMarkedDataIDEndsWithTheNextSet checks that a data id (which proves that a server has lost no data) survives
// a clean shutdown only until the next in-sync set. Otherwise a copy of the stopped server's folder could pass for a
// member of that set.
func TestStrictMarkedDataIDEndsWithTheNextSet(t *testing.T) {
	a, b, c := strictTrio(t, "--appendonly", "yes")
	b.restartInOrder(func() {})
	b.follow(a)
	testenv.Linked(t, b.admin)
	a.lead(2, b, c)
	testenv.Eventually(t, deadline, "the replica has a new data id", func() bool {
		r := b.ask()
		return r.Data == r.Run && !r.Stopped
	})
}
