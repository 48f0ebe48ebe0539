//go:build e2e

package e2e

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/frontend/resp"
	"valkey/testenv"
)

var withAllTypes = strings.Fields("--loadmodule rejson.so --loadmodule redisbloom.so --enable-debug-command yes")

// undoer restores some keys on a single server.
type undoer struct {
	*testenv.Client
	t      *testing.T
	server *testenv.Server
	// dump is the file that SAVE writes, and saved the one for the replaced values.
	dump, saved string
}

func newUndoer(t *testing.T, args ...string) *undoer {
	t.Helper()
	s := testenv.Start(t, slices.Concat(withAllTypes, args)...)
	return &undoer{s.Client(t), t, s, filepath.Join(s.Dir, "dump.rdb"), filepath.Join(t.TempDir(), "dump.rdb")}
}

func (u *undoer) words(addr string, args ...string) []string {
	host, port, _ := net.SplitHostPort(addr)
	return append([]string{"-h", host, "-p", port, "restore", "--yes", "--save-to", u.saved}, args...)
}

func (u *undoer) restores(want string, args ...string) {
	u.t.Helper()
	if out := runCLI(u.t, u.words(u.server.Addr, args...)...); !strings.Contains(out, want) {
		u.t.Errorf("%q does not print %q:\n%s", args, want, out)
	}
}

func (u *undoer) refuses(cause string, args ...string) {
	u.t.Helper()
	before := u.digest()
	cliFails(u.t, cause, u.words(u.server.Addr, args...)...)
	kept(u.t, u.digest(), before)
}

func (u *undoer) digest() string { return fmt.Sprint(u.Do("DEBUG", "DIGEST")) }

// loadSaved returns a client of a new server that has loaded the replaced values.
func (u *undoer) loadSaved() *testenv.Client {
	return testenv.Ours.StartIn(u.t, filepath.Dir(u.saved), withAllTypes...).Client(u.t)
}

// everyType writes small and large keys of each type. All values and deadlines depend on ARGV[1].
const everyType = `local v, call = ARGV[1], redis.call
local at = '900000000000' .. v
for _, n in ipairs{1, 300, 20000} do
  for i = 1, n do
    call('HSET', 's:hash' .. n, 'f' .. i, v)
    call('SADD', 's:set' .. n, v .. 'm' .. i)
    call('ZADD', 's:zset' .. n, v, 'm' .. i)
    call('RPUSH', 's:list' .. n, v .. i)
    call('XADD', 's:stream' .. n, v .. '-' .. i, 'f', v)
    call('APPEND', 's:text' .. n, v .. ' and so on')
    call('SET', 's:\0\r\n\255' .. i, v)
  end
  call('HPEXPIREAT', 's:hash' .. n, at, 'FIELDS', 1, 'f1')
  call('PEXPIREAT', (v == '1' and 's:set' or 's:list') .. n, at)
  call('XGROUP', 'CREATE', 's:stream' .. n, 'g' .. v, 0)
  call('XREADGROUP', 'GROUP', 'g' .. v, 'c', 'COUNT', 1, 'STREAMS', 's:stream' .. n, '>')
end
call('JSON.SET', 's:json', '$', '{"a":' .. v .. '}')
call('BF.ADD', 's:bloom', v)
return call('SET', 's:deadline', 'same', 'PXAT', at)`

func TestRestoreKeysOfEveryType(t *testing.T) {
	t.Parallel()
	u := newUndoer(t)
	state := func(c *testenv.Client) string {
		all := []any{c.Do("DEBUG", "DIGEST"), c.Do("JSON.GET", "s:json"), c.Do("BF.MEXISTS", "s:bloom", 1, 2),
			c.Do("PEXPIRETIME", "s:deadline")}
		for _, n := range []string{"1", "300", "20000"} {
			all = append(all, c.Do("PEXPIRETIME", "s:set"+n), c.Do("PEXPIRETIME", "s:list"+n),
				c.Do("HPEXPIRETIME", "s:hash"+n, "FIELDS", 1, "f1"), c.Do("XINFO", "GROUPS", "s:stream"+n))
		}
		return fmt.Sprint(all)
	}
	begins(t, u.Do("EVAL", everyType, 0, 1), "OK")
	u.Do("SAVE")
	good := state(u.Client)
	begins(t, u.Do("EVAL", everyType, 0, 2), "OK")
	u.Do("MSET", "s:extra", 1, "s:large extra", strings.Repeat("x", 1<<20))
	bad := state(u.Client)

	u.restores("add 0 keys, overwrite 20021 and delete 2", u.dump, "--keys", "s:*", "--delete-extra", "--dry-run")
	kept(t, state(u.Client), bad)
	u.restores("0 added, 20021 overwritten, 2 deleted", u.dump, "--keys", "s:*", "--delete-extra")
	kept(t, state(u.Client), good)
	kept(t, state(u.loadSaved()), bad)
	u.restores("2 added", u.saved, "--keys", "*")
	kept(t, state(u.Client), bad)

	var packed bytes.Buffer
	plain, err := os.ReadFile(u.dump)
	must(t, err)
	packer := gzip.NewWriter(&packed)
	_, _ = packer.Write(plain) // Close reports any error.
	must(t, packer.Close())
	piped := cliCommand(t, "-u", "valkey://"+u.server.Addr, "restore", "-", "--database=0", "--delete-extra", "--no-save",
		"--yes")
	piped.Stdin, piped.Dir = &packed, t.TempDir()
	must(t, piped.Run())
	kept(t, state(u.Client), good)
}

func TestRestoreKeysLeavesTheRest(t *testing.T) {
	t.Parallel()
	u := newUndoer(t)
	fill := func(value string) {
		for _, db := range []int{0, 3} {
			u.Do("SELECT", db)
			u.Do("MSET", "s:a", value, "s:"+value, value, "", value)
		}
	}
	holds := func(db int, want string) {
		t.Helper()
		u.Do("SELECT", db)
		kept(t, u.Do("MGET", "s:a", "s:old", "s:new", "", "s:expired"), want)
	}
	fill("old")
	u.Do("DEBUG", "SET-ACTIVE-EXPIRE", 0)
	u.Do("SET", "s:expired", "old", "PX", 1)
	u.Do("SAVE")
	testenv.Eventually(t, time.Minute, "the key expires", func() bool { return u.Do("TTL", "s:expired") == int64(-2) })
	u.Do("FLUSHALL")
	fill("new")
	u.Do("SET", "s:expired", "new")

	u.restores("--delete-extra: 2 keys", u.dump, "--keys", "s:*", "--database", "3", "--dry-run")
	u.restores("stay, unless you add --delete-extra", u.dump, "--keys", "s:*", "--database", "3")
	u.restores("0 added, 0 overwritten, 0 deleted.\n", u.dump, "--keys", "s:*", "--database", "3")
	holds(3, "[old old new new new]")
	u.restores("0 added, 1 overwritten, 2 deleted", u.dump, "--database", "3", "--delete-extra")
	holds(3, "[old old $-1 old $-1]")
	holds(0, "[new $-1 new new $-1]")
	u.restores("1 added, 2 overwritten, 1 deleted", u.dump, "--keys", "*", "--delete-extra")
	holds(0, "[old old $-1 old $-1]")
	u.refuses("holds only some keys", u.saved, "--keys", "*", "--delete-extra")
}

func TestRestoreKeysRefusesBeforeItChangesAnything(t *testing.T) {
	t.Parallel()
	u := newUndoer(t, "--rdbcompression", "no")
	u.Do("MSET", "small", "old", "large", strings.Repeat("x", 16<<20))
	u.Do("SELECT", 9)
	u.Do("SET", "small", "old")
	u.Do("SAVE")
	u.Do("FLUSHALL")
	u.Do("SET", "other", "stays")
	u.refuses("has none of", u.dump, "--keys", "o*", "--delete-extra")
	u.refuses("one pattern", u.dump, "--keys", "")
	u.refuses("--in-place", u.dump, "--keys", "*", "--in-place")
	newUndoer(t, "--databases", "2").refuses("database 9", u.dump, "--keys", "small")
	u.Do("CONFIG", "SET", "proto-max-bulk-len", "1mb")
	u.refuses("raise proto-max-bulk-len", u.dump, "--keys", "*")
	cache := newUndoer(t, "--maxmemory", "15mb", "--maxmemory-policy", "allkeys-lru")
	cache.refuses("raise maxmemory", u.dump, "--keys", "*")

	u.Do("CLIENT", "SETNAME", "valkey-cli-task:other")
	u.refuses("another task", u.dump, "--keys", "small")
	u.Do("CLIENT", "SETNAME", "")
	data, err := os.ReadFile(u.dump)
	must(t, err)
	data[len(data)/2]++
	must(t, os.WriteFile(u.dump, data, 0o600))
	u.refuses("damaged", u.dump, "--keys", "small")
}

func TestKeyRestoreOnAFullServer(t *testing.T) {
	t.Parallel()
	u := newUndoer(t)
	u.Do("MSET", "bloated", "good", "cut", strings.Repeat("x", 5000))
	u.Do("SAVE")
	u.Do("MSET", "bloated", strings.Repeat("x", 5000), "cut", "bad", "big", strings.Repeat("x", 1<<20))
	u.Do("CONFIG", "SET", "maxmemory", 1)
	u.refuses("raise maxmemory", u.dump, "--keys", "cut")
	u.restores("1 overwritten, 1 deleted", u.dump, "--keys", "b*", "--delete-extra")
	kept(t, u.Do("GET", "bloated"), "good")
}

func TestKeyRestoreNamesTheRemedyIfTheServerFillsUp(t *testing.T) {
	t.Parallel()
	u, large := newUndoer(t), strings.Repeat("x", 100<<10)
	u.Do("MSET", "a", "good", "b", "good")
	u.Do("SAVE")
	u.Do("MSET", "a", large, "b", large)
	out := u.meddle(func(int, *exec.Cmd) { u.Do("CONFIG", "SET", "maxmemory", 1) })
	if !strings.Contains(out, "raise maxmemory") {
		t.Error(out)
	}
}

// meddle restores all keys through a proxy, which calls before ahead of each command that replaces keys. It returns the
// task's output.
func (u *undoer) meddle(before func(round int, task *exec.Cmd)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(u.t, err)
	defer l.Close()
	arrived, proceed, ended := make(chan struct{}), make(chan struct{}), make(chan error)
	go func() { // The goroutine ends with the listener, and those that it starts with their connections.
		for from, err := l.Accept(); err == nil; from, err = l.Accept() {
			go relayCommands(from, u.server.Addr, func(name string) {
				if name == "EVAL" || name == "EXEC" {
					arrived <- struct{}{}
					<-proceed
				}
			})
		}
	}()
	var out bytes.Buffer
	task := cliCommand(u.t, u.words(l.Addr().String(), u.dump, "--keys", "*")...)
	task.Stdout, task.Stderr = &out, &out
	must(u.t, task.Start())
	go func() { ended <- task.Wait() }() // The goroutine ends with the task.
	for round := 0; ; round++ {
		select {
		case <-arrived:
			before(round, task)
			proceed <- struct{}{}
		case err := <-ended:
			u.t.Logf("the task has ended: %v", err)
			return out.String()
		}
	}
}

func relayCommands(from net.Conn, addr string, before func(name string)) {
	defer from.Close()
	to, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer to.Close()
	go func() { _, _ = io.Copy(from, to) }() // The goroutine ends with the connections.
	in := resp.NewReader(from)
	for v, err := in.Read(); err == nil; v, err = in.Read() {
		var words []any
		for _, word := range v.Elems {
			words = append(words, word.Str)
		}
		before(v.Elems[0].Str)
		_, _ = to.Write(testenv.AppendCommand(nil, words...)) // The task notices a failure.
	}
}

func TestRestoreKeysSavesWhatClientsWriteMeanwhile(t *testing.T) {
	t.Parallel()
	const at = "9000000000000"
	for _, padding := range []int{0, 1 << 20} {
		u := newUndoer(t)
		u.Do("SET", "k", "good"+strings.Repeat(" ", padding))
		u.Do("SAVE")
		value := func() any { return u.Do("GETRANGE", "k", 0, 3) }
		writes := [][]any{{"SET", "k", "new"}, {"APPEND", "k", "er"}, {"PEXPIREAT", "k", at}}

		u.Do("DEL", "k")
		u.meddle(func(round int, _ *exec.Cmd) {
			if round < len(writes) {
				u.Do(writes[round]...)
			}
		})
		kept(t, value(), "good")
		saved := u.loadSaved()
		kept(t, []any{saved.Do("GET", "k"), saved.Do("PEXPIRETIME", "k")}, "[newer "+at+"]")

		u.Do("SET", "k", "busy")
		if out := u.meddle(func(int, *exec.Cmd) { u.Do("APPEND", "k", "!") }); !strings.Contains(out, `such as "k"`) {
			t.Errorf("the task does not name the busy key:\n%s", out)
		}
		kept(t, []any{value(), u.Do("DBSIZE")}, "[busy 1]")

		u.saved += ".killed"
		u.meddle(func(round int, task *exec.Cmd) {
			if round == 0 {
				u.Do("SET", "k", "last")
			} else {
				must(t, task.Process.Kill())
			}
		})
		testenv.Eventually(t, time.Minute, "the killed task's command runs, and its connections end", func() bool {
			return fmt.Sprint(value()) == "good" && !strings.Contains(fmt.Sprint(u.Do("CLIENT", "LIST")), "valkey-cli-task")
		})
		u.restores("1 overwritten", u.saved, "--keys", "*")
		kept(t, value(), "last")

		successor, err := testenv.FreePort()
		must(t, err)
		if out := u.meddle(func(int, *exec.Cmd) { u.Do("REPLICAOF", "127.0.0.1", successor) }); !strings.Contains(out,
			"Run the task again") {
			t.Errorf("the task ignores a failover:\n%s", out)
		}
	}
}

func TestRestoreKeysThatWereSetAside(t *testing.T) {
	t.Parallel()
	other := testenv.Start(t, atOnce...)
	other.Client(t).Do("MSET", "a", "other", "b", "other")
	for appendonly, file := range map[string]string{"yes": "*.manifest", "no": "dump.rdb"} {
		u := newUndoer(t, "--set-aside", "yes", "--appendonly", appendonly)
		u.Do("MSET", "a", "own", "b", "own")
		testenv.Follow(t, u.Client, other.Addr)
		testenv.Linked(t, u.Client)
		u.Do("REPLICAOF", "NO", "ONE")
		u.restores("1 overwritten", "--set-aside", onlyItem(t, u.server, "unrelated", file), "--keys", "a")
		kept(t, u.Do("MGET", "a", "b"), "[own other]")
	}
}

func TestRestoreKeysOfATail(t *testing.T) {
	t.Parallel()
	u, next := newUndoer(t, slices.Concat(atOnce, []string{"--set-aside", "yes"})...), testenv.Start(t, atOnce...)
	n := next.Client(t)
	testenv.Follow(t, n, u.server.Addr)
	testenv.Linked(t, n)
	u.Do("MSET", "a", "shared", "b", "shared", "c d", "shared")
	testenv.SamePlace(t, u.Client, n)
	n.Do("REPLICAOF", "NO", "ONE")
	n.Do("SET", "b", "later")
	u.Do("SET", "a", "acknowledged")
	u.Do("DEL", "c d")
	testenv.Follow(t, u.Client, next.Addr)
	testenv.Linked(t, u.Client)
	u.Do("REPLICAOF", "NO", "ONE")
	item := onlyItem(t, u.server, "unprotected", "tail.aof")
	u.restores("--delete-extra: 1 key", "--set-aside", item, "--keys", "*")
	kept(t, u.Do("MGET", "a", "b", "c d"), "[acknowledged later shared]")
	u.restores("1 deleted", "--set-aside", item, "--keys", "*", "--delete-extra")
	kept(t, u.Do("MGET", "a", "b", "c d"), "[acknowledged later $-1]")
}

func TestRestoreKeysInACluster(t *testing.T) {
	t.Parallel()
	const keys = 100
	servers, addrs := createCluster(t, "--rename-command", "CONFIG", "")
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs[:1], ReadTimeout: deadline})
	t.Cleanup(func() { c.Close() })
	fill := func(value string, n int) {
		for i := range n {
			must(t, c.Set(t.Context(), fmt.Sprint("s:", i), value+strings.Repeat(" ", i*500), 0).Err())
		}
		must(t, c.Set(t.Context(), "other", value, 0).Err())
	}
	fill("good", keys)
	folder := t.TempDir()
	runCLI(t, "--cluster", "backup", addrs[0], folder)
	servers[0].Client(t).Do("SAVE")
	fill("bad", keys+1)
	// The dump of one node must not make the keys of the other shards extra ones.
	for _, source := range []string{folder, filepath.Join(servers[0].Dir, "dump.rdb")} {
		runCLI(t, "--cluster", "restore", addrs[0], source, "--keys", "s:*", "--delete-extra", "--yes")
		for i := range keys {
			kept(t, strings.TrimSpace(c.Get(t.Context(), fmt.Sprint("s:", i)).Val()), "good")
		}
		kept(t, c.Exists(t.Context(), fmt.Sprint("s:", keys)).Val(), "0")
		kept(t, c.Get(t.Context(), "other").Val(), "bad")
	}
}
