package server_test

import (
	"bufio"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
)

// TestHugeRequests sends requests that are received into the arena, kept there for a transaction or a task, and changed
// by the commands that share their buffer.
func TestHugeRequests(t *testing.T) {
	conn, err := net.Dial("unix", start(t, "--dir", t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(2 * time.Minute))
	in := bufio.NewReader(conn)
	big := strings.Repeat("0123456789", 1_700_000)
	bulk := func(s string) string { return "$" + strconv.Itoa(len(s)) + "\r\n" + s + "\r\n" }
	for i, c := range []struct {
		commands [][]string
		want     string
	}{
		{
			[][]string{{"SET", "a", big, "EX", "1000"}, {"APPEND", "a", "tail"}, {"GET", "a"}},
			"+OK\r\n:17000004\r\n" + bulk(big+"tail"),
		},
		{[][]string{{"MSET", "a", big, "a", "short", "b", "x"}, {"GET", "a"}}, "+OK\r\n" + bulk("short")},
		{[][]string{{"MSET", "a", big, "b", big + "b"}, {"GET", "b"}}, "+OK\r\n" + bulk(big+"b")},
		{[][]string{{"RPUSH", "l", big, "x"}, {"LPOP", "l"}, {"LLEN", "l"}}, ":2\r\n" + bulk(big) + ":1\r\n"},
		{[][]string{{"SETRANGE", "r", "1", big}, {"GET", "r"}}, ":17000001\r\n" + bulk("\x00"+big)},
		{[][]string{{"MULTI"}, {"SET", "m", big}, {"DISCARD"}, {"EXISTS", "m"}}, "+OK\r\n+QUEUED\r\n+OK\r\n:0\r\n"},
		{
			[][]string{{"MULTI"}, {"SET", "m", big}, {"HSET", "h", "f", big}, {"EXEC"}, {"GET", "m"}, {"HGET", "h", "f"}},
			"+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:1\r\n" + bulk(big) + bulk(big),
		},
	} {
		var wire []byte
		for _, args := range c.commands {
			wire = resp.AppendCommand(wire, args...)
		}
		if _, err := conn.Write(wire); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, len(c.want))
		if _, err := io.ReadFull(in, got); err != nil || string(got) != c.want {
			t.Fatalf("case %d: %.60q, %v", i, got, err)
		}
	}
}
