package server_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestOlderPrimary: a primary restarts from an older RDB file, so its history branches off before the replica's offset.
// The replica keeps its data until the operator says otherwise, and then counts and logs what is lost.
func TestOlderPrimary(t *testing.T) {
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	dir := t.TempDir()
	t.Chdir(dir)
	socket := start(t, "--dir", dir, "--replica-keep-discarded-bytes", "100")
	if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	testenv.Eventually(t, time.Minute, "the replica has the copy", func() bool {
		return readLine(t, asked(t, socket, "EXISTS a last")) == ":2"
	})
	p.mu.Lock()
	p.id = strings.Repeat("e", 40)
	// The old history ends where the first full sync did.
	p.head = map[string]string{"repl-id2": copiedID, "repl-second-offset": "1001"}
	conn := p.conns[len(p.conns)-1]
	p.mu.Unlock()
	conn.Close()
	log := func(text string) func() bool {
		return func() bool {
			all, _ := os.ReadFile(filepath.Join(filepath.Dir(socket), "log"))
			return strings.Contains(string(all), text)
		}
	}
	testenv.Eventually(t, time.Minute, "the copy is refused",
		log("with older data, whose history leaves ours at offset 1000"))
	if got := readLine(t, asked(t, socket, "EXISTS a last")); got != ":2" {
		t.Errorf("%s keys are left", got)
	}
	if got := replicationField(t, socket, "discarded_bytes"); got != "" {
		t.Errorf("discarded_bytes:%s", got)
	}
	if ok := readLine(t, asked(t, socket, "CONFIG SET replica-keep-data-seconds 0")); ok != "+OK" {
		t.Fatal(ok)
	}
	testenv.Eventually(t, time.Minute, "the copy is taken", func() bool {
		return replicationField(t, socket, "master_link_status") == "up"
	})
	if got := replicationField(t, socket, "discarded_bytes"); got != "32" { // the size of "SET last one"
		t.Errorf("discarded_bytes:%s", got)
	}
	if !log("discarded with this copy bytes=32 from=1000 history=" + copiedID + " to=1032")() {
		t.Error("the log does not tell what was discarded")
	}
	kept, err := os.ReadFile(filepath.Join(dir, "discarded.aof"))
	if want := "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$3\r\none\r\n"; string(kept) != want {
		t.Errorf("kept %q, %v", kept, err)
	}
}

// TestPrimaryLacksOnlyAQuestion: a primary that shuts down may send REPLCONF GETACK after its final save, and so
// restart with a history that lacks only that command. The replica must not count this as data loss.
func TestPrimaryLacksOnlyAQuestion(t *testing.T) {
	p := newCopying(t)
	p.last = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	socket := start(t, "--replica-keep-data-seconds", "3600")
	if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	testenv.Eventually(t, time.Minute, "the replica has the stream", func() bool {
		return replicationField(t, socket, "slave_repl_offset") == "1069"
	})
	p.mu.Lock()
	p.id = strings.Repeat("e", 40)
	p.head = map[string]string{"repl-id2": copiedID, "repl-second-offset": "1033"} // just after the SET
	conn := p.conns[len(p.conns)-1]
	p.mu.Unlock()
	conn.Close()
	testenv.Eventually(t, time.Minute, "the copy is taken", func() bool {
		return replicationField(t, socket, "master_replid") == strings.Repeat("e", 40)
	})
}
