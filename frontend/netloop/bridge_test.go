package netloop

import (
	"context"
	"net"
	"testing"
)

// A detached connection that is bridged back is served again, until the peer or the context ends it.
func TestBridge(t *testing.T) {
	h := &leaver{heirs: make(chan net.Conn, 1)}
	s := startSecured(t, Config{}, h)
	for _, byPeer := range []bool{true, false} {
		c := dial(t, s.Server)
		c.send("LEAVE\r\n")
		c.expect("+OK")
		heir := <-h.heirs
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- s.Bridge(ctx, &Conn{remote: "peer:1"}, heir, nil) }() // ends below
		c.send("PING\r\n")
		c.expect("+PONG")
		if byPeer {
			_ = c.Close()
		} else {
			cancel()
			c.expectEnd()
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
		cancel()
		eventually(t, "the handler is told", func() bool { return h.opened() == 0 })
	}
}
