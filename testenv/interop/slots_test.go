//go:build compat

package interop

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// movingTags are hash tags for slots 0 and 1, which are the first that a reshard moves.
var movingTags = []string{"{06S}", "{Qi}"}

// fillMoving creates a value of each type in slot 0 of two databases. The values in the first are large enough to be
// moved in pieces.
func fillMoving(t *testing.T, n *testenv.Node) {
	t.Helper()
	client := n.Client(t)
	for db, size := range []int{3000, 3} {
		commands := [][]any{{"SELECT", db}, {"SET", "{06S}string", strings.Repeat("s", 100*size), "EX", 3600}}
		for i := range size {
			element := fmt.Sprintf("%040d", i)
			commands = append(commands, []any{"RPUSH", "{06S}list", element}, []any{"SADD", "{06S}set", element},
				[]any{"HSET", "{06S}hash", element, i}, []any{"ZADD", "{06S}zset", fmt.Sprint(i, ".1"), element},
				[]any{"XADD", "{06S}stream", fmt.Sprint(i+1, "-0"), "f", element})
		}
		commands = append(commands, []any{"EXPIRE", "{06S}list", 3600}, []any{"XGROUP", "CREATE", "{06S}stream", "g", 0},
			[]any{"HSETEX", "{06S}hash", "EX", 3600, "FIELDS", 1, "timed", "v"},
			[]any{"XREADGROUP", "GROUP", "g", "c", "COUNT", 2, "STREAMS", "{06S}stream", ">"})
		for _, reply := range client.Pipeline(commands...) {
			if _, failed := reply.(testenv.Error); failed {
				t.Fatal(reply)
			}
		}
	}
}

// describeMoving returns the node's copy of the values that fillMoving created, as text.
func describeMoving(t *testing.T, n *testenv.Node) (text string) {
	t.Helper()
	client := n.Client(t)
	defer client.Close()
	for db := range 2 {
		text += fmt.Sprintln(client.Pipeline([]any{"SELECT", db},
			[]any{"DEBUG", "DIGEST-VALUE", "{06S}string", "{06S}list", "{06S}set", "{06S}hash", "{06S}zset", "{06S}stream"},
			[]any{"XPENDING", "{06S}stream", "g"}, []any{"HPEXPIRETIME", "{06S}hash", "FIELDS", 1, "timed"}))
	}
	return text
}

// countMoving increments counters in the moving slots until stop is called, which checks them against what was
// acknowledged.
func countMoving(t *testing.T, c testenv.Cluster) (stop func()) {
	t.Helper()
	const counters = 50
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), MaxRedirects: 100, ReadTimeout: deadline})
	t.Cleanup(func() { client.Close() })
	key := func(i int) string { return fmt.Sprint(movingTags[i%len(movingTags)], "count", i%counters) }
	writing, cancel := context.WithCancel(t.Context())
	acknowledged, done := map[string]int64{}, make(chan error, 1)
	go func() {
		for i := 0; writing.Err() == nil; i++ {
			n, err := client.Incr(t.Context(), key(i)).Result()
			acknowledged[key(i)]++
			if err == nil && n != acknowledged[key(i)] {
				err = fmt.Errorf("%s: INCR %s is %d, want %d", testenv.LostData, key(i), n, acknowledged[key(i)])
			}
			if err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	return func() {
		cancel()
		if err := <-done; err != nil || len(acknowledged) != counters {
			t.Fatalf("after writes to %d counters: %v", len(acknowledged), err)
		}
		for key, want := range acknowledged {
			if n, err := client.Get(t.Context(), key).Int64(); err != nil && !errors.Is(err, redis.Nil) {
				t.Error(err)
			} else if n != want {
				testenv.Lost(t, "%s is %d, want %d", key, n, want)
			}
		}
	}
}

// TestMixedClusterMovesSlots moves slots from our server to Valkey and back under a writer: key by key and atomically,
// by reshard and rebalance, with each valkey-cli. Each primary has a replica of the other kind.
func TestMixedClusterMovesSlots(t *testing.T) {
	c := testenv.StartCluster(t, 2, []testenv.Program{ours, stock, stock, ours}, "--cluster-databases", "2")
	fillMoving(t, c[0])
	want, stop := describeMoving(t, c[0]), countMoving(t, c)
	for _, cli := range []testenv.Program{ours, stock} {
		for _, how := range [][]string{nil, {"--cluster-use-atomic-slot-migration"}} {
			move := func(to *testenv.Node, args ...string) {
				t.Helper()
				args = append(append([]string{"--cluster"}, args...), how...)
				if out, err := exec.CommandContext(t.Context(), cli.Tool(t, "valkey-cli"), args...).CombinedOutput(); err != nil {
					t.Fatalf("%v's valkey-cli %v: %v\n%s", cli, args, err, out)
				}
				c.Settle(t)
				if got := describeMoving(t, to); got != want {
					testenv.Lost(t, "after %v's valkey-cli %v the values are\n%swant\n%s%v", cli, args, got, want, to.Members(t))
					t.FailNow()
				}
			}
			move(c[1], "reshard", c[0].Addr, "--cluster-from", c[0].ID, "--cluster-to", c[1].ID, "--cluster-slots", "4",
				"--cluster-yes")
			move(c[0], "rebalance", c[0].Addr, "--cluster-threshold", "0.001",
				"--cluster-weight", c[2].ID+"=5") // c[2] is a replica, so its weight is ignored.
		}
	}
	stop()
	for i, primary := range c[:2] {
		testenv.Holds(t, "the replica has its primary's data", fmt.Sprint(primary.Do(t, "DEBUG", "DIGEST")),
			func() any { return c[i+2].Do(t, "DEBUG", "DIGEST") })
	}
	if left := c[1].Do(t, "CLUSTER", "COUNTKEYSINSLOT", 0); left != int64(0) {
		testenv.Lost(t, "%v keys were left behind", left)
	}
}
