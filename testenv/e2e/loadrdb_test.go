//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestLoadRDB has uploads fail in each way, which changes nothing and frees the writers, and then has one succeed.
func TestLoadRDB(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	other := s.Client(t)
	other.Do("SET", "k", "of the file")
	other.Do("SAVE")
	file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	other.Do("SET", "k", "present")
	answers := func(c *testenv.Client, text string, command ...any) {
		t.Helper()
		testenv.Eventually(t, time.Minute, fmt.Sprint(command, " answers ", text), func() bool {
			return strings.Contains(fmt.Sprint(c.Do(command...)), text)
		})
	}
	upload := func(file []byte, outcome string) *testenv.Client {
		t.Helper()
		c := s.Client(t)
		answers(c, "OK", "LOADRDB", "BEGIN", len(file))
		answers(c, "not loaded yet", "LOADRDB", "COMMIT")
		answers(c, "the size of the file", "LOADRDB", "APPEND", string(file)+"x")
		answers(c, "OK", "LOADRDB", "HOLD")
		answers(other, "LOADING", "SET", "k", "present")
		c.Do("LOADRDB", "APPEND", file)
		answers(c, outcome, "LOADRDB", "STATUS")
		return c
	}
	unchanged := func() {
		t.Helper()
		answers(other, "present", "SET", "k", "present", "GET")
	}

	upload(file[:len(file)-12], "has failed")
	unchanged()
	upload([]byte(strings.Replace(string(file), "of the file", "of the mile", 1)), "checksum")
	unchanged()

	c := upload(file, "state loaded")
	answers(other, "another client", "LOADRDB", "BEGIN", 1)
	answers(other, "loading no file", "LOADRDB", "COMMIT")
	answers(other, "LOADING", "EVAL", "return server.call('DEL', 'k')", 0)
	answers(other, "present", "GET", "k")
	answers(other, "0", "PUBLISH", "hello", "x")
	c.Close()
	unchanged()

	c = upload(file, "state loaded")
	other.Do("REPLICAOF", "127.0.0.1", strings.TrimPrefix(testenv.Start(t, "--requirepass", "x").Addr, "127.0.0.1:"))
	answers(c, "become a replica", "LOADRDB", "STATUS")
	other.Do("REPLICAOF", "NO", "ONE")
	unchanged()

	c = upload(file, "state loaded")
	other.Do("CONFIG", "SET", "min-sync-replicas", 1) // without a set, its offset must not grow
	c.Do("LOADRDB", "COMMIT")
	answers(c, "takes no writes", "LOADRDB", "STATUS")
	other.Do("CONFIG", "SET", "min-sync-replicas", 0)
	unchanged()

	c = upload(file, "state loaded")
	answers(c, "OK", "LOADRDB", "COMMIT")
	answers(c, "state committed", "LOADRDB", "STATUS")
	answers(c, "OK", "LOADRDB", "END")
	answers(other, "of the file", "GETDEL", "k")
}
