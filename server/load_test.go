package server_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"testing"

	"valkey/configs"
	"valkey/internal/invariant"
	"valkey/internal/vfs"
	"valkey/server"
)

// start runs a server inside the test on a Unix socket and returns its path.
func start(t testing.TB, args ...string) string {
	t.Helper()
	socket, stop, err := launch(t, vfs.OS{}, t.TempDir(), args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	})
	return socket
}

// launch is like start, but takes the file system and the directory, and leaves it to the caller to stop the server.
// err says why the server did not start.
func launch(t testing.TB, fsys vfs.FS, dir string, args ...string) (socket string, stop func() error, err error) {
	t.Helper()
	socket = filepath.Join(dir, "s")
	config, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: dir, Args: append([]string{
		"--port", "0", "--unixsocket", socket, "--save", "", "--logfile", filepath.Join(dir, "log"),
	}, args...)})
	if err != nil {
		return "", nil, err
	}
	s, err := server.New(server.Options{Config: config, Version: "9.1.2", Build: "test", FS: fsys})
	if err != nil {
		return "", nil, err
	}
	procs := runtime.GOMAXPROCS(0)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Serve(ctx) }() // ends with ctx; stop waits for it
	stop = func() error {
		cancel()
		err := <-done
		runtime.GOMAXPROCS(procs)
		return errors.Join(err, s.Close())
	}
	select {
	case <-s.Ready():
		return socket, stop, nil
	case err := <-done:
		done <- err
		return "", nil, errors.Join(errors.New("the server has ended"), stop())
	}
}

// client sends the same pipeline again and again.
type client struct {
	conn    net.Conn
	request []byte
	// reply is a buffer for all replies of the pipeline.
	reply []byte
}

func dial(t testing.TB, socket string) *client {
	t.Helper()
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &client{conn: conn}
}

// batch sets the pipeline to n commands, whose replies have a total size of replies bytes.
func (c *client) batch(n, replies int, command func(i int) string) {
	var b bytes.Buffer
	for i := range n {
		b.WriteString(command(i))
	}
	c.request, c.reply = b.Bytes(), make([]byte, replies)
}

func (c *client) do(t testing.TB) { //nolint:thelper // Helper would allocate in the loop that must not
	if _, err := c.conn.Write(c.request); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c.conn, c.reply); err != nil {
		t.Fatal(err)
	}
}

func wire(args ...string) string {
	var b bytes.Buffer
	fmt.Fprintf(&b, "*%d\r\n", len(args))
	for _, a := range args {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(a), a)
	}
	return b.String()
}

const loadValue = "0123456789012345678901234567890123456789012345678901234567890123"

// loadKeys is how many keys the benchmark spreads over, and how many elements a big value has.
const loadKeys = 200_000

// load is a workload: a command whose cost matters, and the size of its reply. Commands on collections run against a
// big value, which has a different encoding from a small one.
type load struct {
	name    string
	command func(i int) string
	reply   int
	// fill returns the command that creates the big value. Its reply is the value's length.
	fill func() string
}

var loads = []load{
	{"PING", func(int) string { return wire("PING") }, len("+PONG\r\n"), nil},
	{"SET", func(i int) string { return wire("SET", fmt.Sprintf("key:%012d", i), loadValue) }, len("+OK\r\n"), nil},
	{"GET", func(i int) string { return wire("GET", fmt.Sprintf("key:%012d", i)) },
		len("$64\r\n\r\n") + len(loadValue), nil},
	{"INCR", func(i int) string { return wire("INCRBY", fmt.Sprintf("n:%d", i), "0") }, len(":0\r\n"), nil},
	{"cache", func(i int) string {
		key := fmt.Sprintf("n:cached:%d", i)
		return wire("SET", key, "1", "EX", "3600") + wire("MGET", key, key) + wire("EXPIRE", key, "7200")
	}, len("+OK\r\n*2\r\n$1\r\n1\r\n$1\r\n1\r\n:1\r\n"), nil},
	{"script", func(i int) string {
		return wire("EVAL", "return redis.call('INCRBY', KEYS[1], ARGV[1]) + 1", "1", fmt.Sprintf("n:%d", i), "0")
	}, len(":1\r\n"), nil},
	{"list", func(int) string { return wire("LPUSH", "list", loadValue) + wire("LPOP", "list") },
		len(":200001\r\n$64\r\n\r\n") + len(loadValue), many("RPUSH", "list", loadValue)},
	{"set", func(i int) string {
		return wire("SADD", "set", element(-i)) + wire("SISMEMBER", "set", element(i)) + wire("SREM", "set", element(-i))
	}, len(":1\r\n:1\r\n:1\r\n"), many("SADD", "set", "")},
	{"hash", func(i int) string {
		return wire("HSET", "hash", element(-i), loadValue) + wire("HGET", "hash", element(-i)) +
			wire("HDEL", "hash", element(-i))
	}, len(":1\r\n$64\r\n\r\n:1\r\n") + len(loadValue), many("HSET", "hash", "", loadValue)},
	{"zset", func(i int) string {
		return wire("ZADD", "zset", "1", element(-i)) + wire("ZRANK", "zset", element(-i)) + wire("ZPOPMIN", "zset")
	}, len(":1\r\n:0\r\n*2\r\n$20\r\n\r\n$1\r\n1\r\n") + len(element(0)), many("ZADD", "zset", "2", "")},
}

func element(i int) string { return fmt.Sprintf("element:%012d", i) }

// many returns a fill function whose command repeats the arguments in each, loadKeys times. An empty argument is
// replaced by a different element each time.
func many(command, key string, each ...string) func() string {
	return func() string {
		args := []string{command, key}
		for i := range loadKeys {
			for _, a := range each {
				args = append(args, cmp.Or(a, element(i+1)))
			}
		}
		return wire(args...)
	}
}

// ready creates the big value that the load needs, if any.
func (l *load) ready(t testing.TB, c *client) {
	t.Helper()
	if l.fill != nil {
		c.batch(1, len(":200000\r\n"), func(int) string { return l.fill() })
		c.do(t)
	}
}

// BenchmarkServer sends pipelines of 64 from several clients over a Unix socket. Its CPU profile is what default.pgo is
// made from (make pgo).
func BenchmarkServer(b *testing.B) {
	const clients, depth = 16, 64
	socket := start(b)
	fill := dial(b, socket)
	for at := 0; at < loadKeys; at += 1000 {
		fill.batch(1000, 1000*len("+OK\r\n"), func(i int) string { return loads[1].command(at + i) })
		fill.do(b)
	}
	for _, l := range loads {
		b.Run(l.name, func(b *testing.B) {
			l.ready(b, fill)
			conns := make([]*client, clients)
			for n := range conns {
				conns[n] = dial(b, socket)
				spread := func(i int) string { return l.command((n*7919 + i*104_729) % loadKeys) }
				conns[n].batch(depth, depth*l.reply, spread)
			}
			b.SetBytes(int64(len(conns[0].request)))
			for n := 0; b.Loop(); n++ {
				conns[n%clients].do(b)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*depth), "ns/command")
		})
	}
}

// TestLoopAllocatesNothing: a command costs no allocation from the socket to the reply. The test's client allocates
// nothing either, so the process's count is the server's. Background work is allowed 0.01 allocations per command.
func TestLoopAllocatesNothing(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the checks of invariants allocate")
	}
	socket := start(t)
	c := dial(t, socket)
	for _, l := range loads {
		l.ready(t, c)
	}
	allocatesNothing(t, c)
	// The ACL check allocates nothing either, for a user with rules on commands, keys and databases.
	c.batch(2, len("+OK\r\n+OK\r\n"), func(i int) string {
		return []string{
			wire("ACL", "SETUSER", "u", "on", "nopass", "+@all", "-@dangerous", "~key:*", "~n:*", "~[lshz]*", "db=0"),
			wire("AUTH", "u", ""),
		}[i]
	})
	c.do(t)
	if string(c.reply) != "+OK\r\n+OK\r\n" {
		t.Fatalf("%q", c.reply)
	}
	allocatesNothing(t, c)
}

func allocatesNothing(t *testing.T, c *client) {
	t.Helper()
	const depth, rounds = 16, 400
	for _, l := range loads {
		if l.name == "GET" {
			c.batch(depth, depth*len("+OK\r\n"), loads[1].command)
			c.do(t)
		}
		c.batch(depth, depth*l.reply, l.command)
		for range 20 { // Warm up buffers, histograms and the counters' first values.
			c.do(t)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range rounds {
			c.do(t)
		}
		runtime.ReadMemStats(&after)
		each := float64(after.Mallocs-before.Mallocs) / (rounds * depth)
		if each > 0.01 {
			t.Errorf("%s: %.3f allocations a command", l.name, each)
		}
	}
}
