//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"valkey/testenv"
)

// folder has the server and the libraries that the tests have built.
var folder string

func TestMain(m *testing.M) {
	var err error
	if folder, err = os.MkdirTemp("", "valkey-modules-"); err == nil {
		err = testenv.BuildProgram(folder, "valkey-server-modules")
	}
	code := 1
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		code = m.Run()
	}
	_ = os.RemoveAll(folder) // A leftover temporary folder is no reason to fail the tests.
	os.Exit(code)
}

var builds sync.Map // builds maps a library's name to the func() error that builds it once.

// library builds testdata/name.c, and returns the path of the result.
func library(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(folder, name+".so")
	build, _ := builds.LoadOrStore(name, sync.OnceValue(func() error {
		out, err := exec.Command("cc", "-shared", "-fPIC", "-pthread", "-Wall", "-Werror", "-Wno-unused", "-o", path,
			filepath.Join("testdata", name+".c")).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	}))
	if err := build.(func() error)(); err != nil {
		t.Fatal(err)
	}
	return path
}

// start runs a server with a library of testdata, or with none if the name is empty.
func start(t testing.TB, name string, args ...string) *testenv.Server {
	t.Helper()
	args = append(args, "--enable-module-command", "yes", "--enable-debug-command", "yes")
	if name != "" {
		args = append(args, "--loadmodule", library(t, name))
	}
	s, err := testenv.Run(filepath.Join(folder, "valkey-server-modules"), t.TempDir(), args...)
	if err != nil {
		t.Fatal(err)
	}
	s.Watch(t)
	return s
}

// do runs a command whose words are separated by spaces, and returns the reply as fmt prints it.
func do(c *testenv.Client, line string) string {
	var args []any
	for word := range strings.FieldsSeq(line) {
		args = append(args, word)
	}
	return fmt.Sprint(c.Do(args...))
}

// converse runs lines of the form "command => reply". A reply that ends in "…" is a prefix.
func converse(t testing.TB, c *testenv.Client, script string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		command, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		prefix, open := strings.CutSuffix(want, "…")
		if got := do(c, command); got != want && (!open || !strings.HasPrefix(got, prefix)) {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
