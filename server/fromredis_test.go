package server_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/store/rdb"
	"valkey/testenv"
)

// withVectorSet is a file of Redis 8.6 whose second key this server cannot represent.
var withVectorSet = []byte("REDIS0013\xfe\x00\x00\x01a\x01b" +
	"\x07\x03vec\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00\x02\x01\x00" + "\xff\x00\x00\x00\x00\x00\x00\x00\x00")

const vectorSetRefused = `holds a value of the module type`

func logHas(dir, text string) bool {
	log, _ := os.ReadFile(filepath.Join(dir, "log"))
	return bytes.Contains(log, []byte(text))
}

func replicaOf(p *copying) string {
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	return "REPLICAOF " + host + " " + port
}

func wantLines(t *testing.T, socket string, pairs ...string) {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := readLine(t, asked(t, socket, pairs[i])); got != pairs[i+1] {
			t.Fatalf("%s: %s, want %s", pairs[i], got, pairs[i+1])
		}
	}
}

func TestRefusedCopyReplacesNothing(t *testing.T) {
	for _, mode := range []string{"disabled", "swapdb", "flush-before-load"} {
		t.Run(mode, func(t *testing.T) {
			p := newCopying(t)
			p.mu.Lock()
			p.file = withVectorSet
			p.mu.Unlock()
			dir := t.TempDir()
			t.Chdir(dir)
			socket := start(t, "--dir", dir, "--repl-diskless-load", mode)
			wantLines(t, socket, "SET old 1", "+OK", "SAVE", "+OK")
			saved, _ := os.ReadFile("dump.rdb")
			wantLines(t, socket, replicaOf(p), "+OK")
			testenv.Eventually(t, time.Minute, "the copy is refused", func() bool {
				return logHas(filepath.Dir(socket), vectorSetRefused) && logHas(filepath.Dir(socket), "retry_ms=1000")
			})
			wantLines(t, socket, "REPLICAOF NO ONE", "+OK")
			testenv.Eventually(t, time.Minute, "the old key alone is there", func() bool {
				return readLine(t, asked(t, socket, "EXISTS old old a")) == ":2"
			})
			if now, err := os.ReadFile("dump.rdb"); err != nil || !bytes.Equal(now, saved) {
				t.Errorf("the data file was replaced: %v", err)
			}
		})
	}
}

func TestRefusedFileReplacesNothing(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	socket := start(t, "--dir", dir, "--enable-debug-command", "yes")
	if err := os.WriteFile("dump.rdb", withVectorSet, 0o600); err != nil {
		t.Fatal(err)
	}
	wantLines(t, socket, "SET old 1", "+OK")
	if got := readLine(t, asked(t, socket, "DEBUG RELOAD NOSAVE")); !strings.HasPrefix(got, "-ERR") {
		t.Errorf("DEBUG RELOAD: %s", got)
	}
	wantLines(t, socket, "EXISTS old old a", ":2")
	_, _, err := launch(t, vfs.OS{}, t.TempDir(), "--dir", dir)
	if err == nil || !strings.Contains(err.Error(), `key "vec" in database 0 `+vectorSetRefused+` "vectorset"`) {
		t.Errorf("a start: %v", err)
	}
}

func TestReplicaThatMissesACommandIsNotHealthy(t *testing.T) {
	for name, c := range map[string]struct {
		command    []string
		appendonly string
		// copies is the expected number of full syncs. A known command that fails causes a second one at once.
		copies int
	}{
		"vadd": {[]string{"VADD", "v", "VALUES", "1", "1", "e"}, "no", 1},
		"set":  {[]string{"SET", "k", "v", "AN-OPTION-OF-THE-FUTURE"}, "yes", 2},
	} {
		t.Run(name, func(t *testing.T) {
			p := newCopying(t)
			p.mu.Lock()
			p.last = string(resp.AppendCommand(resp.AppendCommand(nil, c.command...), "SET", "after", "1"))
			p.mu.Unlock()
			dir := t.TempDir()
			t.Chdir(dir)
			primary := strings.TrimPrefix(replicaOf(p), "REPLICAOF ")
			args := []string{"--dir", dir, "--appendonly", c.appendonly, "--replicaof", primary}
			socket, stop, err := launch(t, vfs.OS{}, dir, args...)
			if err != nil {
				t.Fatal(err)
			}
			testenv.Eventually(t, time.Minute, "the stream goes on", func() bool {
				stats := readBulk(t, asked(t, socket, "INFO stats"))
				failed := strings.Contains(stats, fmt.Sprintf("unexpected_error_replies:%d\r\n", c.copies))
				return failed && readLine(t, asked(t, socket, "EXISTS after")) == ":1"
			})
			for field, want := range map[string]string{
				"master_link_status": "down", "slave_priority": "0",
				"replica_failed_commands": "1", "replica_first_failed_command": name,
			} {
				if got := replicationField(t, socket, field); got != want {
					t.Errorf("%s:%s, want %s", field, got, want)
				}
			}
			if o := outlookFor(t, socket); !o.Missed {
				t.Errorf("sentinels are told %v", o)
			}
			if !logHas(dir, "could not run a command of its primary") {
				t.Error("the log does not say so")
			}
			wantLines(t, socket, "SAVE", "+OK")
			if err := stop(); err != nil {
				t.Fatal(err)
			}

			// A restart must not resume the history as if nothing were missing.
			p.mu.Lock()
			p.last = ""
			p.mu.Unlock()
			socket = start(t, args...)
			testenv.Eventually(t, time.Minute, "a full copy has healed the replica", func() bool {
				return replicationField(t, socket, "master_link_status") == "up"
			})
			wantLines(t, socket, "EXISTS after", ":0")
			if got := replicationField(t, socket, "slave_priority"); got != "100" {
				t.Errorf("slave_priority:%s", got)
			}
		})
	}
}

func TestLogWithWhatCannotBeRepresentedIsRefused(t *testing.T) {
	payload := []byte("\x07\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00\x02\x01\x00\x0d\x00")
	payload = binary.LittleEndian.AppendUint64(payload, rdb.Checksum(0, payload))
	for want, command := range map[string][]string{
		`key "vec" in database 0 ` + vectorSetRefused:             {"RESTORE", "vec", "0", string(payload)},
		"unknown command 'VADD', with args beginning with: 'vec'": {"VADD", "vec", "VALUES", "1", "1", "e"},
	} {
		dir := t.TempDir()
		t.Chdir(dir)
		if err := os.WriteFile("appendonly.aof", resp.AppendCommand(nil, command...), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, err := launch(t, vfs.OS{}, dir, "--dir", dir, "--appendonly", "yes")
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", command[0], err)
		}
	}
}

func TestReplicaFollowsRedis812(t *testing.T) {
	const (
		names    = "\x02\x01a\x02bb"
		unsummed = "\x11\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	)
	stream := resp.AppendCommand(nil, "RESTORE", "imported", "0", "\x1f\x01"+names+"\x013\x014"+unsummed, "REPLACE")
	for line := range strings.Lines(`RPUSH l 1 2 3
		LMOVEM l m LEFT RIGHT EXACTLY 2 BULK
		ZADD z 1 a 2 b 3 c
		ZMOVE z y MAX COUNT 1
		ZMOVEMEMBER z y MEMBERS 2 a missing
		ZUNIONSTORE u 2 y y AGGREGATE COUNT
		XADD s 1-1 f v
		XGROUP CREATE s g 0
		XNACK s g FAIL IDS 1 1-1 RETRYCOUNT 3 FORCE
		SET done 1 KEEPTTL`) {
		stream = resp.AppendCommand(stream, strings.Fields(line)...)
	}
	p := newCopying(t)
	p.mu.Lock()
	p.file = []byte("REDIS0017\xf2\x07" + names + "\xfe\x00\x20\x01h\x07\x011\x012\xff" + unsummed[2:])
	p.last = string(stream)
	p.mu.Unlock()
	dir := t.TempDir()
	t.Chdir(dir)
	socket := start(t, "--dir", dir)
	wantLines(t, socket, replicaOf(p), "+OK")
	testenv.Eventually(t, time.Minute, "the stream has run", func() bool {
		return readLine(t, asked(t, socket, "EXISTS done")) == ":1"
	})
	wantLines(t, socket, "REPLICAOF NO ONE", "+OK", "HINCRBY h bb 0", ":2", "HINCRBY imported a 0", ":3", "LLEN m", ":2",
		"ZCARD z", ":1", "ZCOUNT u 2 2", ":2", "XACK s g 1-1", ":1")
	if logHas(filepath.Dir(socket), "CRITICAL") {
		t.Error("a command has failed")
	}
}
