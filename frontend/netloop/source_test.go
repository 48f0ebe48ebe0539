package netloop

import (
	"bufio"
	"io"
	"sync"
	"sync/atomic"
	"testing"
)

// counter is a Source whose byte at offset i is byte(i), up to offset end. Only one loop at a time may read it.
type counter struct {
	end   atomic.Int64
	at    int64
	calls atomic.Int64
	max   atomic.Int64 // most bytes ever asked for
	block [256]byte
}

func newCounter() *counter {
	s := &counter{}
	for i := range s.block {
		s.block[i] = byte(i)
	}
	return s
}

func (s *counter) Next(limit int) []byte {
	s.calls.Add(1)
	s.max.Store(max(s.max.Load(), int64(limit)))
	from := s.at % 256
	n := min(int64(limit), s.end.Load()-s.at, 256-from)
	return s.block[from : from+n]
}

func (s *counter) Sent(n int) { s.at += int64(n) }

// ordered is a counter that, whenever it yields bytes, records how many bytes had been sent on the connection other.
type ordered struct {
	*counter
	other *Conn
	sent  atomic.Uint64
}

func (s *ordered) Next(limit int) []byte {
	b := s.counter.Next(limit)
	if len(b) > 0 {
		s.sent.Store(s.other.NetOut())
	}
	return b
}

// What a command adds to a source is written before its own reply, so a client that has the reply can rely on it
// even if the process dies.
func TestSourceBeforeReply(t *testing.T) {
	h := &echo{}
	clients, conns := served(t, h, 1, 2)
	fed, writer := clients[0], clients[1]
	s := &ordered{counter: newCounter(), other: conns[1]}
	conns[0].SetSource(s)
	h.mu.Lock()
	h.onGrow = func() {
		s.end.Add(100)
		conns[0].Pull()
	}
	h.mu.Unlock()
	for i := range 20 {
		before := uint64(len("+PONG\r\n") + i*len("+OK\r\n"))
		writer.send("GROW\r\n")
		writer.expect("+OK")
		wantCount(t, fed.in, 100*i, 100)
		if got := s.sent.Load(); got != before {
			t.Fatalf("%d bytes of replies were written first", got-before)
		}
	}
}

func TestSourceShareCoversWhatTwoTurnsHaveReceived(t *testing.T) {
	l := &Loop{receivedBefore: [2]uint64{7 * flushMax, 4 * flushMax}}
	l.tally.received = 9 * flushMax
	if got := l.sourceShare(); got != flushMax+5*flushMax {
		t.Errorf("after %d bytes, the share is %d", 5*flushMax, got)
	}
}

// served opens count connections to h, and returns their client ends and their server ends, in the same order.
func served(t *testing.T, h *echo, loops, count int) (clients []*client, conns []*Conn) {
	t.Helper()
	var mu sync.Mutex
	h.onOpen = func(c *Conn) []byte {
		mu.Lock()
		defer mu.Unlock()
		conns = append(conns, c)
		return nil
	}
	s := start(t, Config{Loops: loops}, h)
	for range count {
		c := dial(t, s)
		c.send("PING\r\n")
		c.expect("+PONG") // Waiting for the reply keeps both lists in the same order.
		clients = append(clients, c)
	}
	mu.Lock()
	defer mu.Unlock()
	return clients, conns
}

func wantCount(t *testing.T, r *bufio.Reader, from, n int) {
	t.Helper()
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		t.Fatal(err)
	}
	for i := range b {
		if b[i] != byte(from+i) {
			t.Fatalf("byte %d is %d, want %d", from+i, b[i], byte(from+i))
		}
	}
}

// Connections on several loops are fed from their Sources, each from its own offset, as the Sources grow.
func TestSourceIsPulledAsItGrows(t *testing.T) {
	clients, conns := served(t, &echo{}, 3, 6)
	sources := make([]*counter, len(conns))
	for i, c := range conns {
		sources[i] = newCounter()
		c.SetSource(sources[i])
	}
	at := 0
	for _, n := range []int{1, 300, 5, 70_000, 3 << 20, 2} {
		for i, s := range sources {
			s.end.Store(int64(at + n))
			conns[i].Pull()
		}
		for _, c := range clients {
			wantCount(t, c.in, at, n)
		}
		at += n
	}
	for _, s := range sources {
		if m := s.max.Load(); m > flushMax {
			t.Errorf("%d bytes asked for at once", m)
		}
	}
}

// A peer that does not read costs no CPU, and gets everything once it reads. A reply to it never lands inside bytes
// that are already being written.
func TestSourceWaitsForRoom(t *testing.T) {
	clients, conns := served(t, &echo{}, 1, 2)
	const total = 24 << 20
	s := newCounter()
	s.end.Store(total)
	conns[0].SetSource(s)
	last := int64(-1)
	eventually(t, "the socket is full", func() bool {
		clients[1].send("PING\r\n")
		clients[1].expect("+PONG")
		n := s.calls.Load()
		same := n == last
		last = n
		return same && n > 0
	})
	wantCount(t, clients[0].in, 0, total)
	conns[0].SetSource(nil)
	clients[0].send("PING\r\n")
	clients[0].expect("+PONG")
}

// A Source resumes after a reply, and is no longer read once its connection is closed.
func TestSourceAfterReply(t *testing.T) {
	clients, conns := served(t, &echo{}, 1, 1)
	s := newCounter()
	conns[0].SetSource(s)
	clients[0].send("PING\r\n")
	clients[0].expect("+PONG")
	s.end.Store(1000)
	conns[0].Pull()
	wantCount(t, clients[0].in, 0, 1000)
	clients[0].send("QUIT\r\n")
	clients[0].expect("+OK")
	clients[0].expectEnd()
	conns[0].Pull()
	conns[0].SetSource(newCounter())
}
