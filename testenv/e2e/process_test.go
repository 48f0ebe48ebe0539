//go:build e2e

package e2e

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// bareServer returns the command for a server that bypasses the harness, and the Unix socket that it will listen on.
func bareServer(t *testing.T, args ...string) (cmd *exec.Cmd, socket string) {
	t.Helper()
	dir := t.TempDir()
	socket = filepath.Join(dir, "s")
	args = append(args, "--port", "0", "--unixsocket", socket, "--save", "")
	cmd = exec.Command(filepath.Join(os.Getenv("VALKEY_BIN"), "valkey-server"), args...)
	cmd.Dir = dir
	return cmd, socket
}

// awaitSocket connects to a Unix socket as soon as a server listens on it.
func awaitSocket(t *testing.T, socket string) *testenv.Client {
	t.Helper()
	testenv.Eventually(t, deadline, "the server listens", func() bool {
		c, err := net.Dial("unix", socket)
		return err == nil && c.Close() == nil
	})
	c := testenv.Connect(t, socket)
	testenv.Eventually(t, deadline, "the server serves", func() bool { return c.Do("PING") == testenv.Simple("PONG") })
	return c
}

// TestReaderOfTheLogEnds: the server keeps running after its standard output is closed.
func TestReaderOfTheLogEnds(t *testing.T) {
	t.Parallel()
	cmd, socket := bareServer(t)
	out, err := cmd.StdoutPipe()
	must(t, err)
	testenv.Spawn(t, cmd)
	c := awaitSocket(t, socket)
	out.Close()
	if v := c.Do("SAVE"); v != testenv.Simple("OK") { // SAVE writes to the log.
		t.Error(v)
	}
}

// TestDirIsRenamed: the server's files stay in its folder when that gets another name.
func TestDirIsRenamed(t *testing.T) {
	t.Parallel()
	cmd, socket := bareServer(t, "--dir", "old", "--appendonly", "yes")
	old, renamed := filepath.Join(cmd.Dir, "old"), filepath.Join(cmd.Dir, "new")
	must(t, os.Mkdir(old, 0o700))
	testenv.Spawn(t, cmd)
	c := awaitSocket(t, socket)
	if err := os.Rename(old, renamed); err != nil {
		t.Fatal(err)
	}
	if v := c.Do("SAVE"); v != testenv.Simple("OK") {
		t.Fatal(v)
	}
	c.Do("BGREWRITEAOF")
	testenv.Eventually(t, deadline, "the new base is in the renamed folder", func() bool {
		_, err := os.Stat(filepath.Join(renamed, "appendonlydir", "appendonly.aof.2.base.rdb"))
		return err == nil
	})
}

// TestDaemonize checks that the started process exits and closes its output, and leaves behind a server that has the
// whole configuration.
func TestDaemonize(t *testing.T) {
	t.Parallel()
	t.Run("standard input", func(t *testing.T) { daemonize(t, "-") })
	t.Run("a file that is a pipe", func(t *testing.T) { daemonize(t, "/dev/stdin") })
}

// daemonize tests a server that starts in the background. source is the argument that makes it read its configuration
// from standard input.
func daemonize(t *testing.T, source string) {
	t.Helper()
	cmd, socket := bareServer(t, source, "--daemonize", "yes", "--pidfile", "pid")
	cmd.Stdin = strings.NewReader("hz 17\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c := awaitSocket(t, socket)
	defer func() { _, _ = c.Call("SHUTDOWN", "NOSAVE") }() // SHUTDOWN sends no reply.
	pid := testenv.Info(t, c, "process_id")
	if text, err := os.ReadFile(filepath.Join(cmd.Dir, "pid")); string(text) != pid+"\n" {
		t.Errorf("the pidfile of %s says %q: %v", pid, text, err)
	}
	if hz := testenv.Info(t, c, "configured_hz"); hz != "17" {
		t.Errorf("hz is %s", hz)
	}
}

func TestAFailedStartIsLoggedAndReported(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	for config, cause := range map[string]string{
		"maxmemory 1 gb":                "Write 1gb",
		"aclfile gone.acl":              "gone.acl",
		"user a +@reed":                 "+@reed",
		"bind 127.0.0.1\nport " + port:  "in use",
		"tls-port 1":                    "tls-key-file",
		"dbfilename conf\nunixsocket s": "signature",
	} {
		for _, daemonize := range []string{"no", "yes"} {
			dir := t.TempDir()
			text := "port 0\n" + config + "\nlogfile log\npidfile pid\ndaemonize " + daemonize
			if err := os.WriteFile(filepath.Join(dir, "conf"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command(testenv.Ours.Tool(t, "valkey-server"), "conf")
			cmd.Dir = dir
			out, err := cmd.CombinedOutput()
			log, _ := os.ReadFile(filepath.Join(dir, "log")) // a missing log fails below
			_, logged, _ := strings.Cut(string(log), "Exiting: ")
			if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), cause) || !strings.Contains(logged, cause) {
				t.Errorf("%q: %v\noutput: %s\nlog: %s", text, err, out, log)
			}
		}
	}
}
