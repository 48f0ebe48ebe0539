package console_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/testenv"
)

// answering starts a fake server with scripted replies, and returns its port. Each list in connections serves one
// connection, with one reply per command, whatever the command is. The server hangs up at the end of a list.
func answering(t *testing.T, connections ...[]string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() { // The goroutine ends with the listener, or after the last connection.
		for _, texts := range connections {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			r := resp.NewReader(conn)
			for _, text := range texts {
				_, _ = r.Read()
				_, _ = conn.Write([]byte(text))
			}
			conn.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

// run runs valkey-cli with an input, and returns all that it writes and its exit code.
func run(t *testing.T, input string, args ...string) (text string, code int) {
	t.Helper()
	cmd := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(out), exit.ExitCode()
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(out), 0
}

func TestDebuggingEndsWithTheScriptsReply(t *testing.T) {
	script := t.TempDir() + "/script.lua"
	if err := os.WriteFile(script, []byte("return 7"), 0o644); err != nil {
		t.Fatal(err)
	}
	port := answering(t, []string{"+OK\r\n", "*1\r\n+-> 1   return 7\r\n", "*1\r\n+<endsession>\r\n:7\r\n"},
		[]string{"+PONG\r\n"})
	text, code := run(t, "continue\nping\n", "-p", port, "--ldb", "--eval", script)
	want := "-> 1   return 7\n\n(integer) 7\n\n(Lua debugging session ended -- dataset changes rolled back)\n\nPONG\n"
	if code != 0 || !strings.HasSuffix(text, want) {
		t.Errorf("exit code %d, %q", code, text)
	}
}

// TestAScriptCannotRedirectThePassword checks that a script's MOVED is followed only if the server repeats it for an
// empty script.
func TestAScriptCannotRedirectThePassword(t *testing.T) {
	for _, genuine := range []bool{false, true} {
		moved := "-MOVED 1 127.0.0.1:" + answering(t, []string{"+OK\r\n", "+elsewhere\r\n"}) + "\r\n"
		again := "-ERR Function not found\r\n"
		if genuine {
			again = moved
		}
		port := answering(t, []string{"+OK\r\n", moved, again})
		text, _ := run(t, "", "-c", "-p", port, "-a", "secret", "--no-auth-warning", "FCALL", "f", "1", "k")
		if strings.Contains(text, "elsewhere") != genuine || strings.Contains(text, "MOVED") == genuine {
			t.Errorf("the server's own: %t; %q", genuine, text)
		}
	}
}

func TestBadAnswersEndWithAMessage(t *testing.T) {
	tests := []struct {
		answers []string
		args    string
		want    string
		code    int
	}{
		{[]string{""}, "get k", "Error: Server closed the connection\n", 1},
		{[]string{"$100\r\nshort"}, "get k", "Error: Server closed the connection\n", 1},
		{[]string{"$999999999999\r\nshort"}, "get k", "Error: Protocol error, bad length\n", 1},
		{[]string{"*2000000000\r\n"}, "get k", "Error: Protocol error, bad length\n", 1},
		{[]string{strings.Repeat("*1\r\n", 100_000)}, "get k", "Error: Protocol error, bad nesting\n", 1},
		{[]string{"HTTP/1.1 400 Bad Request\r\n"}, "get k", "Error: Protocol error, bad number\n", 1},
		{[]string{">2\r\n+invalidate\r\n*1\r\n+k\r\n$1\r\nv\r\n"}, "get k", "v\n", 0},
		{[]string{">2\r\n+invalidate\r\n*1\r\n+k\r\n$1\r\nv\r\n"}, "--no-raw --show-pushes yes get k",
			"-> invalidate: 'k'\n\"v\"\n", 0},
		{[]string{"-ERR no\r\n"}, "get k", "ERR no\n\n", 0},
		{[]string{"-ERR no\r\n"}, "-e get k", "ERR no\n", 1},
		{[]string{"+OK\r\n"}, "--scan", "unexpected reply from the server\n", 1},
		{[]string{"*2\r\n$1\r\n0\r\n*1\r\n:5\r\n"}, "--scan", "\n", 0},
		{[]string{"+x\r\n", "+x\r\n", "+x\r\n"}, "--rdb -", "Error: Server closed the connection\n", 1},
	}
	for _, tt := range tests {
		port := answering(t, tt.answers)
		text, code := run(t, "", append([]string{"-p", port}, strings.Fields(tt.args)...)...)
		if code != tt.code || !strings.HasSuffix(text, tt.want) {
			t.Errorf("%.60q, %s: exit code %d, %q", tt.answers, tt.args, code, text)
		}
	}
}

// TestPasswordsStayOutOfTheProcessList reads the command line of a running valkey-cli once it has printed its first
// reply.
func TestPasswordsStayOutOfTheProcessList(t *testing.T) {
	for _, args := range []string{"-a secret get k", "--pass secret get k", "-u redis://me:secret@127.0.0.1:PORT get k",
		"auth me secret", "CONFIG SET requirepass secret",
		"--sentinel-pass secret get k", "--cluster-from-pass secret get k"} {
		port := answering(t, []string{"+OK\r\n", "+OK\r\n", "+OK\r\n"})
		args = strings.ReplaceAll(args, "PORT", port)
		cmd := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), append([]string{"-r", "-1", "-i", "60", "-p", port},
			strings.Fields(args)...)...)
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_, _ = out.Read(make([]byte, 1)) // Wait for the first reply.
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", cmd.Process.Pid))
		if err != nil || strings.Contains(string(line), "secret") || !strings.Contains(string(line), port) {
			t.Errorf("%s: %q, %v", args, line, err)
		}
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}

func TestWrongCertificatesAreExplained(t *testing.T) {
	ours, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	other, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ours.Issue("server", testenv.Identity{}); err != nil {
		t.Fatal(err)
	}
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	server := testenv.Start(t, "--tls-port", port, "--tls-cert-file", ours.CertFile("server"), "--tls-key-file",
		ours.KeyFile("server"), "--tls-ca-cert-file", ours.CAFile())
	_, plain, _ := strings.Cut(server.Addr, ":")
	pair := "--cert " + ours.CertFile("server") + " --key " + ours.KeyFile("server")
	for _, tt := range []struct {
		args, want string
		code       int
	}{
		{"-p " + port + " --tls --cacert " + ours.CAFile() + " " + pair, "PONG\n", 0},
		{"-p " + port + " --tls --cacert " + other.CAFile() + " " + pair, "signed by unknown authority", 1},
		{"-p " + port + " --tls --cacert " + ours.CAFile(), "certificate required", 1},
		{"-p " + port + " --tls --cacert /nowhere", "/nowhere", 1},
		{"-p " + port, "Error: ", 1},
		{"-p " + plain + " --tls --insecure -t 0.1", "Could not negotiate a TLS connection", 1},
	} {
		text, code := run(t, "", append(strings.Fields(tt.args), "ping")...)
		if code != tt.code || !strings.Contains(text, tt.want) || strings.Count(text, "\n") != 1 {
			t.Errorf("%s: exit code %d, %q", tt.args, code, text)
		}
	}
}

// TestAllConfirmationsAreAwaited pipes in unsubscribe commands without arguments, one of each kind.
func TestAllConfirmationsAreAwaited(t *testing.T) {
	host, port, _ := strings.Cut(testenv.Start(t).Addr, ":")
	text, code := run(t, "subscribe a b\npsubscribe x y z\nssubscribe s t\n"+
		"unsubscribe\nsunsubscribe\npunsubscribe\nping\n", "-h", host, "-p", port, "--csv")
	if code != 0 || strings.Count(text, `"unsubscribe"`) != 2 || strings.Count(text, `"punsubscribe"`) != 3 ||
		!strings.HasSuffix(text, ",0\n\"PONG\"\n") {
		t.Errorf("exit code %d\n%s", code, text)
	}
}

// TestRepeatedCommandsFollowThePrimary uses a server that answers only once, after which the sentinels name another
// primary.
func TestRepeatedCommandsFollowThePrimary(t *testing.T) {
	at := func(port string) []string {
		const none = "*0\r\n" // The reply to "SENTINEL MASTER", "QUORUM STATUS" and "SENTINELS".
		address := fmt.Sprintf("*2\r\n$9\r\n127.0.0.1\r\n$%d\r\n%s\r\n", len(port), port)
		return []string{"+PONG\r\n", none, address, none, none}
	}
	first, second := answering(t, []string{"+one\r\n"}), answering(t, []string{"+two\r\n"})
	asked := answering(t, at(first), at(second))
	text, code := run(t, "", "-r", "3", "--sentinel", "127.0.0.1:"+asked, "--primary-name", "p", "ping")
	if code != 0 || !strings.HasPrefix(text, "one\nError: ") || !strings.HasSuffix(text, "\ntwo\n") {
		t.Errorf("exit code %d, %q", code, text)
	}
}
