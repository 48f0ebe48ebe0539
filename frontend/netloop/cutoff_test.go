package netloop

import (
	"io"
	"testing"

	"valkey/protocol/mux"
)

func TestForsakenStreamIsRefusedAndTheLastEndsItsLink(t *testing.T) {
	s := start(t, Config{}, &echo{})
	p := dialLink(t, s, 0)
	p.open(1, 2)
	p.ask(1, "PING\r\n", "+PONG\r\n") // The stream's first credit comes with the reply.
	p.offer(1, "FORSAKE\r\n")
	want := frameOf(mux.KindRefuse, 1, 0, "") + frameOf(mux.KindAbort, 1, 0, "")
	got := make([]byte, len(want))
	if _, err := io.ReadFull(p.in, got); err != nil || string(got) != want {
		t.Fatalf("got %q (%v), want %q", got, err, want)
	}
	p.ask(2, "PING\r\n", "+PONG\r\n")
	p.offer(2, "FORSAKE\r\n")
	if _, err := io.ReadAll(p.in); err != nil {
		t.Fatal(err)
	}
	eventually(t, "no link counts as a client", func() bool { return s.Loops()[0].EmptyLinks() == 0 })
}
