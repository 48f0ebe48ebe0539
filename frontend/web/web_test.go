package web

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
)

// fixture is a server with a check, a page and a stream.
type fixture struct {
	turnNs atomic.Int64
	*Server
	address string
	lock    sync.Mutex
	feed    *Feed
}

// start serves on a loopback port. With exposed, access control behaves as if the address were not loopback.
func start(t *testing.T, token string, exposed bool) *fixture {
	t.Helper()
	t.Parallel()
	c := configs.New()
	c.HttpBind = []string{"127.0.0.1"}
	c.HttpToken = token
	c.Logfile = t.TempDir() + "/log"
	log, err := shell.OpenLog(&c.Server, 'M')
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{}
	longestTurn := func() time.Duration { return time.Duration(f.turnNs.Load()) }
	if f.Server, err = Listen(Options{Config: c, Log: log, LongestTurn: longestTurn, Locked: func(read func()) {
		f.lock.Lock()
		defer f.lock.Unlock()
		read()
	}}); err != nil {
		t.Fatal(err)
	}
	if f.access.exposed {
		t.Fatal("the loopback counts as exposed")
	}
	f.address, f.access.exposed = f.listeners[0].Addr().String(), exposed
	f.Check("/health", Health)
	f.Check("/failing", func(Request) Verdict { return Verdict{Status: 503, Reason: "reason", Detail: "secret"} })
	f.Handle("/page", func(Request) Reply { return Text(200, "secret") })
	f.feed = f.Stream("/events")
	ctx, stop := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { f.Serve(ctx) })
	t.Cleanup(func() { stop(); serving.Wait() })
	return f
}

func (f *fixture) dial(t *testing.T, text string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", f.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := io.WriteString(c, text); err != nil {
		t.Fatal(err)
	}
	return c
}

// open sends text as a raw request, and returns the response with its body unread.
func (f *fixture) open(t *testing.T, text string) *http.Response {
	t.Helper()
	r, err := http.ReadResponse(bufio.NewReader(f.dial(t, text)), nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// ask returns the status and the body of a reply.
func (f *fixture) ask(t *testing.T, text string) string {
	t.Helper()
	r := f.open(t, text)
	body, _ := io.ReadAll(r.Body)
	return fmt.Sprintf("%d %s", r.StatusCode, strings.TrimSpace(string(body)))
}

func get(path, host string, headers ...string) string {
	return "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n" + strings.Join(append(headers, "\r\n"), "\r\n")
}

func TestAccess(t *testing.T) {
	const bearer, basic = "Authorization: Bearer s3cret", "Authorization: Basic YW55OnMzY3JldA==" // any:s3cret
	for _, tc := range []struct {
		name, token string
		exposed     bool
		host        string
		headers     []string
		want        int
	}{
		{name: "localhost", host: "LocalHost:1", want: 200},
		{name: "IPv4", host: "127.0.0.1:1", want: 200},
		{name: "IPv6", host: "[::1]:1", want: 200},
		{name: "IPv6 without a port", host: "[::1]", want: 200},
		{name: "rebound name", host: "page.example:1", want: 403},
		{name: "name that begins like an address", host: "127.0.0.1.example", want: 403},
		{name: "exposed without a token", exposed: true, host: "localhost", want: 403},
		{name: "empty token", exposed: true, host: "localhost", headers: []string{"Authorization: Bearer "}, want: 403},
		{name: "bearer", token: "s3cret", exposed: true, host: "db.example", headers: []string{bearer}, want: 200},
		{name: "basic", token: "s3cret", exposed: true, host: "db.example", headers: []string{basic}, want: 200},
		{name: "missing token", token: "s3cret", host: "localhost", want: 401},
		{name: "longer token", token: "s3cre", host: "localhost", headers: []string{bearer}, want: 401},
		{name: "shorter token", token: "s3cret2", host: "localhost", headers: []string{basic}, want: 401},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := start(t, tc.token, tc.exposed)
			for _, path := range []string{"/page?token=s3cret", "/events"} {
				r := f.open(t, get(path, tc.host, tc.headers...))
				if asks := r.Header.Get("WWW-Authenticate") != ""; r.StatusCode != tc.want || asks != (tc.want == 401) {
					t.Errorf("%s: status %d, want %d; asks for a token: %v", path, r.StatusCode, tc.want, asks)
				}
			}
			want := "503 reason"
			if tc.want == 200 {
				want += ": secret"
			}
			if got := f.ask(t, get("/failing", tc.host, tc.headers...)); got != want {
				t.Errorf("the check says %q, want %q", got, want)
			}
		})
	}
}

func TestRequests(t *testing.T) {
	f := start(t, "", false)
	for _, tc := range []struct{ request, want string }{
		{"OPTIONS /health HTTP/1.0\r\n\r\n", "200 ok"}, // as HAProxy asks
		{"POST /health HTTP/1.1\r\nHost: localhost\r\n\r\n", "405 HTTP is read-only here; use GET"},
		{get("/health", "localhost", "Content-Length: 1000000000"), "413 a request must have no body"},
		{sized(headerBytesMax), "200 ok"},
		{sized(headerBytesMax + 1), "431 the request's headers are too large"},
		{get("/health", "localhost", "Cookie: "+strings.Repeat("a", 2*headerBytesMax)),
			"431 431 Request Header Fields Too Large"},
		{"*1\r\n$4\r\nPING\r\n", "400 400 Bad Request"},
		{"GET /health HTTP/1.1\r\nHost: localhost\r\n", "408 the request took too long to arrive"},
	} {
		if got := f.ask(t, tc.request); got != tc.want {
			t.Errorf("%.40q: %q, want %q", tc.request, got, tc.want)
		}
	}
}

func TestStalledProgramFailsChecks(t *testing.T) {
	f := start(t, "", false)
	f.lock.Lock()
	waiting := []net.Conn{f.dial(t, get("/health", "localhost")), f.dial(t, get("/health", "localhost"))}
	for _, c := range waiting {
		if r, err := http.ReadResponse(bufio.NewReader(c), nil); err != nil || r.StatusCode != 503 {
			t.Fatalf("while the lock is held: %v, %v", r, err)
		}
	}
	f.lock.Unlock()
	if got := f.ask(t, get("/health", "localhost")); got != "200 ok" {
		t.Errorf("afterwards: %q", got)
	}
}

func TestIdleConnectionsGiveWay(t *testing.T) {
	f := start(t, "", false)
	stream := bufio.NewScanner(f.open(t, get("/events", "localhost")).Body)
	oldest := f.dial(t, get("/health", "localhost"))
	if _, err := oldest.Read(make([]byte, 1024)); err != nil {
		t.Fatal(err)
	}
	for range shell.HTTPConnsMax {
		f.dial(t, "")
	}
	if got := f.ask(t, get("/health", "localhost")); got != "200 ok" {
		t.Errorf("with all connections taken: %q", got)
	}
	if _, err := io.ReadAll(oldest); err != nil {
		t.Errorf("the oldest connection is not closed: %v", err)
	}
	f.feed.Publish("+sdown", "still here")
	if line := nextData(stream); !strings.Contains(line, "still here") {
		t.Errorf("the stream has ended: %q", line)
	}
}

// nextData returns the next event of a stream, or "" at its end.
func nextData(s *bufio.Scanner) string {
	for s.Scan() {
		if data, ok := strings.CutPrefix(s.Text(), "data: "); ok {
			return data
		}
	}
	return ""
}

func TestStreams(t *testing.T) {
	f := start(t, "one", false)
	request := get("/events", "localhost", "Authorization: Bearer one")
	var streams []*bufio.Scanner
	for range streamsMax {
		streams = append(streams, bufio.NewScanner(f.open(t, request).Body))
	}
	if got := f.ask(t, request); !strings.HasPrefix(got, "503") {
		t.Errorf("a stream beyond the limit: %q", got)
	}
	f.feed.Publish("+sdown", "a\n\ndata: b\xff")
	f.feed.Publish("-sdown", "c")
	for _, s := range streams {
		for _, want := range []string{`"type":"+sdown","text":"a\\n\\ndata: b\\xff"}`, `"type":"-sdown","text":"c"}`} {
			if got := nextData(s); !strings.HasSuffix(got, want) {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
	}
	f.access.setToken("two")
	f.feed.Publish("+odown", "after the token has changed")
	if got := nextData(streams[0]); got != "" {
		t.Errorf("the old token still gets %s", got)
	}
}

func TestSlowStreamIsClosed(t *testing.T) {
	f := start(t, "", false)
	slow := bufio.NewScanner(f.open(t, get("/events", "localhost")).Body)
	const events = 4 * backlogMax // 64 MB in all, far more than the sockets hold
	text := strings.Repeat("x", 2048)
	for range events {
		f.feed.Publish("+sdown", text)
	}
	got := 0
	for nextData(slow) != "" {
		got++
	}
	if slow.Err() != nil || got > events-backlogMax {
		t.Errorf("the stream has ended after %d of %d events, with %v", got, events, slow.Err())
	}
}

func TestListenAll(t *testing.T) {
	const absent = "192.0.2.1" // reserved for documentation
	all, err := listenAll(net.Listen, []string{"-" + absent, "127.0.0.1"}, 0)
	if err != nil || len(all) != 1 {
		t.Fatal(all, err)
	}
	defer all[0].Close()
	taken := all[0].Addr().(*net.TCPAddr).Port
	for _, binds := range [][]string{nil, {"-" + absent}, {absent}, {"-127.0.0.1"}} {
		if _, err := listenAll(net.Listen, binds, taken); err == nil || !strings.Contains(err.Error(), "http-bind") {
			t.Errorf("%q: %v", binds, err)
		}
	}
}

// sized returns a request of exactly n bytes.
func sized(n int) string {
	return get("/health", "localhost", "Cookie: "+strings.Repeat("a", n-len(get("/health", "localhost", "Cookie: "))))
}

func TestChecksFailWhileALoopIsStuck(t *testing.T) {
	f := start(t, "", false)
	for turn, want := range map[time.Duration]string{StallMax: "200 ok", StallMax + 1: "503 " + errStalled.Error()} {
		f.turnNs.Store(int64(turn))
		if got := f.ask(t, get("/health", "localhost")); got != want {
			t.Errorf("after a turn of %v: %s", turn, got)
		}
	}
}
