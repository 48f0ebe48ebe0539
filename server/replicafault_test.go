package server_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/testenv"
)

// copying is a fake primary. It gives every replica a full sync, followed by the command "SET last one".
type copying struct {
	l     net.Listener
	sides sync.WaitGroup
	mu    sync.Mutex
	conns []net.Conn
	// asked counts the requests for a full sync.
	asked int
	// id is the replication id; empty means copiedID.
	id   string
	head map[string]string
	// file is the RDB file to send; if it is nil, one is generated in a version that this server reads.
	file []byte
	// psync is the last PSYNC command received.
	psync string
	// last is sent at the end of the stream.
	last string

	// resumes makes the primary send the field last after a partial resync too.
	resumes bool

	// applied and durable are the offsets in the replica's last REPLCONF ACK.
	applied, durable string
}

const copiedID = "0123456789abcdef0123456789abcdef01234567"

func newCopying(t *testing.T) *copying {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &copying{l: l}
	p.sides.Go(func() { // ends with the listener
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			p.mu.Lock()
			p.conns = append(p.conns, conn)
			p.mu.Unlock()
			p.sides.Go(func() { p.serve(conn) }) // ends with the connection
		}
	})
	t.Cleanup(func() {
		l.Close()
		p.mu.Lock()
		for _, c := range p.conns {
			c.Close()
		}
		p.mu.Unlock()
		p.sides.Wait()
	})
	return p
}

func (p *copying) goesOn() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.id == ""
}

func (p *copying) serve(conn net.Conn) {
	defer conn.Close()
	in := bufio.NewReader(conn)
	for {
		var n int
		if _, err := fmt.Fscanf(in, "*%d\r\n", &n); err != nil {
			if b, perr := in.Peek(1); perr == nil && b[0] == '\n' {
				_, _ = in.Discard(1) // a keepalive newline
				continue
			}
			return
		}
		var words []string
		for range n {
			var word string
			var size int
			if _, err := fmt.Fscanf(in, "$%d\r\n%s\r\n", &size, &word); err != nil {
				return
			}
			words = append(words, word)
		}
		switch {
		case words[0] == "PING":
			_, _ = io.WriteString(conn, "+PONG\r\n")
		case words[0] == "PSYNC" && words[1] == copiedID && p.goesOn():
			p.mu.Lock()
			p.psync = words[1] + " " + words[2]
			answer := "+CONTINUE " + copiedID + "\r\n"
			if p.resumes {
				answer += p.last
			}
			p.mu.Unlock()
			_, _ = io.WriteString(conn, answer)
		case words[0] == "PSYNC":
			p.mu.Lock()
			id := p.id
			head := p.head
			file := p.file
			p.mu.Unlock()
			if id == "" {
				id = copiedID
			}
			if file == nil {
				file = dataFile(head, "a", "b")
			}
			_, _ = fmt.Fprintf(conn, "+FULLRESYNC %s 1000\r\n$%d\r\n%s", id, len(file), file)
			_, _ = io.WriteString(conn, "*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$3\r\none\r\n"+p.last)
			p.mu.Lock()
			p.asked++
			p.mu.Unlock()
		case words[0] == "REPLCONF" && words[1] == "ACK":
			p.mu.Lock()
			p.applied, p.durable = words[2], words[len(words)-1]
			p.mu.Unlock()
		case words[0] == "REPLCONF":
			_, _ = io.WriteString(conn, "+OK\r\n")
		}
	}
}

// logIsOn reports whether the AOF is on, with no rewrite running or scheduled.
func logIsOn(t *testing.T, socket string) bool {
	t.Helper()
	info := readBulk(t, asked(t, socket, "INFO persistence")) // One INFO, so that all fields are of the same moment.
	for _, field := range []string{"aof_enabled:1", "aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"} {
		if !strings.Contains(info, field+"\r\n") {
			return false
		}
	}
	return true
}

// restartEvery limits the restart check to every n-th fault, since each server that is started reserves a terabyte of
// address space and never releases it.
const restartEvery = 2

// TestReplicaWhoseDiskFails fails the N-th file operation of a replica, N = 1, 2, …, during a full sync. The replica
// must end up with the snapshot and the stream after it. A restart without the primary must find both in the AOF, even
// if the power was lost after the shutdown.
func TestReplicaWhoseDiskFails(t *testing.T) {
	for n := 1; ; n++ {
		hit := true
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			p := newCopying(t)
			disk := vfs.NewMem()
			if err := disk.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			for d := dir; d != "/"; d = filepath.Dir(d) {
				if err := disk.SyncDir(filepath.Dir(d)); err != nil {
					t.Fatal(err)
				}
			}
			faulty := vfstest.NewFaulty(disk, n, syscall.ENOSPC)
			socket, stop, err := launch(t, faulty, dir, "--appendonly", "yes", "--appendfsync", "everysec",
				"--replica-ignore-disk-write-errors", "yes") // Otherwise the replica exits if a command arrives during the fault.
			if err != nil {
				if !faulty.Hit() {
					t.Fatal(err)
				}
				return // A failure at startup is not what this test is about.
			}
			host, port, _ := net.SplitHostPort(p.l.Addr().String())
			if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
				t.Fatal(ok)
			}
			testenv.Eventually(t, time.Minute, "the replica has the copy, and its append-only file is on", func() bool {
				return readLine(t, asked(t, socket, "EXISTS a last")) == ":2" && logIsOn(t, socket)
			})
			hit = faulty.Hit()
			if err := stop(); err != nil {
				t.Error(err)
			}
			if hit && n%restartEvery > 0 {
				return
			}
			left := disk.CrashClone(0)
			if !hit && faulty.Hit() { // The fault hit the final fsync, so skip the power loss.
				left = disk
			}
			if socket, stop, err = launch(t, left, dir, "--appendonly", "yes"); err != nil {
				log, _ := os.ReadFile(filepath.Join(dir, "log"))
				t.Fatalf("%v\n%s", err, log)
			}
			if n := readLine(t, asked(t, socket, "EXISTS a last")); n != ":2" {
				log, _ := os.ReadFile(filepath.Join(dir, "log"))
				t.Errorf("%s keys are there after a start\n%s", n, log)
			}
			if err := stop(); err != nil {
				t.Error(err)
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			if !hit && p.asked != 1 {
				t.Errorf("%d copies without a fault", p.asked)
			}
		})
		if !hit { // The fault came after the full sync, if at all, so every operation has been tested.
			if n < 30 {
				t.Errorf("only %d operations", n)
			}
			return
		}
	}
}
