package console_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/version"
	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

// screen is a pseudo-terminal in which valkey-cli runs.
type screen struct {
	t       *testing.T
	control *os.File

	mu struct {
		sync.Mutex
		text bytes.Buffer
	}
}

// open starts valkey-cli in a pseudo-terminal.
func open(t *testing.T, args ...string) *screen {
	t.Helper()
	control, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip("no pseudo-terminals here:", err)
	}
	t.Cleanup(func() { control.Close() })
	fd := int(control.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 120})
	}
	if err != nil {
		t.Fatal(err)
	}
	tty, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer tty.Close()
	cmd := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), args...)
	cmd.Stdin = tty
	cmd.Stdout = tty
	cmd.Stderr = tty
	cmd.Env = append(os.Environ(), "TERM=xterm", "VALKEYCLI_HISTFILE="+filepath.Join(t.TempDir(), "history"),
		"VALKEYCLI_RCFILE=/dev/null")
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s := &screen{t: t, control: control}
	go s.read() // The goroutine ends when valkey-cli exits.
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // The process may have exited already.
		_ = cmd.Wait()
	})
	return s
}

func (s *screen) read() {
	buf := make([]byte, 4096)
	for {
		n, err := s.control.Read(buf)
		if err != nil {
			return
		}
		s.mu.Lock()
		s.mu.text.Write(buf[:n])
		s.mu.Unlock()
	}
}

// expect waits for want to appear after the previous match, and discards the output before it.
func (s *screen) expect(want string) {
	s.t.Helper()
	text := ""
	defer func() {
		if s.t.Failed() {
			s.t.Logf("the screen: %q", text[max(len(text)-500, 0):])
		}
	}()
	testenv.Eventually(s.t, 10*time.Second, fmt.Sprintf("%q is shown", want), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		text = s.mu.text.String()
		i := strings.Index(text, want)
		if i >= 0 {
			s.mu.text.Next(i + len(want))
		}
		return i >= 0
	})
}

func (s *screen) keys(keys string) {
	s.t.Helper()
	if _, err := s.control.WriteString(keys); err != nil {
		s.t.Fatal(err)
	}
}

func TestVersionInATerminal(t *testing.T) {
	open(t, "--version").expect(" release=" + version.Release())
}

func TestDialogueInATerminal(t *testing.T) {
	server := testenv.Start(t)
	host, port, _ := strings.Cut(server.Addr, ":")
	s := open(t, "-h", host, "-p", port)
	s.expect(server.Addr + "> ")
	s.keys("lpop k ")
	s.expect("[count]")
	s.keys("\r")
	s.expect("(nil)")
	s.keys("config resets\t\r") // Tab completes this to CONFIG RESETSTAT.
	s.expect("OK")
	s.keys("echo café\xa3\r")
	s.expect(`"caf\xc3\xa9\xa3"`)
	s.keys("select 2\r")
	s.expect(server.Addr + "[2]> ")
	s.keys("subscribe news\r")
	s.expect("Reading messages...")
	server.Client(t).Do("PUBLISH", "news", "\x1b[31mred")
	s.expect(`3) "\x1b[31mred"`)
	s.keys("u")
	s.expect("(subscribed mode)> ")
	s.keys("nsubscribe\r")
	s.expect("(integer) 0")
	s.keys("monitor\r")
	s.expect("OK")
	s.keys("\x03") // Ctrl-C
	s.expect(server.Addr + "[2]> ")
	s.keys("client kill type normal skipme no\r")
	s.expect("(integer) 2") // The count includes the client that published.
	s.keys("ping\r")
	s.expect("Server closed the connection")
	s.expect("not connected> ")
	s.keys("ping\r")
	s.expect("PONG")
	s.keys("quit\r")
}
