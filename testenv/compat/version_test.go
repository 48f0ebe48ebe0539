package compat

import (
	"os/exec"
	"regexp"
	"testing"

	"valkey/internal/version"
	"valkey/testenv"
)

// TestProgramsShowTheRelease checks that each program's --version names the release. It also checks the text before
// "release=", which scripts parse.
func TestProgramsShowTheRelease(t *testing.T) {
	const server = `Valkey server v=9\.1\.2 sha=\S+ build=\S+ go=.+`
	for program, before := range map[string]string{
		"valkey-server":    server,
		"valkey-sentinel":  server,
		"valkey-check-aof": `valkey-check-aof \S+`,
		"valkey-check-rdb": `valkey-check-rdb \S+`,
	} {
		out, err := exec.Command(testenv.Ours.Tool(t, program), "--version").Output()
		want := regexp.MustCompile("^" + before + " release=" + regexp.QuoteMeta(version.Release()) + "\n$")
		if err != nil || !want.Match(out) {
			t.Errorf("%s --version: %q, %v", program, out, err)
		}
	}
}

func TestToolsShowAScriptOnlyValkeysVersion(t *testing.T) {
	for _, program := range []string{"valkey-cli", "valkey-benchmark"} {
		out, err := exec.Command(testenv.Ours.Tool(t, program), "--version").CombinedOutput()
		if err != nil || string(out) != program+" 9.1.2\n" {
			t.Errorf("%s --version: %q, %v", program, out, err)
		}
	}
}
