package server_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestFailoverAsks: FAILOVER sends REPLCONF GETACK, and accepts an offset that excludes the GETACK itself, as a replica
// that answers while executing it reports. Waiting for the next periodic ACK instead would hold all writers for a
// second.
func TestFailoverAsks(t *testing.T) {
	dir := t.TempDir()
	file := dataFile(map[string]string{"repl-id": copiedID, "repl-offset": "1000", "repl-stream-db": "0"},
		"a expired", "b")
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644); err != nil {
		t.Fatal(err)
	}
	socket := start(t, "--dir", dir)
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	say := func(format string, args ...any) {
		t.Helper()
		if _, err := fmt.Fprintf(conn, format+"\r\n", args...); err != nil {
			t.Fatal(err)
		}
	}
	in := bufio.NewReader(conn)
	say("REPLCONF ip-address 127.0.0.1 listening-port 1 capa psync2")
	if line := readLine(t, in); line != "+OK" {
		t.Fatal(line)
	}
	say("PSYNC %s 1001", copiedID)
	if line := readLine(t, in); !strings.HasPrefix(line, "+CONTINUE") {
		t.Fatal(line)
	}
	if line := readLine(t, asked(t, socket, "FAILOVER")); line != "+OK" {
		t.Fatal(line)
	}
	offset := 1000
	for {
		words := readCommand(t, in)
		if alike(words, []string{"REPLCONF", "GETACK", "*"}) {
			break
		}
		offset += len(fmt.Sprintf("*%d\r\n", len(words)))
		for _, w := range words {
			offset += len(fmt.Sprintf("$%d\r\n%s\r\n", len(w), w))
		}
	}
	state := func() string {
		return readBulk(t, asked(t, socket, "INFO replication"))
	}
	say("REPLCONF ACK %d", offset-1)
	heard := fmt.Sprintf("offset=%d,", offset-1)
	testenv.Eventually(t, time.Minute, "the answer is heard", func() bool { return strings.Contains(state(), heard) })
	if all := state(); !strings.Contains(all, "master_failover_state:waiting-for-sync\r\n") {
		t.Fatalf("a byte is missing: %s", all)
	}
	say("REPLCONF ACK %d", offset)
	testenv.Eventually(t, time.Minute, "the failover goes on", func() bool {
		return strings.Contains(state(), "master_failover_state:failover-in-progress\r\n")
	})
}

// overtaken is a replica that has received PSYNC FAILOVER from its primary, with an offset that the stream has yet to
// reach.
type overtaken struct {
	socket string
	// link carries the replication stream.
	link net.Conn
	// order carries the PSYNC FAILOVER.
	order net.Conn
}

const (
	lateWrite = "*3\r\n$3\r\nSET\r\n$4\r\nlate\r\n$3\r\ntwo\r\n"
	// copiedEnd is the offset at which the stream of the fake primary (copying) ends.
	copiedEnd = 1000 + len("*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$3\r\none\r\n")
)

func newOvertaken(t *testing.T) *overtaken {
	t.Helper()
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	dir := t.TempDir()
	t.Chdir(dir)
	o := &overtaken{socket: start(t, "--dir", dir)}
	if ok := readLine(t, asked(t, o.socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	testenv.Eventually(t, time.Minute, "the replica has the copy", func() bool {
		return readLine(t, asked(t, o.socket, "EXISTS a last")) == ":2"
	})
	p.mu.Lock()
	o.link = p.conns[len(p.conns)-1]
	p.mu.Unlock()
	var err error
	if o.order, err = net.Dial("unix", o.socket); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { o.order.Close() })
	if err := o.order.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	_, err = fmt.Fprintf(o.order, "REPLCONF capa eof capa psync2\r\nPSYNC %s %d FAILOVER\r\n", copiedID,
		copiedEnd+len(lateWrite)+1)
	if err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, time.Minute, "the request is heard", func() bool {
		all, _ := os.ReadFile(filepath.Join(filepath.Dir(o.socket), "log"))
		return strings.Contains(string(all), "asks this replica to take over history="+copiedID)
	})
	if role := replicationField(t, o.socket, "role"); role != "slave" {
		t.Fatalf("the replica is a %s before it has everything", role)
	}
	return o
}

// answer reads the replica's reply to the PSYNC FAILOVER.
func (o *overtaken) answer(t *testing.T) string {
	t.Helper()
	in := bufio.NewReader(o.order)
	if line := readLine(t, in); line != "+OK" {
		t.Fatal(line)
	}
	return readLine(t, in)
}

// TestTakeoverWaitsForStream: a replica that is to take over executes first what its primary wrote before it asked.
func TestTakeoverWaitsForStream(t *testing.T) {
	o := newOvertaken(t)
	if _, err := io.WriteString(o.link, lateWrite); err != nil {
		t.Fatal(err)
	}
	if got := o.answer(t); !strings.HasPrefix(got, "+CONTINUE ") {
		t.Errorf("the old primary is told %s", got)
	}
	if got := readBulk(t, asked(t, o.socket, "GET late")); got != "two" {
		t.Errorf("the last write is %q", got)
	}
	if role := replicationField(t, o.socket, "role"); role != "master" {
		t.Errorf("the replica is a %s", role)
	}
}

// TestTakeoverAfterLink: a pending takeover stops waiting when the link ends, since the missing writes can no longer
// arrive.
func TestTakeoverAfterLink(t *testing.T) {
	o := newOvertaken(t)
	o.link.Close()
	if got := o.answer(t); !strings.HasPrefix(got, "+FULLRESYNC ") {
		t.Errorf("the old primary is told %s", got)
	}
}

// TestTakeoverGivenUp: a primary that hangs up before the replica has taken over remains the primary.
func TestTakeoverGivenUp(t *testing.T) {
	o := newOvertaken(t)
	connected := func() bool { return strings.Contains(readBulk(t, asked(t, o.socket, "CLIENT LIST")), "cmd=psync") }
	if !connected() {
		t.Fatal("the old primary is not in the list of clients")
	}
	o.order.Close()
	testenv.Eventually(t, time.Minute, "the old primary is gone", func() bool { return !connected() })
	if _, err := io.WriteString(o.link, lateWrite); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, time.Minute, "the write arrives", func() bool {
		return readLine(t, asked(t, o.socket, "EXISTS late")) == ":1"
	})
	if role := replicationField(t, o.socket, "role"); role != "slave" {
		t.Errorf("the replica is a %s", role)
	}
}

// TestTakeoverSuperseded: REPLICAOF with another primary cancels a pending takeover.
func TestTakeoverSuperseded(t *testing.T) {
	o := newOvertaken(t)
	host, port, _ := net.SplitHostPort(newCopying(t).l.Addr().String())
	if ok := readLine(t, asked(t, o.socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	if all, err := io.ReadAll(o.order); err != nil || string(all) != "+OK\r\n" {
		t.Errorf("the old primary is told %q, %v", all, err)
	}
	if role := replicationField(t, o.socket, "role"); role != "slave" {
		t.Errorf("the replica is a %s", role)
	}
}

// TestPromotionAwaitsStream: a replica executes everything received from its primary before it is promoted, also if the
// promotion comes in a transaction, as from sentinels. The stream's first command is slow enough for clients' commands
// to arrive meanwhile.
func TestPromotionAwaitsStream(t *testing.T) {
	for _, order := range [][]string{{"REPLICAOF NO ONE"}, {"MULTI", "SLAVEOF NO ONE", "EXEC"}} {
		p := newCopying(t)
		host, port, _ := net.SplitHostPort(p.l.Addr().String())
		dir := t.TempDir()
		t.Chdir(dir)
		socket := start(t, "--dir", dir)
		if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
			t.Fatal(ok)
		}
		testenv.Eventually(t, time.Minute, "the link is up", func() bool {
			return replicationField(t, socket, "master_link_status") == "up"
		})
		p.mu.Lock()
		stream := p.conns[len(p.conns)-1]
		p.mu.Unlock()
		const slow = "*4\r\n$6\r\nSETBIT\r\n$3\r\nbig\r\n$9\r\n199999999\r\n$1\r\n1\r\n"
		if _, err := io.WriteString(stream, slow+lateWrite); err != nil {
			t.Fatal(err)
		}
		answers := asked(t, socket, order...)
		for range order {
			readLine(t, answers)
		}
		if got := readLine(t, asked(t, socket, "EXISTS late")); got != ":1" {
			t.Errorf("%s: the last write is lost", order)
		}
		if role := replicationField(t, socket, "role"); role != "master" {
			t.Errorf("%s: the replica is a %s", order, role)
		}
	}
}

// TestPromotionCutsStream: REPLICAOF NO ONE may run between two commands of the stream that were received together. The
// new primary has exactly the stream up to the offset that it reports, from which others can resume, and executes none
// of it later.
func TestPromotionCutsStream(t *testing.T) {
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	dir := t.TempDir()
	t.Chdir(dir)
	socket := start(t, "--dir", dir)
	if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	exists := func(key string) func() bool {
		return func() bool { return readLine(t, asked(t, socket, "EXISTS "+key)) == ":1" }
	}
	testenv.Eventually(t, time.Minute, "the replica has the copy", exists("last"))
	p.mu.Lock()
	stream := p.conns[len(p.conns)-1]
	p.mu.Unlock()
	const write = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
	burst := strings.Repeat(write, 10_000)
	p.sides.Go(func() { // ends with the connection
		for {
			if _, err := io.WriteString(stream, burst); err != nil {
				return
			}
		}
	})
	testenv.Eventually(t, time.Minute, "the stream runs", exists("n"))
	if ok := readLine(t, asked(t, socket, "REPLICAOF NO ONE")); ok != "+OK" {
		t.Fatal(ok)
	}
	n, _ := strconv.Atoi(readBulk(t, asked(t, socket, "GET n")))
	end, _ := strconv.Atoi(replicationField(t, socket, "second_repl_offset"))
	if want := copiedEnd + n*len(write) + 1; end != want {
		t.Errorf("the old history goes up to %d after %d writes, not to %d", end, n, want)
	}
	if later, _ := strconv.Atoi(readBulk(t, asked(t, socket, "GET n"))); later != n || n == 0 {
		t.Errorf("%d writes, then %d", n, later)
	}
}
