package server_test

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestPromotionAwaitsTask: a replica executes the COPY of a huge value in slices. A promotion waits for it and for what
// follows it in the stream, and the offset counts each command once.
func TestPromotionAwaitsTask(t *testing.T) {
	const members = 300_000
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	socket := start(t, "--dir", t.TempDir())
	if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	testenv.Eventually(t, time.Minute, "the link is up", func() bool {
		return replicationField(t, socket, "master_link_status") == "up"
	})
	send := func(commands string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if _, err := io.WriteString(p.conns[len(p.conns)-1], commands); err != nil {
			t.Fatal(err)
		}
	}
	var fill strings.Builder
	fmt.Fprintf(&fill, "*%d\r\n$4\r\nSADD\r\n$1\r\ns\r\n", members+2)
	for i := range members {
		fmt.Fprintf(&fill, "$8\r\nm%07d\r\n", i)
	}
	const copyIt = "*3\r\n$4\r\nCOPY\r\n$1\r\ns\r\n$1\r\nt\r\n"
	send(fill.String() + copyIt + lateWrite)
	testenv.Eventually(t, time.Minute, "the set is there", func() bool {
		return readLine(t, asked(t, socket, "EXISTS s")) == ":1"
	})
	if ok := readLine(t, asked(t, socket, "REPLICAOF NO ONE")); ok != "+OK" {
		t.Fatal(ok)
	}
	answers := asked(t, socket, "SCARD t", "EXISTS late")
	if n, late := readLine(t, answers), readLine(t, answers); n != ":"+strconv.Itoa(members) || late != ":1" {
		t.Errorf("the copy has %s members, and EXISTS of the last write is %s", n, late)
	}
	end := copiedEnd + fill.Len() + len(copyIt) + len(lateWrite)
	if got := replicationField(t, socket, "second_repl_offset"); got != strconv.Itoa(end+1) {
		t.Errorf("the new history begins at %s, want %d", got, end+1)
	}
}
