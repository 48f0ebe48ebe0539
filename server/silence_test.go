package server_test

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// A cached connection that has died silently costs one MIGRATE its timeout. The next one dials again.
func TestMigrateDropsASilentCachedConnection(t *testing.T) {
	g, a := newTarget(t), newUser(t, start(t))
	migrate := func() {
		t.Helper()
		a.do("+OK", "SET", "k", "value")
		a.send(g.migrate("k")...)
		g.accept()
		g.expect("SELECT", "2")
		g.expect("RESTORE", "k", "0", "*")
		g.answer("+OK", "+OK")
		a.expect("+OK")
	}
	migrate()
	defer g.conn.Close()
	a.do("+OK", "SET", "k", "value")
	words := g.migrate("k")
	words[5] = "100"
	a.do("-IOERR error or timeout reading to target instance", words...)
	a.do("value", "GET", "k")
	migrate()
}

func TestPrimaryDropsOnlySilentReplicas(t *testing.T) {
	t.Parallel()
	socket := start(t, "--repl-timeout", "3600", "--repl-diskless-sync", "no", "--rdbcompression", "no")
	a := newUser(t, socket)
	a.do("+OK", "SET", "k", strings.Repeat("x", 2<<20)) // more than a socket holds
	replica := func(port string, reads bool) net.Conn {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		if _, err := io.WriteString(conn, "REPLCONF listening-port "+port+"\r\n"); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(conn, make([]byte, len("+OK\r\n"))); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(conn, "PSYNC ? -1\r\n"); err != nil {
			t.Fatal(err)
		}
		if reads {
			go func() { _, _ = io.Copy(io.Discard, conn) }() // ends with conn
		}
		return conn
	}
	loading := replica("1", true) // This replica receives its snapshot, and sends keepalive newlines.
	listed := func(want ...string) func() bool {
		return func() bool {
			if _, err := io.WriteString(loading, "\n"); err != nil {
				t.Fatalf("the replica that loads is dropped: %v", err)
			}
			a.send("INFO", "replication")
			info := a.reply()
			for _, text := range want {
				if !strings.Contains(info, text) {
					return false
				}
			}
			return true
		}
	}
	testenv.Eventually(t, time.Minute, "the first has its copy", listed("port=1,state=online"))
	replica("2", true)  // This replica receives its snapshot, and stays silent.
	replica("3", false) // This replica reads none of its snapshot.
	testenv.Eventually(t, time.Minute, "the others are there", listed("connected_slaves:3"))
	a.do("+OK", "CONFIG", "SET", "repl-timeout", "2")
	testenv.Eventually(t, time.Minute, "the others are dropped", listed("connected_slaves:1", "port=1,"))
}
