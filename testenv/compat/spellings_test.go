package compat

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// spelling is a command line with the outcome that it has in release 0.5.0. To confirm the outcomes, run the tests with
// VALKEY_BIN set to that release's programs.
type spelling struct {
	line string
	code int
	// stdout and stderr are texts that each stream must contain. An empty text requires an empty stream.
	stdout, stderr string
}

// TestSpellingsOfFront infers how a command line was parsed from its first error message. --bind is checked last,
// before any connection is made, so an error about --bind x means that all other options were accepted.
func TestSpellingsOfFront(t *testing.T) {
	const valid = "front --sentinels 127.0.0.1:1 --name m --port 1 --bind x "
	const help, parsed = "Options of front", `"x" is no IP`
	checkSpellings(t, "valkey-sentinel", []spelling{
		{valid, 1, "", parsed},
		{"front -sentinels 127.0.0.1:1 -name m -port 1 -bind x", 1, "", parsed},
		{"front --sentinels=127.0.0.1:1,127.0.0.1:2 -name=a,b --port=1 --bind=x,y", 1, "", parsed},
		{valid + "--", 1, "", parsed},
		{valid + "--name --help", 1, "", parsed},
		{valid + "--port 0x10 --maxclients 1_000 --io-threads +2", 1, "", parsed},
		{valid + "--keep-sessions -keep-sessions --tls=false", 1, "", parsed},
		{valid + "--wait-milliseconds 9 --http-port 1 --http-bind a,b", 1, "", parsed},
		{valid + "--bind y", 1, "", `"y" is no IP`},
		{valid + "--sentinels 127.0.0.1:1,a:b", 1, "", `"a:b" is no host:port`},
		{valid + "--port 65536", 1, "", "--port takes a number"},
		{valid + "--maxclients -1", 1, "", "--maxclients takes a number"},
		{valid + "--port x", 1, "", `invalid value "x" for flag -port`},
		{valid + "--port", 1, "", "needs an argument: -port"},
		{valid + "--sentinel-user=u", 1, "", "needs a password"},
		{valid + "-cert=c -key=k", 1, "", "need --tls"},
		{valid + "-tls=1 --cacert absent.crt", 1, "", "absent.crt"},
		{valid + "--tls yes", 1, "", `"yes" is no option`},
		{valid + "-- --tls", 1, "", `"--tls" is no option`},
		{valid + "---tls", 1, "", "bad flag syntax"},
		{"front", 1, "", "are required"},
		{"front help", 1, "", `"help" is no option`},
		{"front -h", 0, help, ""},
		{"front --h", 0, help, ""},
		{"front -help", 0, help, ""},
		{"front --help topic", 0, help, ""},
		{valid + "-h --help --unknown", 0, help, ""},
		{"front -v", 1, "", "not defined: -v"},
		{"front --version", 1, "", "not defined: -version"},
		{"-h", 0, help, ""},
		{"--help", 0, help, ""},
		{"-v", 0, "v=9.1.2 sha=", ""},
		{"--version", 0, "v=9.1.2 sha=", ""},
	})
}

func TestSpellingsOfCheckAOF(t *testing.T) {
	const valid, usage, past, flush = "is valid", "Usage: ", "use --list FOLDER", ": FLUSHALL at"
	checkSpellings(t, "valkey-check-aof", []spelling{
		{"log", 0, valid, ""},
		{"-log", 0, valid, ""},
		{"help", 0, valid, ""},
		{"--fix log", 0, valid, ""},
		{"--fix -log", 0, valid, ""},
		{"torn", 1, "--fix", ""},
		{"--fix torn", 0, "Successfully truncated", ""},
		{"--truncate-to-timestamp 150 log", 0, "Successfully truncated", ""},
		{"--truncate-to-timestamp 0108 -log", 0, "Successfully truncated", ""},
		{"--truncate-to-timestamp 0x96 log", 1, "Invalid timestamp", ""},
		{"--truncate-to-timestamp log", 1, usage, ""},
		{"--fix --truncate-to-timestamp 150 log", 1, usage, ""},
		{"", 1, usage, ""},
		{"--fix", 1, "--fix", ""},
		{"log --fix", 1, usage, ""},
		{"log log", 1, usage, ""},
		{"--unknown log", 1, usage, ""},
		{"--help log", 1, usage, ""},
		{"-v log", 1, usage, ""},
		{"-h", 0, "--before-flush", ""},
		{"--help", 0, "--before-flush", ""},
		{"-v", 0, "valkey-check-aof ", ""},
		{"--version", 0, "valkey-check-aof ", ""},

		{"--list log", 0, flush, ""},
		{"log --list", 0, flush, ""},
		{"--list=true -list log", 0, flush, ""},
		{"--list -- -log", 0, flush, ""},
		{"-- -log --list", 0, flush, ""},
		{"--list help", 0, flush, ""},
		{"--dump a,b --before-flush last log", 0, "Wrote a,b with 1 keys", ""},
		{"--dump=a log -before-flush=1", 0, "Wrote a with 1 keys", ""},
		{"-dump a log --at now", 0, "Wrote a with 0 keys", ""},
		{"--dump a --at x log --dump -b --at now", 0, "Wrote -b with 0 keys", ""},
		{"--list", 1, past, ""},
		{"--list=false log", 1, past, ""},
		{"--list log log", 1, past, ""},
		{"--list --fix log", 1, past, ""},
		{"--list log -h", 1, past, ""},
		{"--dump a log", 1, past, ""},
		{"--dump a --at now --before-flush 1 log", 1, past, ""},
		{"log --dump", 1, "needs an argument: -dump", ""},
	})
}

// checkSpellings runs each command line in a new folder that holds some AOF files. It answers yes to every prompt.
func checkSpellings(t *testing.T, program string, spellings []spelling) {
	t.Helper()
	log := "#TS:100\r\n" + string(encode([]string{"SET", "a", "1"})) + "#TS:200\r\n" + string(encode([]string{"FLUSHALL"}))
	shows := func(stream *strings.Builder, text string) bool {
		return strings.Contains(stream.String(), text) && (stream.Len() == 0) == (text == "")
	}
	for _, s := range spellings {
		dir := t.TempDir()
		for name, text := range map[string]string{"log": log, "-log": log, "help": log, "torn": log + "*2\r\n"} {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		ctx, cancel := context.WithTimeout(t.Context(), exampleWait)
		cmd := exec.CommandContext(ctx, testenv.Ours.Tool(t, program), strings.Fields(s.line)...)
		var stdout, stderr strings.Builder
		cmd.Dir = dir
		cmd.Env = []string{}
		cmd.Stdin = strings.NewReader("y\n")
		cmd.Stdout, cmd.Stderr = &stdout, &stderr
		err := cmd.Run()
		cancel()
		if cmd.ProcessState.ExitCode() != s.code || !shows(&stdout, s.stdout) || !shows(&stderr, s.stderr) {
			t.Errorf("%s %s: %v\nstdout: %s\nstderr: %s", program, s.line, err, &stdout, &stderr)
		}
	}
}
