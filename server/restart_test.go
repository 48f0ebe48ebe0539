package server_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/testenv"
)

// dataFile returns an RDB file of version 11, with the AUX fields aux, and with keys in two databases, with expiry
// times.
func dataFile(aux map[string]string, keys ...string) []byte {
	b := []byte("REDIS0011")
	text := func(s string) { b = append(append(b, byte(len(s))), s...) }
	for name, value := range aux {
		b = append(b, 0xfa)
		text(name)
		text(value)
	}
	for i, key := range keys {
		name, past := strings.CutSuffix(key, " expired")
		at := time.Now().Add(time.Hour)
		if past {
			at = time.Now().Add(-time.Hour)
		}
		b = append(b, 0xfe, byte(i%2), 0xfc)
		b = binary.LittleEndian.AppendUint64(b, uint64(at.UnixMilli()))
		b = append(b, 0)
		text(name)
		text("value")
	}
	return append(b, 0xff, 0, 0, 0, 0, 0, 0, 0, 0) // no checksum
}

// asked sends lines over a new connection, which stays open until the test ends, and returns a reader of the replies.
func asked(t *testing.T, socket string, lines ...string) *bufio.Reader {
	t.Helper()
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(conn, strings.Join(lines, "\r\n")+"\r\n"); err != nil {
		t.Fatal(err)
	}
	return bufio.NewReader(conn)
}

// TestExpiredAtStart: a replica that resumes from the offset in a primary's RDB file is sent deletions for the keys
// that had expired when the primary loaded that file.
func TestExpiredAtStart(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef01234567"
	for _, lazy := range []string{"yes", "no"} {
		dir := t.TempDir()
		file := dataFile(map[string]string{"repl-id": id, "repl-offset": "1000", "repl-stream-db": "0"},
			"a expired", "b", "c", "d expired")
		if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644); err != nil {
			t.Fatal(err)
		}
		socket := start(t, "--dir", dir, "--lazyfree-lazy-expire", lazy)
		word := map[string]string{"yes": "UNLINK", "no": "DEL"}[lazy]
		in := asked(t, socket, "PSYNC "+id+" 1001")
		if line := readLine(t, in); line != "+CONTINUE" {
			t.Fatal(line)
		}
		for _, want := range [][]string{{"SELECT", "0"}, {word, "a"}, {"SELECT", "1"}, {word, "d"}} {
			if got := readCommand(t, in); !alike(got, want) {
				t.Fatalf("the stream has %q, want %q", got, want)
			}
		}
		in = asked(t, socket, "DBSIZE", "INFO persistence")
		if n := readLine(t, in); n != ":1" {
			t.Errorf("%s keys", n)
		}
		all := readBulk(t, in)
		if !strings.Contains(all, "rdb_last_load_keys_expired:2\r\n") {
			t.Errorf("INFO persistence: %s", all)
		}
	}
}

// TestExpiredAtStartWithoutHistory: an RDB file without a replication id leaves no stream to resume. The deletions of
// expired keys still advance the offset, as in Valkey.
func TestExpiredAtStartWithoutHistory(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), dataFile(nil, "a expired", "b"), 0o644); err != nil {
		t.Fatal(err)
	}
	all := readBulk(t, asked(t, start(t, "--dir", dir), "INFO replication"))
	if want := "repl_backlog_active:0\r\n"; !strings.Contains(all, want) {
		t.Errorf("no %q in %s", want, all)
	}
}

func readBulk(t *testing.T, in *bufio.Reader) string {
	t.Helper()
	var n int
	if _, err := fmt.Sscanf(readLine(t, in), "$%d", &n); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, n+2)
	if _, err := io.ReadFull(in, b); err != nil {
		t.Fatal(err)
	}
	return string(b[:n])
}

// TestLoadAOFOverABase: DEBUG LOADAOF replays the AOF's commands after its base, nested inside the DEBUG command. The
// assertions must allow that.
func TestLoadAOFOverABase(t *testing.T) {
	c, stop := onDisk(t, vfs.NewMem(), t.TempDir())
	defer stop()
	c.Do("INCR", "n")
	c.Do("CONFIG", "SET", "appendonly", "yes")
	testenv.Eventually(t, time.Minute, "the base is written", func() bool {
		return testenv.Info(t, c, "aof_rewrite_in_progress") == "0" && testenv.Info(t, c, "aof_rewrite_scheduled") == "0"
	})
	got := c.Pipeline([]any{"INCR", "n"}, []any{"DEBUG", "LOADAOF"}, []any{"GET", "n"})
	if fmt.Sprint(got) != "[2 OK 2]" {
		t.Errorf("got %v", got)
	}
}
