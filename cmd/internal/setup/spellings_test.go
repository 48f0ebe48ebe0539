package setup

import (
	"os"
	"strings"
	"testing"
)

// TestReleasedSpellings checks that the command lines of release 0.5.0 keep their exit codes and output streams. They
// run on a fake host, because a bug in the parser could install a service.
func TestReleasedSpellings(t *testing.T) {
	const usage = "-undo"
	for _, c := range []struct {
		line           string
		code           int
		stdout, stderr string // Each stream contains this text, or is empty.
		unit           string
	}{
		{"--port 7000", 0, "7000", "", "valkey-7000"},
		{"-port 7000", 0, "7000", "", "valkey-7000"},
		{"--port=7000 -unit=a", 0, "7000", "", "a"},
		{"--port 7000 --port 7001", 0, "7001", "", "valkey-7001"},
		{"--port 7000 --", 0, "7000", "", "valkey-7000"},
		{"--port= --undo=false", 0, "6379", "", "valkey-6379"},
		{"--undo --unit absent", 1, "", "absent.service", ""},
		{"-undo -undo=true -unit=absent", 1, "", "absent.service", ""},
		{"--port 1,2", 1, "", `"1,2" will not do`, ""},
		{"--port --undo", 1, "", `"--undo" will not do`, ""},
		{"-h", 0, usage, "", ""},
		{"--h", 0, usage, "", ""},
		{"-help", 0, usage, "", ""},
		{"--help topic", 0, usage, "", ""},
		{"--port 7000 --help --unknown", 0, usage, "", ""},
		{"help", 1, "", `unknown argument "help"`, ""},
		{"extra --port 7000", 1, "", `unknown argument "extra"`, ""},
		{"-- --port", 1, "", `unknown argument "--port"`, ""},
		{"--undo yes", 1, "", `unknown argument "yes"`, ""},
		{"--undo=maybe", 1, usage, "invalid boolean value", ""},
		{"--port", 1, usage, "needs an argument: -port", ""},
		{"-v", 1, usage, "not defined: -v", ""},
		{"--version", 1, usage, "not defined: -version", ""},
	} {
		h, _ := fake(t)
		var stdout, stderr strings.Builder
		h.out = &stdout
		code := exitCode(h.setup(strings.Fields(c.line), nil), &stderr)
		if code != c.code || !shows(stdout.String(), c.stdout) || !shows(stderr.String(), c.stderr) {
			t.Errorf("%s: exit code %d\nstdout: %s\nstderr: %s", c.line, code, &stdout, &stderr)
		}
		if _, err := os.Stat(h.path(unitPath(c.unit))); c.unit != "" && err != nil {
			t.Errorf("%s: %v", c.line, err)
		}
	}
}

func shows(stream, text string) bool {
	return strings.Contains(stream, text) && (stream == "") == (text == "")
}
