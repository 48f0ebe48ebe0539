//go:build e2e

package e2e

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// bareServer is a server's command with nothing between it and the test, and the socket that it will listen on.
func bareServer(t *testing.T, args ...string) (cmd *exec.Cmd, socket string) {
	t.Helper()
	dir := t.TempDir()
	socket = filepath.Join(dir, "s")
	args = append(args, "--port", "0", "--unixsocket", socket, "--save", "")
	cmd = exec.Command(filepath.Join(os.Getenv("VALKEY_BIN"), "valkey-server"), args...)
	cmd.Dir = dir
	return cmd, socket
}

// awaitSocket connects to a socket as soon as a server is there.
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
	cmd, socket := bareServer(t)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // its error only reports the signal
	})
	c := awaitSocket(t, socket)
	out.Close()
	if v := c.Do("SAVE"); v != testenv.Simple("OK") { // it is logged
		t.Error(v)
	}
}

// TestDirIsRenamed: the server's files stay in its folder when that gets another name.
func TestDirIsRenamed(t *testing.T) {
	cmd, socket := bareServer(t, "--dir", "old", "--appendonly", "yes")
	old, renamed := filepath.Join(cmd.Dir, "old"), filepath.Join(cmd.Dir, "new")
	if err := errors.Join(os.Mkdir(old, 0o700), cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // its error only reports the signal
	})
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

// TestDaemonize: the program ends and lets go of its output, and a server with all of its configuration is left.
func TestDaemonize(t *testing.T) {
	t.Run("standard input", func(t *testing.T) { daemonize(t, "-") })
	t.Run("a file that is a pipe", func(t *testing.T) { daemonize(t, "/dev/stdin") })
}

// daemonize starts a server in the background with an argument that has it read standard input.
func daemonize(t *testing.T, source string) {
	t.Helper()
	cmd, socket := bareServer(t, source, "--daemonize", "yes", "--pidfile", "pid")
	cmd.Stdin = strings.NewReader("hz 17\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c := awaitSocket(t, socket)
	defer func() { _, _ = c.Call("SHUTDOWN", "NOSAVE") }() // which has no answer
	pid := testenv.Info(t, c, "process_id")
	if text, err := os.ReadFile(filepath.Join(cmd.Dir, "pid")); string(text) != pid+"\n" {
		t.Errorf("the pidfile of %s says %q: %v", pid, text, err)
	}
	if hz := testenv.Info(t, c, "configured_hz"); hz != "17" {
		t.Errorf("hz is %s", hz)
	}
}
