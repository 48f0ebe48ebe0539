//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// awaitReply repeats a command until its reply contains text.
func awaitReply(t *testing.T, c *testenv.Client, text string, command ...any) {
	t.Helper()
	testenv.Eventually(t, deadline, fmt.Sprint(command[0], " answers ", text), func() bool {
		return strings.Contains(fmt.Sprint(c.Do(command...)), text)
	})
}

// unloadable holds scripts whose writes a server can load only if it was started with the arguments in roomy. Each
// script's key in the map names what a default server lacks.
var (
	roomy      = []string{"--loadmodule", "json", "--databases", "32", "--repl-diskless-sync-delay", "0"}
	unloadable = map[string]string{
		"modules":   "redis.call('JSON.SET', 'doc', '$', '{}') redis.call('SET', 'k', 'later')",
		"databases": "redis.call('SET', 'first', 1) redis.call('SELECT', 20) redis.call('SET', 'k', 'later')",
	}
)

func TestUnloadableCopyReplacesNothing(t *testing.T) {
	t.Parallel()
	for lacking, script := range unloadable {
		primary := testenv.Start(t, roomy...)
		primary.Client(t).Do("EVAL", script, 0)
		for _, mode := range []string{"disabled", "on-empty-db", "swapdb", "flush-before-load"} {
			replica := testenv.Start(t, "--repl-diskless-load", mode)
			c := replica.Client(t)
			c.Do("SET", "k", "kept")
			c.Do("SAVE")
			testenv.Follow(t, c, primary.Addr)
			awaitReply(t, c, "replica_copy_needs:"+lacking, "INFO", "replication")
			awaitReply(t, c, "OK", "REPLICAOF", "NO", "ONE")
			kept(t, c.Do("GET", "k"), "kept")
			replica.Kill()
			replica.Launch(t)
			kept(t, replica.Client(t).Do("GET", "k"), "kept")
		}
	}
}

func TestMemberThatCannotBeRepairedKeepsItsPlace(t *testing.T) {
	t.Parallel()
	for lacking, script := range unloadable {
		t.Run(lacking, func(t *testing.T) {
			t.Parallel()
			a := startStrict(t, roomy...)
			b := startStrict(t)
			c := startStrict(t, "--repl-diskless-load", "swapdb")
			for _, member := range []*strictNode{b, c} {
				member.follow(a)
				testenv.Linked(t, member.admin)
			}
			a.lead(1, b, c)
			a.awaitLease()
			begins(t, a.Client(t).Do("SET", "k", "acknowledged"), "OK")
			before := b.ask()
			if err := a.Client(t).Send(fmt.Appendf(nil, "EVAL %q 0\r\n", script)); err != nil {
				t.Fatal(err)
			}
			awaitReply(t, b.admin, "replica_copy_needs:"+lacking, "INFO", "replication")
			a.Kill()
			if now := b.ask(); now.Run != before.Run || now.Position().Older(before.Position()) {
				testenv.Lost(t, "the member was %v, and is %v", before, now)
				t.FailNow()
			}
			begins(t, testenv.Info(t, b.admin, "slave_priority"), "100")
			b.lead(2, c)
			c.follow(b)
			b.awaitLease()
			kept(t, b.Client(t).Do("GET", "k"), "acknowledged")
		})
	}
}

func TestReplicaReturnsToTheStreamAfterAFailedRepair(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, roomy...)
	p, r := primary.Client(t), testenv.Start(t).Client(t)
	testenv.Follow(t, r, primary.Addr)
	testenv.Linked(t, r)
	p.Do("SET", "k", "before")
	p.Do("COPY", "k", "k", "DB", 20)
	awaitReply(t, r, "replica_copy_needs:databases", "INFO", "replication")
	p.Do("APPEND", "k", " and after")
	testenv.Holds(t, "on the replica", "before and after", func() any { return r.Do("GET", "k") })
}

func TestStrictReloadsNoOlderFile(t *testing.T) {
	a, _, _ := strictTrio(t, "--enable-debug-command", "yes")
	c := a.Client(t)
	begins(t, c.Do("SAVE"), "OK")
	begins(t, c.Do("SET", "k", "acknowledged"), "OK")
	begins(t, c.Do("DEBUG", "RELOAD", "NOSAVE"), "ERR")
	begins(t, c.Do("DEBUG", "RELOAD"), "OK")
	kept(t, c.Do("GET", "k"), "acknowledged")
}

func TestUploadEvictsNothing(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--maxmemory-policy", "allkeys-lru", "--enable-debug-command", "yes")
	c := s.Client(t)
	c.Do("DEBUG", "POPULATE", 1000, "key", 10_000)
	c.Do("SAVE")
	file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	for _, outcome := range []string{"state loaded", "does not fit into maxmemory"} {
		used, _ := strconv.Atoi(testenv.Info(t, c, "used_memory"))
		c.Do("CONFIG", "SET", "maxmemory", used+1<<20)
		begins(t, c.Do("LOADRDB", "BEGIN", len(file)), "OK")
		for part := range slices.Chunk(file, 64<<10) {
			c.Do("LOADRDB", "APPEND", part)
		}
		awaitReply(t, c, outcome, "LOADRDB", "STATUS")
		begins(t, c.Do("SET", "k", "v"), "OK")
		c.Do("LOADRDB", "END")
		begins(t, testenv.Info(t, c, "evicted_keys"), "0")
		c.Do("FLUSHALL", "SYNC")
		c.Do("SET", "k", "v")
		testenv.Eventually(t, deadline, "the memory is free", func() bool {
			used, _ := strconv.Atoi(testenv.Info(t, c, "used_memory"))
			return used < 4<<20
		})
	}
}
