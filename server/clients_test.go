package server_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestLastCommandOfPrimary: CLIENT LIST on a replica shows the stream's last command for the primary's link, also after
// a partial resync on a new connection.
func TestLastCommandOfPrimary(t *testing.T) {
	p := newCopying(t)
	host, port, _ := net.SplitHostPort(p.l.Addr().String())
	socket := start(t)
	if ok := readLine(t, asked(t, socket, "REPLICAOF "+host+" "+port)); ok != "+OK" {
		t.Fatal(ok)
	}
	shows := func(want string) func() bool {
		return func() bool {
			line := readBulk(t, asked(t, socket, "CLIENT LIST TYPE master"))
			return strings.Contains(line, " flags=M ") && strings.Contains(line, " cmd="+want+" ")
		}
	}
	testenv.Eventually(t, time.Minute, "the stream's command has run", shows("set"))
	p.mu.Lock()
	conn := p.conns[len(p.conns)-1]
	p.mu.Unlock()
	conn.Close()
	testenv.Eventually(t, time.Minute, "the replica goes on", func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.psync != ""
	})
	testenv.Eventually(t, time.Minute, "the link shows the command before it", shows("set"))
}

// TestProtocolErrorsAreReplies: CLIENT REPLY suppresses protocol errors like any reply; the connection is closed all
// the same.
func TestProtocolErrorsAreReplies(t *testing.T) {
	socket := start(t)
	for mode, want := range map[string]string{
		"ON": "+OK\r\n-ERR Protocol error: expected '$', got ':'\r\n", "OFF": "", "SKIP": "",
	} {
		got, err := io.ReadAll(asked(t, socket, "CLIENT REPLY "+mode, "*1", ":3"))
		if err != nil || string(got) != want {
			t.Errorf("after CLIENT REPLY %s: %q %v", mode, got, err)
		}
	}
}

// TestLargeValueIsSent: a client that reads gets a value that is larger than its output limit, as in Valkey.
func TestLargeValueIsSent(t *testing.T) {
	socket := start(t, "--client-output-buffer-limit", "normal 100kb 0 0")
	value := strings.Repeat("x", 300<<10)
	if got := readLine(t, asked(t, socket, "*3", "$3", "SET", "$1", "k", "$307200", value)); got != "+OK" {
		t.Fatal(got)
	}
	if got := readBulk(t, asked(t, socket, "GET k")); got != value {
		t.Errorf("%d bytes of %d", len(got), len(value))
	}
}

// TestUnreadCopiesCount: if large values are configured to be copied into replies, unread replies count as client
// memory, and cause keys to be evicted.
func TestUnreadCopiesCount(t *testing.T) {
	socket := start(t, "--min-string-size-avoid-copy-reply", "0")
	const size, replies = 1 << 20, 20
	asker := newUser(t, socket)
	asker.do(fmt.Sprintf(":%d", size), "SETRANGE", "k", fmt.Sprint(size-1), "x")
	slow := asked(t, socket, slices.Repeat([]string{"GET k"}, replies)...)
	testenv.Eventually(t, time.Minute, "the replies are counted", func() bool {
		return clientMemory(t, asker) > replies/2*size
	})
	for range replies {
		if n := len(readBulk(t, slow)); n != size {
			t.Fatalf("%d bytes of %d", n, size)
		}
	}
}

// TestUnreadValuesAreShared: unread replies share a large value instead of copying it, and still deliver the value as
// it was when the command ran.
func TestUnreadValuesAreShared(t *testing.T) {
	socket := start(t)
	const size, readers, each = 1 << 20, 20, 20
	value := strings.Repeat("v", size)
	if got := readLine(t, asked(t, socket, "*3", "$3", "SET", "$1", "k", fmt.Sprintf("$%d", size), value)); got != "+OK" {
		t.Fatal(got)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var slow []*bufio.Reader
	for range readers {
		slow = append(slow, asked(t, socket, slices.Repeat([]string{"GET k"}, each)...))
	}
	asker := newUser(t, socket)
	testenv.Eventually(t, time.Minute, "all have been answered", func() bool {
		asker.send("INFO", "commandstats")
		return strings.Contains(asker.reply(), fmt.Sprintf("cmdstat_get:calls=%d,", readers*each))
	})
	runtime.GC()
	runtime.ReadMemStats(&after)
	if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 8*size {
		t.Errorf("%d replies of %d bytes take %d", readers*each, size, grown)
	}
	asker.do(fmt.Sprintf(":%d", size+1), "APPEND", "k", "x")
	asker.do(":1", "DEL", "k")
	for _, r := range slow {
		for range each {
			if readBulk(t, r) != value {
				t.Fatal("the reply has changed")
			}
		}
	}
	testenv.Eventually(t, time.Minute, "nothing is kept for readers any more", func() bool {
		asker.send("INFO", "memory")
		_, text, _ := strings.Cut(asker.reply(), "used_memory:")
		var used int
		_, err := fmt.Sscan(text, &used)
		return err == nil && used < 2*size
	})
}

// TestTooManyClientsWanted: the error for too high a maxclients says how many clients are possible.
func TestTooManyClientsWanted(t *testing.T) {
	got := readLine(t, asked(t, start(t), "CONFIG SET maxclients 2147483647"))
	if !regexp.MustCompile(`specified number of clients, try with \d+$`).MatchString(got) {
		t.Error(got)
	}
}

// clientMemory returns mem_clients_normal.
func clientMemory(t *testing.T, asker *user) (bytes int) {
	t.Helper()
	asker.send("INFO", "memory")
	_, text, _ := strings.Cut(asker.reply(), "mem_clients_normal:")
	if _, err := fmt.Sscan(text, &bytes); err != nil {
		t.Fatal(err)
	}
	return bytes
}

func (u *user) expectArray(items ...string) {
	u.t.Helper()
	u.expect(fmt.Sprintf("*%d", len(items)))
	for _, item := range items {
		u.expect(item)
	}
}

// TestUnreadMessagesCountOnce: a large Pub/Sub message counts as client memory, once, until its last subscriber has
// read it or disconnected.
func TestUnreadMessagesCountOnce(t *testing.T) {
	socket := start(t, "--client-output-buffer-limit", "pubsub 0 0 0")
	const size, messages, all = 1 << 20, 20, 20 << 20
	asker, reader, leaver := newUser(t, socket), newUser(t, socket), newUser(t, socket)
	for _, subscriber := range []*user{reader, leaver} {
		subscriber.send("SUBSCRIBE", "news")
		subscriber.expectArray("subscribe", "news", ":1")
	}
	message := strings.Repeat("m", size)
	for range messages {
		asker.do(":2", "PUBLISH", "news", message)
	}
	expectCounted := func(when string) {
		if held := clientMemory(t, asker); held < all*3/4 || held > all*3/2 {
			t.Errorf("%s, %d bytes of messages count as %d", when, all, held)
		}
	}
	expectCounted("before any is read")
	for range messages {
		reader.expectArray("message", "news", message)
	}
	expectCounted("after one subscriber has read them")
	asker.do(":2", "CLIENT", "KILL", "TYPE", "pubsub")
	testenv.Eventually(t, time.Minute, "the messages no longer count", func() bool {
		return clientMemory(t, asker) < size/2
	})
}

// TestRequestCountsOnce: the arguments of a command lie in its query buffer, so a request that fits maxmemory-clients
// is executed, as in Valkey.
func TestRequestCountsOnce(t *testing.T) {
	socket := start(t, "--maxmemory-clients", "8mb")
	newUser(t, socket).do("+OK", "SET", "k", strings.Repeat("v", 7<<20))
}
