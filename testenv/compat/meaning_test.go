package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestDataOfTheOtherMeaningWarnsUntilItIsSaved checks the warning for data that was saved under Valkey's module name
// ("json") and is loaded under Redis's. The server that saves it stands in for release 0.3.0, which wrote the same data
// under either name.
func TestDataOfTheOtherMeaningWarnsUntilItIsSaved(t *testing.T) {
	dir := t.TempDir()
	for _, start := range []struct {
		name string
		// warnings is cumulative, because all starts append to one log.
		warnings int
	}{{"rejson.so", 0}, {"json", 0}, {"rejson.so", 1}, {"rejson.so", 1}} {
		s := testenv.Ours.StartIn(t, dir, "--loadmodule", start.name)
		if reply := newConsole(t, s).do("SAVE"); reply.IsError() {
			t.Fatal(reply.Str)
		}
		s.Stop(t)
		if n := strings.Count(s.Log(), "write 'loadmodule json' instead"); n != start.warnings {
			t.Fatalf("under %s: %d warnings, want %d", start.name, n, start.warnings)
		}
	}
}

// After a restart, only its snapshot tells a replica that the replication stream it resumes comes from Redis.
func TestAReplicasSnapshotSaysThatItsStreamIsOfRedis(t *testing.T) {
	const byRedis = "REDIS0011\xfa\x09redis-ver\x058.0.0\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	dir := t.TempDir()
	file := filepath.Join(dir, "dump.rdb")
	if err := os.WriteFile(file, []byte(byRedis), 0o600); err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(testenv.Start(t, "--requirepass", "unknown").Addr, ":")
	for _, primary := range []string{"127.0.0.1 " + port, "127.0.0.1 " + port, "no one"} {
		s := testenv.Ours.StartIn(t, dir, "--loadmodule", "rejson.so", "--replicaof", primary)
		reply := s.Client(t).Do("SAVE")
		s.Stop(t)
		saved, err := os.ReadFile(file)
		marked := strings.Contains(string(saved), "repl-from-redis")
		if err != nil || fmt.Sprint(reply) != "OK" || marked != (primary != "no one") {
			t.Fatalf("replica of %s: %v, %v, marked: %t", primary, reply, err, marked)
		}
	}
}
