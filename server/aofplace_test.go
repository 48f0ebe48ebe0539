package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/testenv"
)

// relaunch stops a server, calls between, and starts the server again in the same directory.
func relaunch(t *testing.T, stop func() error, dir string, between func(), args ...string) (string, func() error) {
	t.Helper()
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	between()
	socket, stop, err := launch(t, vfs.OS{}, dir, append([]string{"--appendonly", "yes"}, args...)...)
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(dir, "log"))
		t.Fatalf("%v\n%s", err, log)
	}
	return socket, stop
}

// stockAppends appends text to the AOF's last incremental file as stock Valkey would, without recording the replication
// offset.
func stockAppends(t *testing.T, dir, text string) (name string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "appendonlydir", "*.incr.aof"))
	if err != nil || len(names) != 1 {
		t.Fatalf("%v: %v", names, err)
	}
	f, err := os.OpenFile(names[0], os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	return names[0]
}

func replicationField(t *testing.T, socket, name string) string {
	t.Helper()
	_, after, _ := strings.Cut(readBulk(t, asked(t, socket, "INFO replication")), "\n"+name+":")
	value, _, _ := strings.Cut(after, "\r\n")
	return value
}

const stockSet = "*2\r\n$6\r\nSELECT\r\n$1\r\n1\r\n*3\r\n$3\r\nSET\r\n$5\r\nstock\r\n$1\r\n1\r\n"

// TestPrimaryRestartsFromLog: a primary that restarts from its append-only file gets a new replication id. Replicas of
// the old id can resume unless they are further than the file.
func TestPrimaryRestartsFromLog(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	socket, stop := relaunch(t, func() error { return nil }, dir, func() {})
	in := asked(t, socket, "PSYNC ? -1")
	var id string
	var offset int64
	if _, err := fmt.Sscanf(readLine(t, in), "+FULLRESYNC %s %d", &id, &offset); err != nil {
		t.Fatal(err)
	}
	if got := readLine(t, asked(t, socket, "SET k v")); got != "+OK" {
		t.Fatal(got)
	}
	offset = replicationOffset(t, socket)

	socket, stop = relaunch(t, stop, dir, func() {})
	if got := readLine(t, asked(t, socket, fmt.Sprintf("PSYNC %s %d", id, offset+1))); got != "+CONTINUE" {
		t.Fatalf("after a restart: %q", got)
	}
	if got := replicationField(t, socket, "master_replid2"); got != id {
		t.Errorf("the history continues %s, not %s", got, id)
	}
	got := readLine(t, asked(t, socket, fmt.Sprintf("PSYNC %s %d", id, offset+2)))
	if !strings.HasPrefix(got, "+FULLRESYNC") {
		t.Errorf("who has more than the file: %q", got)
	}

	// Stock Valkey appends to the file: the old history is unchanged, and the new writes follow it.
	id = replicationField(t, socket, "master_replid")
	socket, stop = relaunch(t, stop, dir, func() { stockAppends(t, dir, stockSet) })
	in = asked(t, socket, fmt.Sprintf("PSYNC %s %d", id, offset+1))
	if got := readLine(t, in); got != "+CONTINUE" {
		t.Fatalf("after a Valkey: %q", got)
	}
	if words := readCommand(t, in); !alike(words, []string{"SELECT", "1"}) {
		t.Errorf("the stream goes on with %q", words)
	}
	if words := readCommand(t, in); !alike(words, []string{"SET", "stock", "1"}) {
		t.Errorf("the stream goes on with %q", words)
	}

	// If more than one batch of commands follows the last replication position recorded in the AOF, a torn write cannot
	// explain it, so replicas cannot resume.
	id = replicationField(t, socket, "master_replid")
	offset = replicationOffset(t, socket)
	socket, stop = relaunch(t, stop, dir, func() {
		stockAppends(t, dir, strings.Repeat(stockSet, 1+(1<<20)/len(stockSet)))
	})
	got = readLine(t, asked(t, socket, fmt.Sprintf("PSYNC %s %d", id, offset+1)))
	if !strings.HasPrefix(got, "+FULLRESYNC") {
		t.Errorf("after a megabyte without a note: %q", got)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// TestEditedLogIsNoHistory removes a FLUSHALL from the AOF by hand, as an operator might. After the restart, replicas
// that had run the FLUSHALL must get a full sync.
func TestEditedLogIsNoHistory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	socket, stop := relaunch(t, func() error { return nil }, dir, func() {})
	id := strings.Fields(readLine(t, asked(t, socket, "PSYNC ? -1")))[1]
	u := newUser(t, socket)
	u.do("+OK", "SET", "k", "v")
	u.do("+OK", "FLUSHALL")
	offset := replicationOffset(t, socket)
	socket, stop = relaunch(t, stop, dir, func() {
		name := stockAppends(t, dir, "")
		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(name, bytes.Replace(text, resp.AppendCommand(nil, "FLUSHALL"), nil, 1), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	newUser(t, socket).do(":1", "DBSIZE")
	got := readLine(t, asked(t, socket, fmt.Sprintf("PSYNC %s %d", id, offset+1)))
	if !strings.HasPrefix(got, "+FULLRESYNC") {
		t.Errorf("a replica without the key is told %q", got)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// TestReplicaRestartsFromLog: a replica that restarts from its append-only file resumes at the last replication offset
// noted there, and drops whatever follows that note.
func TestReplicaRestartsFromLog(t *testing.T) {
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	dir := t.TempDir()
	t.Chdir(dir)
	replica := []string{"--replicaof", host + " " + port}
	socket, stop := relaunch(t, func() error { return nil }, dir, func() {}, replica...)
	offset := 1000 + len("*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$3\r\none\r\n")
	testenv.Eventually(t, time.Minute, "the replica has the copy, and its append-only file is on", func() bool {
		return readLine(t, asked(t, socket, "EXISTS a last")) == ":2" && logIsOn(t, socket)
	})
	want := fmt.Sprintf("%s %d", copiedID, offset+1)
	goesOn := func(what string) {
		t.Helper()
		testenv.Eventually(t, time.Minute, "the replica asks to go on "+what, func() bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.psync == want
		})
		p.mu.Lock()
		p.psync = ""
		p.mu.Unlock()
		if got := readLine(t, asked(t, socket, "EXISTS a last")); got != ":2" {
			t.Errorf("%s: %s keys", what, got)
		}
	}
	socket, stop = relaunch(t, stop, dir, func() {}, replica...)
	goesOn("after a restart")
	increment := ""
	socket, stop = relaunch(t, stop, dir, func() { increment = stockAppends(t, dir, stockSet) }, replica...)
	goesOn("before what has no note")
	in := asked(t, socket, "SELECT 1", "EXISTS stock")
	readLine(t, in)
	if readLine(t, in) != ":0" {
		t.Error("what belongs to no history is in the data")
	}
	if tail, err := os.ReadFile(increment + ".tail"); err != nil || string(tail) != stockSet {
		t.Errorf("what was cut off: %q, %v", tail, err)
	}
	socket, stop = relaunch(t, stop, dir, func() {}, replica...)
	goesOn("after that")
	if err := stop(); err != nil {
		t.Error(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.asked != 1 {
		t.Errorf("%d full copies", p.asked)
	}
}

// replicationOffset returns a server's `master_repl_offset`.
func replicationOffset(t *testing.T, socket string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(replicationField(t, socket, "master_repl_offset"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestSlowScriptsAreReplayed loads an AOF with scripts slow enough to yield, both alone and in a transaction. Each must
// finish before the next command in the file runs.
func TestSlowScriptsAreReplayed(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	const name = "appendonly.aof.1.incr.aof"
	const slow = "local n = 0 for i = 1, 3000000 do n = n + 1 end redis.call('APPEND', 'k', n)"
	var file []byte
	for _, words := range [][]string{
		{"SET", "k", "a"}, {"EVAL", slow, "0"}, {"APPEND", "k", "b"}, {"MULTI"}, {"EVAL", slow, "0"}, {"APPEND", "k", "c"},
		{"EXEC"}, {"APPEND", "k", "d"}, {"EVAL", slow, "0"},
	} {
		file = resp.AppendCommand(file, words...)
	}
	if err := errors.Join(os.Mkdir("appendonlydir", 0o700), os.WriteFile("appendonlydir/"+name, file, 0o600),
		os.WriteFile("appendonlydir/appendonly.aof.manifest", []byte("file "+name+" seq 1 type i\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	socket, stop, err := launch(t, vfs.OS{}, dir, "--appendonly", "yes", "--busy-reply-threshold", "1")
	if err != nil {
		t.Fatal(err)
	}
	in := asked(t, socket, "GET k")
	readLine(t, in)
	if got := readLine(t, in); got != "a3000000b3000000cd3000000" {
		t.Errorf("got %s", got)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}
