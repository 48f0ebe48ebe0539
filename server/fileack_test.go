package server_test

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"valkey/testenv"
)

// TestReplicaTellsOfItsFile: after REPLCONF GETACK, a replica acknowledges a second time once its append-only file has
// reached that offset, even if the stream is idle.
func TestReplicaTellsOfItsFile(t *testing.T) {
	for _, policy := range []string{"always", "everysec"} {
		t.Run(policy, func(t *testing.T) {
			p := newCopying(t)
			dir := t.TempDir()
			t.Chdir(dir)
			socket := start(t, "--dir", dir, "--appendonly", "yes", "--appendfsync", policy)
			host, port, _ := net.SplitHostPort(p.l.Addr().String())
			if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
				t.Fatal(ok)
			}
			testenv.Eventually(t, time.Minute, "the replica has the copy, and its append-only file is on", func() bool {
				return readLine(t, asked(t, socket, "EXISTS a last")) == ":2" && logIsOn(t, socket)
			})
			stream := "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"
			p.mu.Lock()
			conn := p.conns[len(p.conns)-1]
			p.mu.Unlock()
			if _, err := io.WriteString(conn, stream); err != nil {
				t.Fatal(err)
			}
			want := fmt.Sprint(1000 + len("*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$3\r\none\r\n") + len(stream))
			testenv.Eventually(t, time.Minute, "the file's offset is told", func() bool {
				p.mu.Lock()
				defer p.mu.Unlock()
				return p.applied == want && p.durable == want
			})
		})
	}
}
