//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"valkey/testenv"
)

// TestStaticServerBecomesTheHost checks that valkey-server execs valkey-server-modules to load a library. The
// configuration comes from a pipe, which the new program could not read again.
func TestStaticServerBecomesTheHost(t *testing.T) {
	dir := t.TempDir()
	if err := testenv.BuildProgram(dir, "valkey-server"); err != nil {
		t.Fatal(err)
	}
	pipe, text := filepath.Join(dir, "pipe"), "settings.size 7\nloadmodule "+library(t, "settings")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	go os.WriteFile(pipe, []byte(text), 0o600) //nolint:errcheck // without the text, the replies below differ
	t.Setenv("PATH", folder)
	t.Setenv("COLOUR", "red")
	s, err := testenv.Run(filepath.Join(dir, "valkey-server"), dir, "--include", pipe)
	if err != nil {
		t.Fatal(err)
	}
	s.Watch(t)
	converse(t, s.Client(t), fmt.Sprintf(`
		config get settings.size => [settings.size 7]
		settings.field server process_id => [%d …
		settings.getenv COLOUR => red
		settings.getenv VALKEY_CONFIG_FD => unset`, s.PID()))

	t.Setenv("PATH", "")
	s, err = testenv.Run(filepath.Join(dir, "valkey-server"), dir, "--loadmodule", library(t, "settings"))
	if err == nil {
		s.Kill()
	}
	if err == nil || !strings.Contains(err.Error(), "install valkey-server-modules") {
		t.Errorf("without the host: %v", err)
	}
}

// TestUnloadUnderLoad unloads a module while other loops resolve and prefetch its command, whose keys only the library
// can find.
func TestUnloadUnderLoad(t *testing.T) {
	s := start(t, "", "--io-threads", "4")
	admin := s.Client(t)
	converse(t, admin, "acl setuser default resetkeys ~k => OK\nset k v => OK")
	var done atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer done.Store(true)
	for range 4 {
		c := s.Client(t)
		clients.Go(func() {
			for !done.Load() {
				if err := c.Send([]byte("get k\r\ndeclared.last x k\r\n")); err != nil {
					t.Error(err)
					return
				}
				value, _ := c.Read()
				reply, err := c.Read()
				known := fmt.Sprint(reply) == "ran" || strings.HasPrefix(fmt.Sprint(reply), "ERR unknown command")
				if err != nil || fmt.Sprint(value) != "v" || !known {
					t.Errorf("got %v, %v, %v", value, reply, err)
					return
				}
			}
		})
	}
	for range 100 {
		converse(t, admin, "module load "+library(t, "declared")+" => OK\nmodule unload declared => OK")
	}
}
