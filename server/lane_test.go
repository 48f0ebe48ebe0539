package server

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/internal/clock"
	"valkey/internal/vfs"
)

// newIdle returns a server that has no loops running yet.
func newIdle(t testing.TB, args ...string) *Server {
	t.Helper()
	dir := t.TempDir()
	config, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: dir, Args: append([]string{
		"--port", "0", "--unixsocket", filepath.Join(dir, "s"), "--save", "", "--logfile", filepath.Join(dir, "log"),
	}, args...)})
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(Options{Config: config})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestSettingsKeepReadsParallel holds the shared lock, so that a read which needs the exclusive lock would hang.
func TestSettingsKeepReadsParallel(t *testing.T) {
	for _, settings := range []string{
		"--io-threads 2",
		"--io-threads 2 --replicate-acl yes",
		"--io-threads 2 --maxmemory 1gb --maxmemory-policy allkeys-lfu --maxmemory-clients 100mb",
		"--io-threads 2 --notify-keyspace-events KEA --commandlog-execution-slower-than 0",
	} {
		t.Run(settings, func(t *testing.T) {
			s := newIdle(t, strings.Fields(settings)...)
			s.storage.Appender.Locked(s.storage.Serve)
			loop := netloop.NewOffline(&handler{s}, 1)
			conn := loop.Open()
			run := func(call string) int {
				return loop.Run([]netloop.Command{{Conn: conn, Args: bytes.Fields([]byte(call))}})
			}
			run("SET k v")
			other := s.engine.NewReader(0, nil)
			other.Enter(true, clock.Read)
			replyBytes := make(chan int)
			go func() { replyBytes <- run("GET k") }() // It ends at the latest when the test releases the shared lock.
			select {
			case n := <-replyBytes:
				other.Leave(0, 0)
				if n != len("$1\r\nv\r\n") {
					t.Errorf("the reply has %d bytes", n)
				}
			case <-time.After(30 * time.Second):
				other.Leave(0, 0)
				<-replyBytes
				t.Error("the read has waited for the exclusive lock")
			}
			s.stop()
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}
