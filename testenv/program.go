package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Program selects the server implementation that a test starts.
type Program int

// The programs.
const (
	Ours   Program = iota // this repository's valkey-server
	Valkey                // stock Valkey, from the folder in $VALKEY or on PATH
	Redis                 // stock Redis from before its licence change, from the folder in $REDIS or on PATH
	Redis8                // stock Redis 8.6, from the folder in $REDIS8
)

// SinceRedis8 reports whether version, the "since" of a command or argument, is a Redis 8 release, which means that
// Valkey lacks the feature. The numbers are unambiguous, because Valkey has no versions from 8.2 to 8.12.
func SinceRedis8(version string) bool {
	return version >= "8.2" && version < "8.7" || AfterRedis86(version)
}

// AfterRedis86 reports whether version is a Redis release later than 8.6, the one that tests compare with.
func AfterRedis86(version string) bool {
	return version == "8.8.0" || version == "8.10.0" || version == "8.12.0"
}

// SinceValkey92 reports whether version is Valkey 9.2, which is newer than the Valkey that tests compare with.
func SinceValkey92(version string) bool { return version == "9.2.0" }

// programs holds each Program's name, the environment variable that names its folder, and its server's file name.
var programs = [...]struct{ name, variable, server string }{
	Ours:   {"ours", binVariable, "valkey-server"},
	Valkey: {"valkey", "VALKEY", "valkey-server"},
	Redis:  {"redis", "REDIS", "redis-server"},
	Redis8: {"redis8", "REDIS8", "redis-server"},
}

func (p Program) String() string { return programs[p].name }

// Find returns the path of the program's server. The folder in its environment variable takes precedence over PATH.
func (p Program) Find() (path string, ok bool) { return p.find(programs[p].server) }

// Tool returns the path of one of the program's tools, such as valkey-check-rdb.
func (p Program) Tool(t testing.TB, name string) string {
	t.Helper()
	path, ok := p.find(name)
	if !ok {
		t.Skipf("SKIPPED: no %s of a real %v here; name its folder with %s=<folder>", name, p, programs[p].variable)
	}
	return path
}

func (p Program) find(name string) (path string, ok bool) {
	if dir := os.Getenv(programs[p].variable); dir != "" {
		path = filepath.Join(dir, name)
		_, err := os.Stat(path)
		return path, err == nil
	}
	if p == Ours || p == Redis8 { // the redis-server on PATH may be of any version
		return "", false
	}
	path, err := exec.LookPath(name)
	return path, err == nil
}

// Start runs the program in a new folder with extra arguments (--name value ...) and returns when it answers PING. A
// real Valkey or Redis that is not installed skips the test, and says so.
func (p Program) Start(t testing.TB, args ...string) *Server {
	t.Helper()
	return p.StartIn(t, t.TempDir(), args...)
}

// StartIn is like Start, but in the existing folder dir, which may hold another server's files.
func (p Program) StartIn(t testing.TB, dir string, args ...string) *Server {
	t.Helper()
	s := p.Prepare(t, dir, args...)
	s.Launch(t)
	return s
}

// StartSentinel runs the program as a sentinel, with lines as its configuration file.
func (p Program) StartSentinel(t testing.TB, lines ...string) *Server {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "sentinel.conf")
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return p.StartIn(t, dir, file, "--sentinel")
}

// Prepare is like StartIn, but does not start the server; the test calls Launch.
func (p Program) Prepare(t testing.TB, dir string, args ...string) *Server {
	t.Helper()
	path, ok := p.Find()
	switch {
	case ok:
	case p == Ours:
		t.Fatal("testenv: the package's TestMain does not call testenv.Main, or there is no server in " + binVariable)
	default:
		t.Skipf("SKIPPED: no real %v here; name the folder of its %s with %s=<folder>", p, programs[p].server,
			programs[p].variable)
	}
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatalf("testenv: %v", err)
	}
	s := newServer(path, dir, args)
	s.Watch(t)
	return s
}
