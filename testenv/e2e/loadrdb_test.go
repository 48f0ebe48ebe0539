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

// TestLoadRDB makes uploads fail in every way, which must change no data and unblock the writers, and then lets one
// succeed.
func TestLoadRDB(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"BEGIN", "STAGE"} {
		t.Run(step, func(t *testing.T) { testUploads(t, step) })
	}
}

func testUploads(t *testing.T, firstStep string) {
	t.Helper()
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
		answers(c, "OK", "LOADRDB", firstStep, len(file))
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
	// A strict server without an in-sync set must not advance its replication offset, so it refuses the upload.
	other.Do("CONFIG", "SET", "min-sync-replicas", 1)
	c.Do("LOADRDB", "COMMIT")
	answers(c, "takes no writes", "LOADRDB", "STATUS")
	other.Do("CONFIG", "SET", "min-sync-replicas", 0)
	unchanged()

	sentinel := s.Client(t)
	answers(sentinel, "OK", "CLIENT", "SETNAME", "sentinel-0123abcd-cmd")
	c = upload(file, "state loaded")
	answers(c, "OK", "LOADRDB", "COMMIT")
	answers(c, "state committed", "LOADRDB", "STATUS")
	if _, err := sentinel.Call("PING"); err == nil {
		t.Error("a sentinel keeps its link, and so learns of the new history only at its next INFO")
	}
	answers(c, "OK", "LOADRDB", "END")
	answers(other, "of the file", "GETDEL", "k")
}

// TestStagedLoadOutlastsItsClient checks that a committed LOADRDB finishes although its client disconnects. The loaded
// keys must also abort another client's WATCH and wake a blocked client.
func TestStagedLoadOutlastsItsClient(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--enable-debug-command", "yes")
	c := s.Client(t)
	owner := s.Client(t)
	waiter := s.Client(t)
	begins(t, c.Do("DEBUG", "POPULATE", 1000), "OK")
	begins(t, c.Do("RPUSH", "queue", "job"), "1")
	begins(t, c.Do("SAVE"), "OK")
	file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	must(t, err)
	begins(t, c.Do("FLUSHALL"), "OK")
	begins(t, c.Do("WATCH", "key:1"), "OK")
	must(t, waiter.Send(testenv.AppendCommand(nil, "BLMOVE", "queue", "taken", "LEFT", "LEFT", 0)))
	awaitReply(t, c, "blocked_clients:1", "INFO", "clients")
	begins(t, c.Do("CONFIG", "SET", "key-load-delay", 100_000), "OK")

	begins(t, owner.Do("LOADRDB", "FITS", 1<<60), "0")
	begins(t, owner.Do("LOADRDB", "STAGE", len(file)), "OK")
	begins(t, owner.Do("LOADRDB", "APPEND", file), "1")
	awaitReply(t, owner, "state loaded", "LOADRDB", "STATUS")
	begins(t, owner.Do("LOADRDB", "COMMIT"), "OK")
	awaitReply(t, owner, "state replacing", "LOADRDB", "STATUS")
	owner.Close()
	begins(t, c.Do("GET", "key:1"), "LOADING")
	begins(t, c.Do("LOADRDB", "BEGIN", 1), "LOADING")
	begins(t, c.Do("CONFIG", "SET", "key-load-delay", 0), "OK")
	awaitReply(t, c, "job", "LINDEX", "taken", 0)
	kept(t, c.Do("DBSIZE"), "1001")
	begins(t, c.Do("MULTI"), "OK")
	begins(t, c.Do("PING"), "QUEUED")
	begins(t, c.Do("EXEC"), "*-1")
}
