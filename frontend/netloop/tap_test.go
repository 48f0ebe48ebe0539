package netloop

import (
	"sync"
	"sync/atomic"
	"testing"
)

// stuck is a Source that blocks its loop until release is closed.
type stuck struct {
	entered func()
	release chan struct{}
}

func (s stuck) Next(int) []byte {
	s.entered()
	<-s.release
	return nil
}

func (stuck) Sent(int) {}

// stall keeps a connection's loop busy until resume is called.
func stall(c *Conn) (resume func()) {
	entered := make(chan struct{})
	s := stuck{sync.OnceFunc(func() { close(entered) }), make(chan struct{})}
	c.SetSource(s)
	<-entered
	return sync.OnceFunc(func() { close(s.release) })
}

func TestSourceOfABusyLoopGoesBeforeTheReply(t *testing.T) {
	for name, connect := range map[string]func(*testing.T, *secured) *client{
		"plain": func(t *testing.T, s *secured) *client { t.Helper(); return dial(t, s.Server) },
		"TLS":   func(t *testing.T, s *secured) *client { t.Helper(); return s.over(t, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			var clients [3]*client
			var conns [3]*Conn
			var step atomic.Int64
			opened, source := make(chan *Conn, len(conns)), newCounter()
			h := &echo{onOpen: func(c *Conn) []byte { opened <- c; return nil }}
			s := startSecured(t, Config{Loops: 2}, h, neverMerge)
			for i := range clients {
				clients[i] = connect(t, s)
				clients[i].send("PING\r\n")
				clients[i].expect("+PONG")
				conns[i] = <-opened
			}
			if conns[0].loop == conns[1].loop || conns[0].loop != conns[2].loop {
				t.Fatal("the connections were not dealt out in rotation")
			}
			h.mu.Lock()
			h.onGrow = func() {
				source.end.Add(step.Load())
				conns[0].Pull()
			}
			h.mu.Unlock()
			grow := func(bytes int64) {
				step.Store(bytes)
				clients[1].send("GROW\r\n")
				clients[1].expect("+OK")
			}
			conns[0].SetSource(source)
			clients[0].send("PING\r\n") // Other loops write to a connection only after its own loop has seen the Source.
			clients[0].expect("+PONG")
			resume := stall(conns[2])
			defer resume()
			grow(100)
			wantCount(t, clients[0].in, 0, 100)

			// Write enough to fill the socket. The loop that writes on the stalled loop's behalf then stops, and the
			// connection's own loop must send the rest.
			const rounds, each = 64, 128 << 10
			for range rounds {
				grow(each)
			}
			resume()
			wantCount(t, clients[0].in, 100, rounds*each)
		})
	}
}
