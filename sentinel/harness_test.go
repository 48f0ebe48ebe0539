package sentinel_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/sentinel"
	"valkey/testenv"
)

const patience = 20 * time.Second

// subject is the sentinel under test. It runs in this process, on a free port and in its own folder, until the test
// ends.
type subject struct {
	*sentinel.Sentinel
	t    testing.TB
	file string
	port int
	// done receives the result of Serve. Its capacity is 1.
	done chan error
}

// start starts a sentinel whose configuration file has the given lines.
func start(t testing.TB, lines ...string) *subject {
	t.Helper()
	return startOn(t, vfs.OS{}, testenv.Port(t), lines...)
}

// startOn is like start, with the given file system and port.
func startOn(t testing.TB, fsys vfs.FS, port int, lines ...string) *subject {
	t.Helper()
	return startIn(t, fsys, t.TempDir(), port, lines...)
}

// startIn is like startOn, in a folder that an earlier sentinel may have used.
func startIn(t testing.TB, fsys vfs.FS, dir string, port int, lines ...string) *subject {
	t.Helper()
	s := &subject{t: t, file: filepath.Join(dir, "sentinel.conf"), port: port}
	text := fmt.Sprintf("port %d\nbind 127.0.0.1\nlogfile %s\n%s\n", s.port, filepath.Join(dir, "log"),
		strings.Join(lines, "\n"))
	if err := os.WriteFile(s.file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	config, err := configs.Load(configs.Source{FS: fsys, Dir: dir, Args: []string{s.file}, Sentinel: true})
	if err != nil {
		t.Fatal(err)
	}
	if s.Sentinel, err = sentinel.New(sentinel.Options{Config: config, Version: "9.1.2", Build: "test"}); err != nil {
		t.Fatal(err)
	}
	s.SetFS(fsys)
	ctx, cancel := context.WithCancel(context.Background())
	s.done = make(chan error, 1)
	go func() { s.done <- s.Serve(ctx) }() // The goroutine ends when Cleanup cancels ctx.
	t.Cleanup(func() {
		cancel()
		if err := <-s.done; err != nil {
			t.Error(err)
		}
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			t.Logf("the sentinel's log:\n%s", log)
		}
	})
	testenv.Eventually(t, patience, "the sentinel answers", func() bool {
		c, err := testenv.Dial(s.where())
		if err != nil {
			return false
		}
		defer c.Close()
		reply, err := c.Call("PING")
		text := fmt.Sprint(reply)
		return err == nil && (text == "PONG" || strings.HasPrefix(text, "NOAUTH"))
	})
	return s
}

func (s *subject) where() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.port)) }

// client is a connection to a sentinel.
type client struct {
	*testenv.Client
	t testing.TB
}

func (s *subject) client() client {
	s.t.Helper()
	c, err := testenv.Dial(s.where())
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.Close)
	return client{c, s.t}
}

// Do sends a command and returns its reply.
func (c client) Do(args ...any) any {
	c.t.Helper()
	v, err := c.Call(args...)
	if err != nil {
		c.t.Fatalf("%v: %v", args, err)
	}
	return v
}

// all pipelines the commands and returns their replies as text.
func (c client) all(commands ...string) string {
	c.t.Helper()
	var out []byte
	for _, words := range commands {
		out = testenv.AppendCommand(out, split(words)...)
	}
	if err := c.Send(out); err != nil {
		c.t.Fatal(err)
	}
	var replies []any
	for range commands {
		v, err := c.ReadWithin(patience)
		if err != nil {
			c.t.Fatalf("after %v: %v", replies, err)
		}
		replies = append(replies, v)
	}
	return fmt.Sprint(replies)
}

// say sends a command and returns its reply as text.
func say(c client, words string) string {
	c.t.Helper()
	return fmt.Sprint(c.Do(split(words)...))
}

func split(words string) (args []any) {
	for w := range strings.FieldsSeq(words) {
		args = append(args, w)
	}
	return args
}

// field returns the value of the named field in a reply of alternating names and values.
func field(record any, name string) string {
	list, _ := record.([]any)
	for i := 0; i+1 < len(list); i += 2 {
		if list[i] == name {
			return fmt.Sprint(list[i+1])
		}
	}
	return ""
}

// instance is a fake data server whose replies the test controls.
type instance struct {
	t    testing.TB
	port int
	net.Listener

	// state has capacity 1 and acts as a lock: the goroutine that has received the value may read and change it.
	state chan instanceState
}

type instanceState struct {
	// primary is the port of the primary that the instance follows, or 0 if it is a primary itself.
	primary  int
	replicas []int
	orders   []string
	// hello is the last hello message that was published.
	hello string
	open  []net.Conn
	// away makes the instance close every new connection.
	away bool
}

func newInstance(t testing.TB, primary int) *instance {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	i := &instance{t: t, port: l.Addr().(*net.TCPAddr).Port, Listener: l, state: make(chan instanceState, 1)}
	i.state <- instanceState{primary: primary}
	go i.accept() // The goroutine ends when the listener is closed.
	t.Cleanup(i.kill)
	return i
}

// change calls f with exclusive access to the state.
func (i *instance) change(f func(*instanceState)) {
	s := <-i.state
	f(&s)
	i.state <- s
}

// kill closes the listener and all connections, as SIGKILL would.
func (i *instance) kill() {
	_ = i.Close()
	i.change(func(s *instanceState) {
		for _, c := range s.open {
			_ = c.Close()
		}
		s.open = nil
	})
}

func (i *instance) accept() {
	for {
		c, err := i.Accept()
		if err != nil {
			return
		}
		i.change(func(s *instanceState) {
			s.open = append(s.open, c)
			if s.away {
				_ = c.Close()
			}
		})
		go i.serve(c) // The goroutine ends with the connection.
	}
}

func (i *instance) serve(c net.Conn) {
	in := resp.NewReader(c)
	var queued [][]string
	inTransaction := false
	for {
		v, err := in.Read()
		if err != nil {
			return
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, e.Str)
		}
		w := resp.Writer{Proto: 2}
		switch name := strings.ToUpper(words[0]); {
		case name == "MULTI":
			inTransaction = true
			w.OK()
		case name == "EXEC":
			w.Array(len(queued))
			for _, command := range queued {
				i.obey(command)
				w.OK()
			}
			queued, inTransaction = nil, false
		case inTransaction:
			queued = append(queued, words)
			w.Simple("QUEUED")
		default:
			i.answer(&w, name, words)
		}
		if _, err := c.Write(w.Buf); err != nil {
			return
		}
	}
}

func (i *instance) answer(w *resp.Writer, name string, words []string) {
	switch name {
	case "PING":
		w.Simple("PONG")
	case "INFO":
		i.change(func(s *instanceState) { w.BulkString(i.info(s)) })
	case "SUBSCRIBE":
		w.Array(3)
		w.BulkString("subscribe")
		w.BulkString(words[1])
		w.Int(1)
	case "PUBLISH":
		i.change(func(s *instanceState) { s.hello = words[2] })
		w.Int(1)
	default:
		w.OK()
	}
}

// obey records a command from the sentinel, and carries it out if it is "SLAVEOF".
func (i *instance) obey(words []string) {
	i.change(func(s *instanceState) {
		s.orders = append(s.orders, strings.Join(words, " "))
		if words[0] != "SLAVEOF" {
			return
		}
		s.primary = 0
		if words[1] != "NO" {
			s.primary, _ = strconv.Atoi(words[2])
		}
	})
}

func (i *instance) info(s *instanceState) string {
	id := fmt.Sprintf("%040d", i.port)
	text := "# Server\r\nrun_id:" + id + "\r\n# Replication\r\n"
	if s.primary == 0 {
		text += "role:master\r\n"
		for n, r := range s.replicas {
			text += fmt.Sprintf("slave%d:ip=127.0.0.1,port=%d,state=online,offset=10,lag=0\r\n", n, r)
		}
	} else {
		text += fmt.Sprintf("role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:%d\r\nmaster_link_status:up\r\n"+
			"slave_repl_offset:10\r\nslave_priority:100\r\n", s.primary)
	}
	return text + "master_replid:" + strings.Repeat("a", 40) + "\r\nmaster_repl_offset:10\r\n"
}
