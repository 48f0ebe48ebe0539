package shell

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
)

// openSyslog makes a log with a file, whose system log is a socket that does not exist yet.
func openSyslog(t *testing.T, facility configs.SyslogFacility) (l *Log, socket, file string) {
	t.Helper()
	dir, c := t.TempDir(), configs.Defaults()
	c.Logfile, c.Loglevel = filepath.Join(dir, "log"), configs.LogVerbose
	c.SyslogEnabled = true
	c.SyslogIdent = "shop"
	c.SyslogFacility = facility
	l, err := OpenLog(&c, 'M')
	if err != nil {
		t.Fatal(err)
	}
	l.sink.mu.system.socket = filepath.Join(dir, "s")
	return l, l.sink.mu.system.socket, c.Logfile
}

func listenAsDaemon(t *testing.T, socket string) *net.UnixConn {
	t.Helper()
	_ = os.Remove(socket)
	daemon, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { daemon.Close() })
	return daemon
}

func expectMessage(t *testing.T, daemon net.Conn, priority int, text string) {
	t.Helper()
	_ = daemon.SetReadDeadline(time.Now().Add(time.Minute))
	got, err := bufio.NewReader(daemon).ReadString('\n')
	want := fmt.Sprintf(`^<%d>\w{3} [ \d]\d \d\d:\d\d:\d\d shop\[%d\]: %s\n$`, priority, os.Getpid(),
		regexp.QuoteMeta(text))
	if !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("got %q (%v), want %s", got, err, want)
	}
}

func TestSyslogHasLevelsAndFacilities(t *testing.T) {
	for facility, base := range map[configs.SyslogFacility]int{
		configs.SyslogUser: 8, configs.SyslogLocal0: 128, configs.SyslogLocal7: 184,
	} {
		l, socket, file := openSyslog(t, facility)
		daemon := listenAsDaemon(t, socket)
		l.Line(session.LogDebug, "below loglevel")
		l.Line(session.LogVerbose, "verbose")
		l.Info().Int("n", 1).Msg("notice")
		l.Line(session.LogWarning, "two\nlines")
		expectMessage(t, daemon, base+6, "verbose")
		expectMessage(t, daemon, base+5, "notice n=1")
		expectMessage(t, daemon, base+4, `two\nlines`)
		if text, err := os.ReadFile(file); strings.Count(string(text), "\n") != 3 {
			t.Errorf("the file has %q (%v)", text, err)
		}
	}
}

func TestSyslogFollowsItsDaemon(t *testing.T) {
	const notice = 133
	l, socket, _ := openSyslog(t, configs.SyslogLocal0)
	l.Info().Msg("lost")
	for _, text := range []string{"started late", "restarted"} {
		daemon := listenAsDaemon(t, socket)
		l.Info().Msg(text)
		expectMessage(t, daemon, notice, text)
		daemon.Close()
	}
	_ = os.Remove(socket)
	stream, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	l.Info().Msg("a stream")
	daemon, err := stream.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer daemon.Close()
	expectMessage(t, daemon, notice, "a stream")
}

func TestHungSyslogDaemonIsLeftAlone(t *testing.T) {
	l, socket, _ := openSyslog(t, configs.SyslogLocal0)
	listenAsDaemon(t, socket)
	for range 10_000 {
		l.Info().Msg("unread")
		if !l.sink.mu.system.pausedUntil.IsZero() {
			return
		}
	}
	t.Error("the daemon's queue never fills")
}
