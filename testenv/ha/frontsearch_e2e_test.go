//go:build e2e

package ha_test

import (
	"fmt"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// A query that waited for the former primary would get an error at its timeout, which is below testenv.Patience.
func TestSearchOutlastsTheFailoverOfAnotherShard(t *testing.T) {
	t.Parallel()
	lines := fmt.Sprintf("loadmodule libsearch.so\nsearch.default-timeout-ms %d\n", testenv.Patience.Milliseconds()/2)
	c := ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true, Lines: lines}, 2)
	s := startClusterFront(t, c.Shards[0], reservePorts(t))
	s.leadsTo(c.Shards[0], c.Shards[1])
	wantReply(t, s.at(0), "OK", "FT.CREATE", "idx", "SCHEMA", "n", "NUMERIC", "t", "TAG")
	wantReply(t, s.at(0), "2", "HSET", lowKey, "n", 1, "t", "low")
	wantReply(t, s.at(1), "2", "HSET", highKey, "n", 2, "t", "high")

	for round, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		script := [][2]string{
			{"FT.SEARCH idx * LIMIT 0 0", "[2]"},
			{"FT.AGGREGATE idx * GROUPBY 0 REDUCE SUM 1 @n AS sum", "sum 3"},
			{"FT.TAGVALS idx t", "[high low]"},
			{"FT.INFO idx PRIMARY", "num_docs 2"},
			{fmt.Sprintf("FT.CREATE new%d SCHEMA n NUMERIC", round), "OK"},
		}
		askers := []*ha.Node{s.at(0)}
		if signal == syscall.SIGSTOP { // After a kill, a direct client gets an error at once.
			askers = append(askers, c.Shards[0].Settle(t))
		}
		other := c.Shards[1]
		old := other.Settle(t)
		other.Hasten(t)
		noError(t, syscall.Kill(old.PID, signal))
		var replies []func()
		for i, asker := range askers {
			for _, step := range script[:len(script)-i] { // Only one may create the index.
				client := talk{testenv.Connect(t, asker.Addr), t}
				client.play(step[0])
				replies = append(replies, func() { client.play("=> " + step[1]) })
			}
		}
		for _, check := range replies {
			check()
		}
		noError(t, other.Kill(syscall.SIGKILL, old))
		noError(t, other.Start(old))
		c.Settle(t)
	}
}
