//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

var withJSON = []string{"--loadmodule", "/usr/lib/valkey/libjson.so"}

// largeDocument is large enough that snapshots, COPY and RESTORE process it in pieces.
var largeDocument = `{"rows":[` + strings.Repeat(`{"n":1,"s":"a\n"},`, 30_000) + `{}],"text":"` +
	strings.Repeat("é", 100_000) + `"}`

func TestJSONSurvivesEveryCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ args, save string }{
		"RDB":               {"--appendonly no", "SAVE"},
		"AOF":               {"--appendonly yes", "PING"},
		"AOF with commands": {"--appendonly yes --aof-use-rdb-preamble no", "BGREWRITEAOF"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary := testenv.Start(t, slices.Concat(strings.Fields(c.args), withJSON, replicationOptions)...)
			p := primary.Client(t)
			p.Do("JSON.MSET", "large", "$", largeDocument, "small", "$", `{"a":[]}`)
			f := follow(t, primary, append(withJSON, "--json.max-document-size", "1")...)
			p.Do("JSON.NUMINCRBY", "large", "$.rows[::7].n", "0.5")
			p.Do("JSON.MERGE", "small", "$", `{"b":1}`)
			p.Do("COPY", "large", "copy")
			p.Do("RESTORE", "restored", 0, p.Do("DUMP", "large"))
			p.Do(c.save)
			testenv.Eventually(t, time.Minute, "the end of the rewrite", func() bool {
				return field(t, p, "aof_rewrite_in_progress") == "0" && field(t, p, "aof_rewrite_scheduled") == "0"
			})
			testenv.SamePlace(t, p, f.client)
			large := p.Do("JSON.GET", "large")
			expect := func(what string, c *testenv.Client) {
				for key, want := range map[string]any{"large": large, "copy": large, "restored": large, "small": `{"a":[],"b":1}`} {
					if got := c.Do("JSON.GET", key); got != want {
						testenv.Lost(t, "%s, %s is %.80v", what, key, got)
					}
				}
			}
			expect("on the replica", f.client)
			primary.Stop(t)
			if c.save == "SAVE" {
				check := exec.CommandContext(t.Context(), testenv.Ours.Tool(t, "valkey-check-rdb"),
					filepath.Join(primary.Dir, "dump.rdb"))
				if out, err := check.CombinedOutput(); err != nil || !strings.Contains(string(out), "4 keys read") {
					t.Errorf("valkey-check-rdb: %v\n%s", err, out)
				}
			}
			primary.Launch(t)
			expect("after a restart", primary.Client(t))
		})
	}
}

func TestJSONIsEvicted(t *testing.T) {
	t.Parallel()
	c := testenv.Start(t, append(withJSON, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru")...).Client(t)
	for i := range 30 {
		begins(t, c.Do("JSON.SET", i, "$", largeDocument), "OK")
	}
	if n := c.Do("DBSIZE").(int64); n == 0 || n > 16 {
		t.Errorf("%d documents are left", n)
	}
}

func TestJSONInStrictMode(t *testing.T) {
	a, b, _ := strictTrio(t, withJSON...)
	begins(t, a.admin.Do("JSON.SET", "k", "$", `{"n":1}`), "OK")
	begins(t, a.admin.Do("JSON.NUMINCRBY", "k", ".n", "1"), "2")
	kept(t, b.reader().Do("JSON.GET", "k"), `{"n":2}`)
}

func TestJSONInACluster(t *testing.T) {
	t.Parallel()
	nodes := testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours}, withJSON...)
	owner := nodes.Owner(t, "a")
	begins(t, owner.Do(t, "JSON.MSET", "a", "$", "1", "{a}2", "$", "2"), "OK")
	begins(t, owner.Do(t, "JSON.MGET", "a", "{a}2", "."), "[1 2]")
	begins(t, owner.Do(t, "JSON.MSET", "a", "$", "1", "b", "$", "2"), "CROSSSLOT")
	begins(t, nodes.Without(owner)[0].Do(t, "JSON.DEBUG", "MEMORY", "a"), "MOVED")
}

func TestJSONWithGoRedis(t *testing.T) {
	t.Parallel()
	srv, ctx := testenv.Start(t, withJSON...), t.Context()
	for _, protocol := range []int{2, 3} {
		c := redis.NewClient(&redis.Options{Addr: srv.Addr, Protocol: protocol, ReadTimeout: deadline})
		t.Cleanup(func() { _ = c.Close() })
		for i, step := range []struct{ got, want any }{
			{c.JSONSet(ctx, "k", "$", map[string]any{"a": []int{1}, "s": "x", "t": true}).Val(), "OK"},
			{c.JSONSetMode(ctx, "k", "$.n", 1, "NX").Val(), "OK"},
			{c.JSONMSet(ctx, "l", "$", "[]").Val(), "OK"},
			{c.JSONMerge(ctx, "k", "$", `{"o":{"p":1}}`).Val(), "OK"},
			{c.JSONArrAppend(ctx, "k", "$.a", 2, 3).Val(), "[3]"},
			{c.JSONArrInsert(ctx, "k", "$.a", 0, 0).Val(), "[4]"},
			{c.JSONArrIndex(ctx, "k", "$.a", 2).Val(), "[2]"},
			{c.JSONArrPop(ctx, "k", "$.a", -1).Val(), "[3]"},
			{c.JSONArrTrimWithArgs(ctx, "k", "$.a", &redis.JSONArrTrimArgs{Start: 0, Stop: new(1)}).Val(), "[2]"},
			{c.JSONArrLen(ctx, "k", "$.a").Val(), "[2]"},
			{c.JSONNumIncrBy(ctx, "k", "$.n", 1.5).Val(), "[2.5]"},
			{*c.JSONStrAppend(ctx, "k", "$.s", `"y"`).Val()[0], "2"},
			{*c.JSONStrLen(ctx, "k", "$.s").Val()[0], "2"},
			{*c.JSONToggle(ctx, "k", "$.t").Val()[0], "0"},
			{*c.JSONObjLen(ctx, "k", "$").Val()[0], "5"},
			{c.JSONObjKeys(ctx, "k", "$.o").Val(), "[[p]]"},
			{c.JSONType(ctx, "k", "$.n").Val(), "[number]"},
			{c.JSONClear(ctx, "k", "$.o").Val(), "1"},
			{c.JSONDel(ctx, "k", "$.t").Val(), "1"},
			{c.JSONGet(ctx, "k", "$").Val(), `[{"a":[0,1],"s":"xy","n":2.5,"o":{}}]`},
			{c.JSONMGet(ctx, "$.s", "k", "l").Val(), `[["xy"] []]`},
			{c.JSONForget(ctx, "k", "$").Val(), "1"},
		} {
			if got := fmt.Sprint(step.got); got != step.want {
				t.Errorf("RESP%d, step %d: %s, want %s", protocol, i, got, step.want)
			}
		}
	}
}
