//go:build e2e

package ha_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// service is a front port that has been started through a symbolic link, so that a test can replace its program.
type service struct {
	*testenv.Process
	t          *testing.T
	link       string
	options    []string
	addr, http string
	// password is the one for the sentinels that the next reload brings.
	password string
}

func startService(t *testing.T, f *ha.Fleet, more ...string) *service {
	t.Helper()
	s := newService(t, f, freePort(t), more...)
	s.start()
	return s
}

func newService(t *testing.T, f *ha.Fleet, port string, more ...string) *service {
	t.Helper()
	dir, httpPort := t.TempDir(), freePort(t)
	s := &service{t: t, link: filepath.Join(dir, "valkey-sentinel"), addr: "127.0.0.1:" + port}
	s.http = "127.0.0.1:" + httpPort
	s.options = append([]string{
		"--name", ha.Name, "--sentinels", strings.Join(f.SentinelAddrs(), ","), "--port", port, "--http-port", httpPort,
		"--wait-milliseconds", fmt.Sprint(testenv.Patience.Milliseconds()), "--reload-socket", filepath.Join(dir, "s"),
	}, more...)
	s.install(testenv.Ours.Tool(t, "valkey-sentinel"))
	return s
}

func (s *service) start() {
	s.t.Helper()
	s.spawn()
	says(s.t, &ha.Node{Name: "front", Addr: s.addr}, "PONG", "PING")
}

func (s *service) spawn() {
	s.t.Helper()
	cmd := exec.Command(s.link, append([]string{"front"}, s.options...)...)
	cmd.Env = s.environment()
	s.Process = testenv.Spawn(s.t, cmd)
}

func (s *service) environment() []string {
	return append(os.Environ(), "STATE_DIRECTORY="+filepath.Dir(s.link), "VALKEY_FRONT_SENTINEL_AUTH="+s.password)
}

func freePort(t *testing.T) string {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func (s *service) install(program string) {
	s.t.Helper()
	if err := cmp.Or(os.Symlink(program, s.link+".new"), os.Rename(s.link+".new", s.link)); err != nil {
		s.t.Fatal(err)
	}
}

// reload runs `front reload` with the extra options in more. It must fail with the text failure, or succeed if failure
// is empty.
func (s *service) reload(failure string, more ...string) {
	s.t.Helper()
	args := slices.Concat([]string{"front", "reload"}, s.options, more)
	cmd := exec.Command(testenv.Ours.Tool(s.t, "valkey-sentinel"), args...)
	cmd.Env = s.environment()
	out, err := cmd.CombinedOutput()
	if (err != nil) != (failure != "") || !strings.Contains(string(out), failure) {
		s.t.Fatalf("the reload ends with %v and %q, want %q", err, out, failure)
	}
}

var newPID = regexp.MustCompile(`new_pid\D+(\d+)`)

// children returns the processes of all completed reloads.
func (s *service) children() (pids []int) {
	for _, found := range newPID.FindAllStringSubmatch(s.Log(), -1) {
		pid, _ := strconv.Atoi(found[1])
		pids = append(pids, pid)
	}
	return pids
}

// connect returns a client of the newest process, which it recognizes by a client count of 1. So the newest process
// must have no other client, and the previous process must have at least one.
func (s *service) connect(script ...string) talk {
	s.t.Helper()
	var c talk
	testenv.Eventually(s.t, testenv.Patience, "the newest process has the only new client", func() bool {
		c = talk{testenv.Connect(s.t, s.addr), s.t}
		c.play("PING => PONG")
		metrics, _ := fetchPage(s.http, "/metrics")
		alone := strings.Contains(metrics, "\nredis_front_clients 1\n")
		if !alone {
			c.Close()
		}
		return alone
	})
	c.play(script...)
	return c
}

// fetchPage returns a page's status and text, over a connection of its own.
func fetchPage(addr, path string) (string, error) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testenv.Patience}
	reply, err := client.Get("http://" + addr + path)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	return reply.Status + "\n" + string(text), err
}

// knock opens one connection after the other to both ports, until the returned function is called. None may fail.
func (s *service) knock() (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var knocking sync.WaitGroup
	knocking.Go(func() {
		for ctx.Err() == nil {
			reply, err := ha.Ask(&ha.Node{Addr: s.addr}, testenv.Patience, "PING")
			page, pageErr := fetchPage(s.http, "/ready")
			if fmt.Sprint(reply) != "PONG" || !strings.HasPrefix(page, "200") {
				s.t.Errorf("a new client gets %v, %v, and /ready answers %q, %v", reply, err, page, pageErr)
				return
			}
		}
	})
	s.t.Cleanup(knocking.Wait)
	return func() {
		cancel()
		knocking.Wait()
	}
}

// hasEnded reports whether a process has ended. A zombie counts, since the children of a killed parent may never be
// reaped.
func hasEnded(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || strings.Contains(string(stat), ") Z ")
}

func (s *service) awaitEnd(pids ...int) {
	s.t.Helper()
	for _, pid := range pids {
		testenv.Eventually(s.t, testenv.Patience, fmt.Sprint("process ", pid, " ends"), func() bool { return hasEnded(pid) })
	}
}

func (s *service) awaitRefusal() {
	s.t.Helper()
	testenv.Eventually(s.t, testenv.Patience, "the port is closed", func() bool {
		c, err := net.Dial("tcp", s.addr)
		if err == nil {
			c.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	})
}

func TestReloadClosesNothingInUse(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	s := startService(t, f, "--keep-sessions")
	first := s.connect("SELECT 1 => OK", "INCR n => 1")
	s.reload("")
	second := s.connect("SUBSCRIBE news => 1")

	stopKnocking := s.knock()
	s.install("/bin/false")
	s.reload("ended before it was ready")
	s.install(testenv.Ours.Tool(t, "valkey-sentinel"))
	s.reload("ended before it was ready", "--http-port", strings.TrimPrefix(f.Sentinels[0].Addr, "127.0.0.1:"))
	s.reload("")
	s.Signal(syscall.SIGHUP)
	s.Signal(syscall.SIGUSR2)
	testenv.Eventually(t, testenv.Patience, "the signal reloads", func() bool { return len(s.children()) == 3 })
	s.awaitEnd(s.children()[1]) // That process has no client left.
	stopKnocking()

	keptFleet{Fleet: f, t: t}.failOver()
	first.play("INCR n => 2", "PUBLISH news moved => ")
	second.play("=> moved")
	if code := s.Stop(t); code != 0 || slices.ContainsFunc(s.children(), func(pid int) bool { return !hasEnded(pid) }) {
		t.Errorf("the service ends with %d, or before its processes %v", code, s.children())
	}
}

func TestFormerProcessesTakeANewListAndLogin(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	const rule = " on +sentinel|master +sentinel|get-master-addr-by-name +subscribe &+switch-master &+promoted-slave"
	onSentinels := func(step string) {
		for _, n := range f.Sentinels {
			talk{testenv.Connect(t, n.Addr), t}.play(step)
		}
	}
	onSentinels("ACL SETUSER old >one" + rule + " => OK")
	onSentinels("ACL SETUSER new >two" + rule + " => OK")
	s := startService(t, f, "--keep-sessions")
	first := s.connect("INCR n => 1")
	s.password = "one"
	s.reload("", "--sentinel-user", "old", "--sentinels", f.Sentinels[0].Addr)
	second := s.connect("INCR n => 2")
	s.password = "two"
	s.reload("", "--sentinel-user", "new", "--sentinels", f.Sentinels[1].Addr)
	onSentinels("ACL DELUSER old => 1")
	keptFleet{Fleet: f, t: t}.failOver()
	first.play("INCR n => 3")
	second.play("INCR n => 4")
}

// TestFrontPortEnds covers the ways in which a front port's processes end: reloads, signals and kills. The subtests
// share a fleet, and change nothing in it.
func TestFrontPortEnds(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	t.Run("other options drain the former processes", func(t *testing.T) {
		s := startService(t, f)
		first := s.connect()
		s.reload("")
		second := s.connect()
		port := freePort(t)
		s.reload("", "--port", port)
		first.play("=> CLOSED")
		second.play("=> CLOSED")
		s.awaitRefusal()
		s.addr = "127.0.0.1:" + port
		third := s.connect()
		s.reload("", "--port", port)
		s.connect()
		third.play("PING => PONG")
	})
	for _, mode := range []string{"--keep-sessions=false", "--keep-sessions"} {
		t.Run("a drain answers all that has run "+mode, func(t *testing.T) {
			s := startService(t, f, "--drain-milliseconds", "50", mode)
			var answered atomic.Int64
			var counting sync.WaitGroup
			for range 2 {
				c := s.connect()
				counting.Go(func() {
					for _, err := c.Call("INCR", mode); err == nil; _, err = c.Call("INCR", mode) {
						answered.Add(1)
					}
				})
				s.reload("")
			}
			if code := s.Stop(t); code != 0 {
				t.Errorf("the service ends with %d", code)
			}
			counting.Wait()
			if ran, err := ha.Ask(f.Settle(t), testenv.Patience, "GET", mode); ran != fmt.Sprint(answered.Load()) {
				t.Errorf("%d commands were answered, and %v have run: %v", answered.Load(), ran, err)
			}
		})
	}
	t.Run("a second signal cuts a drain short", func(t *testing.T) {
		s := startService(t, f, "--drain-milliseconds", "3600000")
		s.connect()
		s.reload("")
		blocked := s.connect("BLPOP nothing 0 => ")
		says(t, f.Settle(t), "blocked_clients:1", "INFO", "clients")
		s.Signal(syscall.SIGTERM)
		s.awaitRefusal()
		if page, err := fetchPage(s.http, "/ready"); !strings.HasPrefix(page, "503") {
			t.Errorf("during a drain /ready answers %q, %v", page, err)
		}
		if code := s.Stop(t); code != 0 {
			t.Errorf("the service ends with %d", code)
		}
		blocked.play("=> CLOSED")
	})
	t.Run("a killed child fails the service", func(t *testing.T) {
		s := startService(t, f)
		s.connect()
		s.reload("")
		_ = syscall.Kill(s.children()[0], syscall.SIGKILL)
		if code := s.Wait(t); code != 1 {
			t.Errorf("the service ends with %d", code)
		}
	})
	t.Run("a killed parent leaves nothing in the way", func(t *testing.T) {
		s := startService(t, f)
		s.reload("")
		s.Kill()
		s.awaitEnd(s.children()...)
		s.awaitRefusal()
		s.start()
		s.reload("")
	})
}
