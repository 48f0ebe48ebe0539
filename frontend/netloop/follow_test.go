package netloop

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"

	"valkey/frontend/resp"
)

// beyondSockets is more bytes than the kernel buffers of a loopback connection can hold.
const beyondSockets = 24 << 20

func lengthRequests(total int) (requests []byte, count int) {
	request := resp.AppendCommand(nil, []byte("LEN"), make([]byte, 64<<10))
	return bytes.Repeat(request, total/len(request)), total / len(request)
}

// awaitParked waits until the connection that the handler has parked meets a condition.
func awaitParked(t *testing.T, h *echo, what string, holds func(*Conn) bool) {
	t.Helper()
	eventually(t, what, func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.mu.parked != nil && holds(h.mu.parked)
	})
}

// passTurns makes a few round trips on c, so that the loop has handled all earlier events of other connections.
func passTurns(c *client) {
	for range 3 {
		c.send("PING\r\n")
		c.expect("+PONG")
	}
}

func TestRequestsOutlastTheirConnectionWhileTheServerWorks(t *testing.T) {
	for name, leave := range map[string]func(*net.TCPConn){
		"half-close": func(c *net.TCPConn) { _ = c.CloseWrite() },
		"reset":      func(c *net.TCPConn) { _, _ = c.SetLinger(0), c.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			h := &echo{}
			s := start(t, Config{}, h)
			c, other := dial(t, s), dial(t, s)
			c.send("WORK\r\n")
			c.expect("+OK")
			c.send("GROW\r\n")
			grown := make(chan struct{})
			h.mu.Lock()
			h.onGrow = func() { close(grown) }
			h.mu.Unlock()
			leave(c.Conn.(*net.TCPConn))
			passTurns(other)
			other.send("RELEASE\r\n")
			eventually(t, "the connection is closed", func() bool { return h.opened() == 1 })
			select {
			case <-grown:
			default:
				t.Error("the request has not run")
			}
		})
	}
}

func TestHalfClosedClientGetsMoreThanItsSocketHolds(t *testing.T) {
	s := start(t, Config{}, &echo{})
	c := dial(t, s)
	c.send(strings.Repeat("FILL 1048576\r\n", beyondSockets>>20))
	_ = c.Conn.(*net.TCPConn).CloseWrite()
	passTurns(dial(t, s))
	if n, err := io.Copy(io.Discard, c.in); n < beyondSockets || err != nil {
		t.Errorf("the client got %d bytes, and %v", n, err)
	}
}

func TestReadingResumesWhileTheSocketIsFull(t *testing.T) {
	h := &echo{}
	s := start(t, Config{}, h)
	c, other := dial(t, s), dial(t, s)
	c.send(strings.Repeat("FILL 1048576\r\n", beyondSockets>>20) + "WORK\r\n")
	requests, count := lengthRequests(beyondSockets)
	sent := make(chan error, 1)
	go func() { // ends when the server has read everything, or at the connection's deadline
		_, err := c.Write(requests)
		sent <- err
	}()
	awaitParked(t, h, "the server has read ahead", func(c *Conn) bool { return c.NetIn() >= readAheadMax })
	passTurns(other)
	other.send("RELEASE\r\n")
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	for answered := 0; answered < count; {
		if c.line() == ":65536" {
			answered++
		}
	}
}

func TestClosingConnectionLetsItsPeerFinishSending(t *testing.T) {
	for _, last := range []string{"QUIT\r\n", "*x\r\n"} {
		s := start(t, Config{}, &echo{})
		c := dial(t, s)
		rest, _ := lengthRequests(beyondSockets)
		requests := strings.Repeat("FILL 1048576\r\n", beyondSockets>>20) + last + string(rest)
		c.send(requests)
		eventually(t, "the server has read everything", func() bool { return s.Stats().NetIn == uint64(len(requests)) })
		if n, err := io.Copy(io.Discard, c.in); n < beyondSockets || err != nil {
			t.Errorf("after %q the client got %d bytes, and %v", last, n, err)
		}
	}
}
