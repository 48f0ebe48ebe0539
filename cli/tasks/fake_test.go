package tasks

import (
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/frontend/resp"
)

// fakeNode starts a fake server or sentinel on loopback. It passes each command to answer as one line of text, and
// sends back the result, which must be in RESP.
func fakeNode(t *testing.T, kind string, answer func(command string) string) *remote.Node {
	t.Helper()
	return fakeNodeAt(t, "127.0.0.1", kind, answer)
}

func fakeNodeAt(t *testing.T, host, kind string, answer func(command string) string) *remote.Node {
	t.Helper()
	l, err := net.Listen("tcp", host+":0")
	must(t, err)
	var running sync.WaitGroup
	serve := func(conn net.Conn) {
		defer conn.Close()
		for in := resp.NewReader(conn); ; {
			v, err := in.Read()
			if err != nil {
				return
			}
			var words []string
			for _, e := range v.Elems {
				words = append(words, e.Str)
			}
			if _, err := conn.Write([]byte(answer(strings.Join(words, " ")))); err != nil {
				return
			}
		}
	}
	running.Go(func() { // The goroutine ends with the listener.
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			running.Go(func() { serve(conn) }) // The goroutine ends with the connection.
		}
	})
	n := &remote.Node{Kind: kind, Target: client.Local()}
	n.Target.Host, n.Target.Port = host, l.Addr().(*net.TCPAddr).Port
	t.Cleanup(func() {
		n.Close()
		l.Close()
		running.Wait()
	})
	return n
}

func quietRunner(t *testing.T) *runner {
	t.Helper()
	r := newRunner(Shell{Out: io.Discard}, settings{})
	t.Cleanup(r.close)
	return r
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
