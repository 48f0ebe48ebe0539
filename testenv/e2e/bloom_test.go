//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// TestBloomSurvivesEveryCopy checks that filters with random seeds, including a multi-page filter and an expanded
// filter, have the same bits on a replica and after a restart from each kind of file. A server without the module
// refuses those files.
func TestBloomSurvivesEveryCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ args, save, refusal string }{
		"RDB":               {"--appendonly no", "SAVE", `key "`},
		"AOF":               {"--appendonly yes", "PING", `the command "BF.INSERT"`},
		"AOF with commands": {"--appendonly yes --aof-use-rdb-preamble no", "BGREWRITEAOF", `the command "BF.LOAD"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			on := []string{"--loadmodule", "/usr/lib/valkey/libvalkey_bloom.so"}
			primary := testenv.Start(t, slices.Concat(strings.Fields(c.args), on, replicationOptions)...)
			p := primary.Client(t)
			p.Do("BF.RESERVE", "large", "0.001", 1_000_000)
			addItems(p, 0, "large", "grown")
			f := follow(t, primary, append(on, "--bf.bloom-memory-usage-limit", "1")...)
			addItems(p, 500, "large", "grown", "later")
			testenv.InSync(t, "on the replica", p, f.client)

			digest := p.Do("DEBUG", "DIGEST")
			p.Do(c.save)
			testenv.Eventually(t, time.Minute, "the end of the rewrite", func() bool {
				return field(t, p, "aof_rewrite_in_progress") == "0" && field(t, p, "aof_rewrite_scheduled") == "0"
			})
			primary.Stop(t)
			path, _ := testenv.Ours.Find()
			off := exec.CommandContext(t.Context(), path, append(strings.Fields(c.args), "--port", "0",
				"--unixsocket", filepath.Join(t.TempDir(), "s"), "--dir", primary.Dir)...)
			out, err := off.CombinedOutput()
			if err == nil || !strings.Contains(string(out), c.refusal) || !strings.Contains(string(out), "'loadmodule bf'") {
				t.Errorf("without the module: %v\n%s", err, out)
			}
			primary.Launch(t)
			if got := primary.Client(t).Do("DEBUG", "DIGEST"); got != digest {
				testenv.Lost(t, "after the restart the digest is %v, want %v", got, digest)
			}
		})
	}
}

func addItems(c *testenv.Client, first int, keys ...string) {
	for _, key := range keys {
		args := []any{"BF.MADD", key}
		for i := range 500 {
			args = append(args, strconv.Itoa(first+i))
		}
		c.Do(args...)
	}
}

func TestBloomWithGoRedis(t *testing.T) {
	t.Parallel()
	srv, ctx := testenv.Start(t, "--loadmodule", "redisbloom.so"), t.Context()
	for _, protocol := range []int{2, 3} {
		c := redis.NewClient(&redis.Options{Addr: srv.Addr, Protocol: protocol, ReadTimeout: deadline})
		t.Cleanup(func() { _ = c.Close() })
		key := "k" + strconv.Itoa(protocol)
		reserved := c.BFReserveExpansion(ctx, key, 1e-9, 2, 4)
		added, more := c.BFAdd(ctx, key, "a"), c.BFMAdd(ctx, key, "a", "b")
		inserted := c.BFInsert(ctx, key, &redis.BFInsertOptions{NoCreate: true}, "c")
		exists, all := c.BFExists(ctx, key, "b"), c.BFMExists(ctx, key, "c", "d")
		card := c.BFCard(ctx, key)
		info := c.BFInfo(ctx, key)
		capacity := c.BFInfoCapacity(ctx, key)
		got := fmt.Sprint(reserved.Val(), added.Val(), more.Val(), inserted.Val(), exists.Val(), all.Val(), card.Val(),
			info.Val().Filters, info.Val().ExpansionRate, capacity.Val().Capacity)
		if want := "OKtrue [false true] [true] true [true false] 3 2 4 10"; got != want {
			t.Errorf("RESP%d: %s, want %s (%v, %v)", protocol, got, want, info.Err(), capacity.Err())
		}
	}
}
