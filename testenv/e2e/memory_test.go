//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// memoryLimit is the container memory limit of every server in this file. The kernel kills a server that exceeds it.
const memoryLimit = 400 << 20

// workload is steady work on one server.
type workload struct {
	t      *testing.T
	server *testenv.Server
	c      *testenv.Client
}

// TestResidentMemory: under steady work a server's anonymous memory, as the kernel counts it, stays within 1.15 times
// used_memory plus 10 MiB. Peaks are compared, so no moment between two readings is missed.
func TestResidentMemory(t *testing.T) {
	for name, work := range map[string]func(workload){
		"deadlines for all keys": func(w workload) {
			w.fill("SET", strings.Repeat("v", 150))
			w.pass(func(key string) []any { return []any{"EXPIRE", key, 86400} })
			w.pass(func(key string) []any { return []any{"PERSIST", key} })
		},
		"longer names": func(w workload) {
			w.fill("SET", strings.Repeat("v", 150))
			w.pass(func(key string) []any { return []any{"RENAME", key, "the archive:" + key} })
		},
		"appends": func(w workload) {
			w.fill("SET", strings.Repeat("v", 150))
			w.pass(func(key string) []any { return []any{"APPEND", key, "and some more"} })
		},
		"deadlines for fields": func(w workload) {
			w.fill("HSET", "a", strings.Repeat("v", 60), "b", strings.Repeat("v", 60))
			w.pass(func(key string) []any { return []any{"HEXPIRE", key, 86400, "FIELDS", 1, "a"} })
		},
		"growing sets": func(w workload) {
			w.fill("SADD", strings.Repeat("a", 60), strings.Repeat("b", 60))
			w.pass(func(key string) []any { return []any{"SADD", key, "another member"} })
		},
		"a cache whose values grow": func(w workload) {
			w.ok("CONFIG", "SET", "maxmemory", "64mb", "maxmemory-policy", "allkeys-random")
			for _, size := range []int{200, 300} {
				w.pass(func(key string) []any { return []any{"SET", fmt.Sprint(size, key), strings.Repeat("v", size)} })
			}
		},
		"long replies":                 longReplies,
		"idle subscribers":             idleSubscribers,
		"slow subscribers":             slowSubscribers,
		"big values for a replica":     bigValuesForAReplica,
		"scripts beside a big backlog": scriptsBesideABacklog,
		"aggregations":                 aggregations,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkload(t)
			w.server.LimitMemory(t, memoryLimit)
			work(w)
			w.checkRule()
		})
	}
}

func newWorkload(t *testing.T) workload {
	s := testenv.Start(t, "--loadmodule", "json", "--loadmodule", "search", "--repl-diskless-sync-delay", "0",
		"--enable-debug-command", "yes")
	return workload{t, s, s.Client(t)}
}

func (w workload) checkRule() {
	used, err := strconv.Atoi(testenv.Info(w.t, w.c, "used_memory_peak"))
	must(w.t, err)
	resident, err := testenv.PeakAnonymousBytes(w.server.PID())
	must(w.t, err)
	w.t.Logf("used %d MiB, resident %d MiB", used>>20, resident>>20)
	if most := used*115/100 + 10<<20; resident > most {
		w.t.Errorf("%d bytes were resident for %d in use; at most %d may be\n%s", resident, used, most,
			w.c.Do("INFO", "memory"))
	}
}

// ok runs a command that must not fail.
func (w workload) ok(args ...any) { w.all(1, func(int) []any { return args }) }

// all runs n commands that must not fail, in pipelines.
func (w workload) all(n int, command func(i int) []any) {
	const depth = 500
	for from := 0; from < n; from += depth {
		var batch [][]any
		for i := from; i < min(from+depth, n); i++ {
			batch = append(batch, command(i))
		}
		for i, reply := range w.c.Pipeline(batch...) {
			if err, failed := reply.(testenv.Error); failed {
				w.t.Fatalf("%v: %v", batch[i][0], err)
			}
		}
	}
}

const passKeys = 300_000

// fill runs a command on each key, in key order. For a random order, see [workload.pass].
func (w workload) fill(command string, args ...any) {
	w.all(passKeys, func(i int) []any { return append([]any{command, "key:" + strconv.Itoa(i)}, args...) })
}

func (w workload) pass(command func(key string) []any) {
	order := rand.New(rand.NewPCG(1, 1)).Perm(passKeys)
	w.all(passKeys, func(i int) []any { return command("key:" + strconv.Itoa(order[i])) })
}

// list makes a list of n elements of 1,000 bytes.
func (w workload) list(n int) {
	w.all(n, func(int) []any { return []any{"RPUSH", "list", strings.Repeat("x", 1000)} })
}

func longReplies(w workload) {
	const elements = 40_000
	w.list(elements)
	reader := w.server.Client(w.t)
	for range 5 {
		must(w.t, reader.Send(testenv.AppendCommand(nil, "LRANGE", "list", 0, -1)))
		testenv.Eventually(w.t, time.Minute, "the reply is counted", func() bool {
			n, _ := strconv.Atoi(testenv.Info(w.t, w.c, "mem_clients_normal"))
			return n > elements*500
		})
		_, err := io.CopyN(io.Discard, reader.Conn(), int64(len("*40000\r\n")+elements*len("$1000\r\n\r\n")+elements*1000))
		must(w.t, err)
	}
}

func idleSubscribers(w workload) {
	w.list(60)
	for i := range 800 {
		w.ok("LRANGE", "list", 0, -1)
		subscribe(w, "user:"+strconv.Itoa(i))
	}
}

func subscribe(w workload, channel string) {
	c := w.server.Client(w.t)
	must(w.t, c.Send(testenv.AppendCommand(nil, "SUBSCRIBE", channel)))
	_, err := c.Read()
	must(w.t, err)
}

// slowSubscribers publishes to subscribers that read nothing. Meanwhile large replies to another client free large
// buffers, which the server may reuse for the queued messages.
func slowSubscribers(w workload) {
	w.list(60)
	w.ok("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 0 0")
	subscribe(w, "news")
	for range 4000 {
		w.ok("LRANGE", "list", 0, -1)
		w.ok("PUBLISH", "news", strings.Repeat("m", 5000))
	}
}

func bigValuesForAReplica(w workload) {
	replica := newWorkload(w.t)
	testenv.Follow(w.t, replica.c, w.server.Addr)
	testenv.Linked(w.t, replica.c)
	w.fill("SET", strings.Repeat("v", 300))
	for _, size := range []int{100 << 10, 900 << 10, 4 << 20} {
		value := strings.Repeat("v", size)
		for i := range 100 << 20 / size {
			w.ok("SET", "big:"+strconv.Itoa(i%4), value)
			w.ok("WAIT", 1, 0)
		}
	}
	if ours, copied := w.c.Do("DEBUG", "DIGEST"), replica.c.Do("DEBUG", "DIGEST"); ours != copied {
		testenv.Lost(w.t, "the primary's data is %v, and the replica's %v", ours, copied)
	}
	replica.checkRule()
}

func scriptsBesideABacklog(w workload) {
	const script = "return redis.call('SET', 'k', string.rep(ARGV[1], 10000))"
	w.ok("CONFIG", "SET", "repl-backlog-size", "128mb")
	replica := newWorkload(w.t)
	testenv.Follow(w.t, replica.c, w.server.Addr)
	testenv.Linked(w.t, replica.c)
	for range 80 {
		w.all(500, func(int) []any { return []any{"EVAL", script, 0, "x"} })
		w.ok("WAIT", 1, 0)
	}
}

func aggregations(w workload) {
	w.ok("FT.CREATE", "index", "SCHEMA", "group", "TAG")
	w.all(100_000, func(i int) []any {
		return []any{"HSET", "doc:" + strconv.Itoa(i), "group", i % 50, "body", strings.Repeat("x", 1400)}
	})
	for range 3 {
		w.ok("FT.AGGREGATE", "index", "*", "LOAD", "*", "GROUPBY", 1, "@group", "REDUCE", "COUNT", 0)
	}
}

// TestLongArgumentsAreLogged checks that the AOF gets long arguments right at any position in a command. They are
// written directly from the request.
func TestLongArgumentsAreLogged(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--appendonly", "yes", "--aof-timestamp-enabled", "yes", "--enable-debug-command", "yes")
	w := workload{t, s, s.Client(t)}
	for _, n := range []int{20_000, 2 << 20} {
		long := strings.Repeat("x", n)
		w.ok("SET", n, long, "EX", 1000)
		w.ok("HSET", "hash", long, long+"y", "short", 1)
		w.ok("RPUSH", "list", long, "short")
		w.ok("LMOVE", "list", "other", "LEFT", "LEFT")
	}
	before := w.c.Do("DEBUG", "DIGEST")
	w.ok("DEBUG", "LOADAOF")
	if after := w.c.Do("DEBUG", "DIGEST"); after != before {
		testenv.Lost(t, "the data was %v, and is %v after a load", before, after)
	}
}

// TestSmallRequestsForMuchMemory checks that a request that needs more memory than the process has gets an error, and
// that the server keeps running with its data. Each request needs several times the container's limit, but stays below
// every fixed limit of the server.
func TestSmallRequestsForMuchMemory(t *testing.T) {
	const limit, repeats = 150 << 20, 8000
	repeat := func(head []any, n int, words ...any) []any {
		return append(head, slices.Repeat(words, n)...)
	}
	requests := [][]any{
		{"EVAL", "return #string.rep('x', 6e8)", 0},
		{"EVAL", "local t = {} for i = 1, 6e5 do t[i] = string.rep('x', 1000) .. i end", 0},
		{"EVAL", "local t = {} for i = 1, 3e7 do t[i] = i end", 0},
		{"EVAL", "local s, t = string.rep('x', 1e6), {} for i = 1, 600 do t[i] = s end return t", 0},
		{"EVAL", "local s, t = string.rep('x', 1e6), {} for i = 1, 600 do t[i] = s end return #cjson.encode(t)", 0},
		{"EVAL", "return #redis.call('SRANDMEMBER', 'set', -8000)", 0},
		{"SRANDMEMBER", "set", -repeats},
		{"SETRANGE", "padded", 400_000_000, "x"},
		{"SETBIT", "padded", "4000000000", 1},
		{"BITFIELD", "padded", "SET", "u8", "#400000000", 1},
		repeat([]any{"HMGET", "hash"}, repeats, "field"),
		{"JSON.GET", "doc", "INDENT", strings.Repeat(" ", 3000)},
		repeat([]any{"JSON.GET", "text"}, repeats, "$"),
		append(repeat([]any{"JSON.MGET"}, 600, "megabyte"), "$"),
		repeat([]any{"FT.AGGREGATE", "index", "*", "APPLY", `"xxxxxxxx"`, "AS", "x"}, 26,
			"APPLY", "concat(@x,@x)", "AS", "x"),
	}
	for name, limitMemory := range map[string]func(workload){
		"container": func(w workload) { w.server.LimitMemory(w.t, limit) },
		"ulimit":    func(w workload) { w.server.LimitData(w.t, limit) },
	} {
		t.Run(name, func(t *testing.T) {
			w, long := newWorkload(t), strings.Repeat("x", 80_000)
			limitMemory(w)
			w.ok("SADD", "set", long)
			w.ok("HSET", "hash", "field", long)
			w.ok("JSON.SET", "text", "$", `"`+long+`"`)
			w.ok("JSON.SET", "megabyte", "$", `"`+strings.Repeat("x", 1_000_000)+`"`)
			w.ok("JSON.SET", "doc", "$", strings.Repeat("[", 120)+strings.Repeat("1,", 999)+"1"+strings.Repeat("]", 120))
			w.ok("FT.CREATE", "index", "ON", "JSON", "SCHEMA", "$.n", "AS", "n", "NUMERIC")
			for _, request := range requests {
				reply, err := w.c.Call(request...)
				if refusal, _ := reply.(testenv.Error); !strings.Contains(string(refusal), "memory") {
					t.Fatalf("%.70v: %.70s, %v\n%s", request[:2], fmt.Sprint(reply), err, w.server.LogTail())
				}
				w.ok("SRANDMEMBER", "set", -100)
				w.ok("EVAL", "return redis.call('SET', 'k', string.rep('x', 4e6))", 0)
			}
		})
	}
}
