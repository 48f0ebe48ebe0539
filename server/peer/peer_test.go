package peer_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/server/peer"
)

// serve starts a fake server that answers OK to every command but a wrong AUTH. It sends each command to heard before
// it answers.
func serve(t *testing.T) (address string, heard chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	heard = make(chan string, 16)
	go func() { // ends with the listener
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			in := resp.NewReader(conn)
			for v, err := in.Read(); err == nil; v, err = in.Read() {
				var words []string
				for _, word := range v.Elems {
					words = append(words, word.Str)
				}
				heard <- strings.Join(words, " ")
				reply := "+OK\r\n"
				if slices.Contains(words, "wrong") {
					reply = "-WRONGPASS\r\n"
				}
				_, _ = conn.Write([]byte(reply)) // If the write fails, so does the client's test.
			}
			conn.Close()
		}
	}()
	return l.Addr().String(), heard
}

func taken(heard chan string) (commands []string) {
	for len(heard) > 0 {
		commands = append(commands, <-heard)
	}
	return commands
}

func TestAPoolLogsInOnceAndSelects(t *testing.T) {
	address, heard := serve(t)
	pool := peer.NewPool()
	defer pool.Close()
	access := peer.Access{Address: address, User: "u", Password: "p"}
	for _, db := range []int{0, 2, 2} {
		if _, err := pool.Do(t.Context(), access, db, []string{"PING"}); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := taken(heard), []string{"AUTH u p", "PING", "SELECT 2", "PING", "PING"}; !slices.Equal(got, want) {
		t.Errorf("the server got %q, want %q", got, want)
	}
}

func TestNoCommandFollowsARefusedLogin(t *testing.T) {
	address, heard := serve(t)
	_, err := peer.NewPool().Do(t.Context(), peer.Access{Address: address, Password: "wrong"}, 0, []string{"PING"})
	if got := taken(heard); !errors.Is(err, resp.Error("WRONGPASS")) || !slices.Equal(got, []string{"AUTH wrong"}) {
		t.Errorf("%v; the server got %q", err, got)
	}
}

func TestAnUnknownHostIsNotThisMachine(t *testing.T) {
	address, heard := serve(t)
	access := peer.Access{Address: strings.TrimPrefix(address, "127.0.0.1"), Password: "p"}
	if _, err := peer.NewPool().Do(t.Context(), access, 0, []string{"PING"}); err == nil || len(heard) > 0 {
		t.Errorf("%v; the server got %q", err, taken(heard))
	}
}

const (
	silenceMax = 100 * time.Millisecond
	// beyondBuffers is the size of a request that stays undelivered while the server does not read.
	beyondBuffers = 32 << 20
)

func TestAPoolReplacesAKeptConnectionThatDeliversNothing(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // ends with the listener
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			defer conn.Close()
			if _, err := resp.NewReader(conn).Read(); err == nil { // Each connection is read only once.
				_, _ = conn.Write([]byte("+OK\r\n")) // If the write fails, so does the client's test.
			}
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pool := peer.NewPool()
	defer pool.Close()
	access := peer.Access{Address: l.Addr().String(), KeptSilenceMax: silenceMax}
	for _, word := range []string{"", strings.Repeat("x", beyondBuffers)} {
		if _, err := pool.Do(ctx, access, 0, []string{"ECHO", word}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestARequestWithoutALimitWaitsOnItsKeptConnection(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // ends with the connection
		conn, err := l.Accept()
		if errors.Join(err, l.Close()) != nil { // A second connection is refused.
			return
		}
		defer conn.Close()
		in := resp.NewReader(conn)
		for _, delay := range []time.Duration{0, 0, 15 * silenceMax} {
			<-time.After(delay)
			if _, err := in.Read(); err == nil {
				_, _ = conn.Write([]byte("+OK\r\n")) // If the write fails, so does the client's test.
			}
		}
	}()
	pool := peer.NewPool()
	defer pool.Close()
	access := peer.Access{Address: l.Addr().String(), KeptSilenceMax: silenceMax}
	for range 2 { // The second request leaves its limit on the kept connection.
		if _, err := pool.Do(t.Context(), access, 0, []string{"PING"}); err != nil {
			t.Fatal(err)
		}
	}
	access.KeptSilenceMax = 0
	if _, err := pool.Do(t.Context(), access, 0, []string{"ECHO", strings.Repeat("x", beyondBuffers)}); err != nil {
		t.Fatal(err)
	}
}
