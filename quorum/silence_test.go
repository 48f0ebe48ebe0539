package quorum

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"valkey/quorum/core/wire"
)

// lossy is a connection whose outgoing packets a firewall can start to drop, including the FIN.
type lossy struct {
	net.Conn
	dialled         bool
	dropped, closed atomic.Bool
}

func (c *lossy) Write(b []byte) (int, error) {
	if c.dropped.Load() && !c.closed.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *lossy) Close() error {
	c.closed.Store(true)
	if c.dropped.Load() {
		return c.SetDeadline(time.Unix(1, 0))
	}
	return c.Conn.Close()
}

// firewall tracks every connection of a fleet.
type firewall struct {
	mu    sync.Mutex
	conns []*lossy
}

func newFirewall(s *shell) *firewall {
	f := &firewall{}
	for _, p := range s.procs {
		p.wrap = func(conn net.Conn, dialled bool) net.Conn {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.conns = append(f.conns, &lossy{Conn: conn, dialled: dialled})
			return f.conns[len(f.conns)-1]
		}
	}
	return f
}

// open returns the ends of connections that their owners have not closed.
func (f *firewall) open() (out []*lossy) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.conns {
		if !c.closed.Load() {
			out = append(out, c)
		}
	}
	return out
}

func TestSilentStreamsAreReplaced(t *testing.T) {
	for name, drops := range map[string]func(*lossy) bool{
		"both directions":        func(*lossy) bool { return true },
		"what the dialler sends": func(c *lossy) bool { return c.dialled },
		"what the callee sends":  func(c *lossy) bool { return !c.dialled },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newShell(t, "a", "b", "c")
				f := newFirewall(s)
				s.start()
				defer s.stop()
				s.formed()
				before := f.open()
				for _, c := range before {
					c.dropped.Store(drops(c))
				}
				time.Sleep(2*SilenceMax + time.Second)
				for _, c := range before {
					if !c.closed.Load() {
						t.Errorf("a silent stream is still open (dialled: %v)", c.dialled)
					}
				}
				s.formed()
				if _, err := s.other().g.Propose(t.Context(), []byte("x")); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestIdleStreamsStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, "a", "b", "c")
		f := newFirewall(s)
		s.start()
		defer s.stop()
		s.formed()
		time.Sleep(SilenceMax)
		before := f.open()
		time.Sleep(3 * idleTimeout)
		if len(before) != 12 {
			t.Errorf("%d ends of streams", len(before))
		}
		for _, c := range before {
			if c.closed.Load() {
				t.Errorf("a healthy stream was closed (dialled: %v)", c.dialled)
			}
		}
	})
}

func TestSlowStreamIsNotSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer near.Close()
		frame := appendFrame(nil, make([]byte, 20*writeStep))
		go func() { _, _ = guard(near, 0).Write(frame) }() // The goroutine ends once the frame is written.
		slow := readerFunc(func(b []byte) (int, error) {
			time.Sleep(writeTimeout / 3)
			return guard(far, SilenceMax).Read(b)
		})
		if _, err := readLinkFrame(slow, nil, len(frame)); err != nil {
			t.Error(err)
		}
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func TestSilentSnapshotIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, "a", "b", "c")
		s.start()
		defer s.stop()
		s.formed()
		from, to := s.leader(), s.other()

		conn, err := s.net.Dial(t.Context(), "x", to.id)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write(appendFrame(nil, greeting{from: from.id, snapshot: true}.encode())); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		_, _ = io.Copy(io.Discard, conn)
		if (time.Since(began) - idleTimeout).Abs() > time.Second/2 {
			t.Errorf("the receiver waited %v", time.Since(began))
		}

		listener, err := s.net.Listen("x")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		go func() { // The goroutine ends when the sender gives up.
			if conn, err := listener.Accept(); err == nil {
				_, _ = readGreeting(conn)
				_, _ = conn.Write(appendFrame(nil, greeting{from: "x", version: wire.Version}.encode()))
				_, _ = io.Copy(io.Discard, conn)
			}
		}()
		began = time.Now()
		sender := &loop{g: from.g, ctx: t.Context()}
		if err := sender.deliver(Peer{ID: "x", Addr: "x"}, []byte("state")); err == nil || time.Since(began) > idleTimeout {
			t.Errorf("the sender waited %v: %v", time.Since(began), err)
		}
	})
}
