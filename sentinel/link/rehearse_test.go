package link_test

import (
	"net"
	"slices"
	"testing"

	"valkey/frontend/resp"
	"valkey/sentinel/link"
)

func TestRehearsalQueuesOnlyInAnOpenTransaction(t *testing.T) {
	for reply, want := range map[string][]string{
		"+QUEUED": {"MULTI", "PING", "CONFIG"},
		"+PONG":   {"MULTI", "PING"},
		"-NOPERM": {"MULTI", "PING"},
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		received := make(chan []string, 1)
		go func() { // The goroutine ends with the rehearsal's connection.
			var names []string
			defer func() { received <- names }()
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			in := resp.NewReader(conn)
			for v, err := in.Read(); err == nil; v, err = in.Read() {
				names = append(names, v.Elems[0].Str)
				_, _ = conn.Write([]byte(reply + "\r\n")) // The test fails on a missing reply.
			}
		}()
		links := link.New(link.Dialer{})
		target := link.Target{Link: 7, Host: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port}
		links.Rehearse(target, [][]string{{"MULTI"}, {"PING"}}, [][]string{{"CONFIG", "REWRITE"}})
		e := <-links.Events()
		if got := <-received; !slices.Equal(got, want) || e.Link != 7 || e.Text != "" || len(e.Answers) != len(want) {
			t.Errorf("with %s the server got %q, and the event is %+v", reply, got, e)
		}
		links.Close()
		listener.Close()
	}
}
