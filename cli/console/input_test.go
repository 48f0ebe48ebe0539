package console_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// utf16 encodes ASCII text as UTF-16LE with a byte order mark, which Windows calls "Unicode".
func utf16(ascii string) string {
	return "\xff\xfe" + strings.Join(strings.Split(ascii, ""), "\x00") + "\x00"
}

func TestTextInputIsDecodedAndDataIsNot(t *testing.T) {
	server := testenv.Start(t)
	c := server.Client(t)
	_, port, _ := strings.Cut(server.Addr, ":")
	script := filepath.Join(t.TempDir(), "script.lua")
	if err := os.WriteFile(script, []byte("\ufeffserver.call('set', 'k', 'v')"), 0o600); err != nil {
		t.Fatal(err)
	}
	const commands = "# it's a comment\r\nSET k v\r\n"
	for _, tc := range []struct{ args, input, want string }{
		{"", "\ufeff" + commands, "v"},
		{"", utf16(commands), "v"},
		{"--pipe", "\ufeff" + commands + "\ufeff" + commands, "v"},
		{"--pipe", utf16(commands), "v"},
		{"--pipe", "PING\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n#v\r\n", "#v"},
		{"--eval " + script, "", "v"},
		{"-X code eval code 0", utf16("server.call('set', 'k', 'v')"), "v"},
		{"-x set k", "\ufeffv", "\ufeffv"},
	} {
		c.Do("DEL", "k")
		out, code := run(t, tc.input, append([]string{"-p", port}, strings.Fields(tc.args)...)...)
		if got := c.Do("GET", "k"); got != tc.want || code != 0 || strings.Contains(out, "ERR") {
			t.Errorf("%q with %q: k is %q, exit code %d, output %q", tc.args, tc.input, got, code, out)
		}
	}
}

func TestMisleadingCharactersAreNamed(t *testing.T) {
	_, port, _ := strings.Cut(testenv.Start(t).Addr, ":")
	for _, tc := range []struct{ args, input, want string }{
		{"", "SET\u00a0k v\n", "no-break space"},
		{"", "SET k “a b”\n", "typographic quote"},
		{"", "DEL a\rDEL b\r", "carriage return"},
		{"--pipe", "PING\nDEL a\rDEL b\r", "Line 2: The line contains a carriage return"},
		{"", "SET k \"“a\u00a0b”\"\r\n", ""},
		{"--pipe", "SET k \"“a\u00a0b”\"\r\n", ""},
	} {
		out, _ := run(t, tc.input, append([]string{"-p", port}, strings.Fields(tc.args)...)...)
		if !strings.Contains(out, tc.want) || tc.want == "" && strings.Contains(out, "contains") {
			t.Errorf("%q with %q: %q", tc.args, tc.input, out)
		}
	}
}

func TestAnOptionWinsOverAVariable(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	server := testenv.Start(t, "--unixsocket", socket, "--requirepass", "right")
	host, port, _ := strings.Cut(server.Addr, ":")
	t.Setenv("VALKEYCLI_HOST", "127.0.0.2")
	t.Setenv("VALKEYCLI_USER", "nobody")
	t.Setenv("VALKEYCLI_AUTH", "wrong")
	const login = " --user default -a right PING"
	for _, stray := range []string{"tcp://127.0.0.2:1", "six", "70000"} {
		t.Setenv("VALKEYCLI_PORT", stray)
		for args, want := range map[string]string{
			"-h " + host + " -p " + port + login:                 "PONG",
			"-s " + socket + login:                               "PONG",
			"-u valkey://default:right@" + server.Addr + " PING": "PONG",
			"--help":                 "Usage",
			"--version":              "valkey-cli",
			"--cluster help":         "reshard",
			"--intrinsic-latency 0":  "runs",
			"--sentinel nowhere get": "--sentinel takes",
		} {
			out, _ := run(t, "", strings.Fields(args)...)
			if !strings.Contains(out, want) || strings.Contains(out, "not a port") {
				t.Errorf("%s with VALKEYCLI_PORT=%s: %q", args, stray, out)
			}
		}
		if out, code := run(t, "", "PING"); code != 1 || !strings.Contains(out, "not a port") {
			t.Errorf("without an option, VALKEYCLI_PORT=%s gives %q", stray, out)
		}
	}
}
