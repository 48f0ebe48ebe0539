package quorum

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"valkey/testenv"
)

// host is a member on real sockets and a real disk.
type host struct {
	g     *Group
	l     net.Listener
	stop  context.CancelFunc
	tasks sync.WaitGroup
	conns struct {
		sync.Mutex
		open []net.Conn
	}
}

func startHost(t *testing.T, dir, id string, l net.Listener, expect int) *host {
	t.Helper()
	h := &host{l: l}
	var d net.Dialer
	g, err := Open(Options{
		Dir: filepath.Join(dir, id), ID: id, Addr: l.Addr().String(), Machine: &tape{},
		Expect: Expect{Sentinels: expect}, Log: zerolog.Nop(),
		Dial: func(ctx context.Context, p Peer) (net.Conn, error) {
			c, err := d.DialContext(ctx, "tcp", p.Addr)
			if err == nil {
				h.keep(c)
			}
			return c, err
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	h.g = g
	ctx, cancel := context.WithCancel(context.Background())
	h.stop = cancel
	h.tasks.Go(func() {
		if err := g.Run(ctx); err != nil {
			t.Errorf("%s: %v", id, err)
		}
	})
	h.tasks.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			h.keep(c)
			_ = g.Accept(c)
		}
	})
	return h
}

func (h *host) keep(c net.Conn) {
	h.conns.Lock()
	defer h.conns.Unlock()
	h.conns.open = append(h.conns.open, c)
}

// kill closes the listener and all connections at once, as if the process had died.
func (h *host) kill() {
	h.l.Close()
	h.conns.Lock()
	for _, c := range h.conns.open {
		c.Close()
	}
	h.conns.Unlock()
	h.stop()
	h.tasks.Wait()
}

// A leader that dies is replaced, over real sockets and with real disks, and no goroutine leaks.
// TestGroupOutlivesItsLeader checks how long that takes, in virtual time.
func TestLoopback(t *testing.T) {
	defer goleak.VerifyNone(t)
	const size = 3
	dir := t.TempDir()
	hosts, peers := map[string]*host{}, []Peer{}
	listeners := map[string]net.Listener{}
	for i := range size {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		id := fmt.Sprintf("%c", 'a'+i)
		listeners[id] = l
		peers = append(peers, Peer{ID: id, Addr: l.Addr().String()})
	}
	for id, l := range listeners {
		hosts[id] = startHost(t, dir, id, l, size)
		hosts[id].g.Saw(peers)
	}
	defer func() {
		for _, h := range hosts {
			h.kill()
		}
	}()
	leader := func() string {
		name := ""
		for _, h := range hosts {
			s := h.g.Status()
			if !s.InContact || name != "" && s.Leader != name {
				return ""
			}
			name = s.Leader
		}
		return name
	}
	testenv.Eventually(t, testenv.Patience, "all have votes", func() bool {
		return leader() != "" && hosts["b"].g.Status().Voters == size
	})
	// A stall of the machine can start an election at any moment, which fails a request, so retry.
	commit := func(h *host, data []byte) {
		testenv.Eventually(t, testenv.Patience, "an entry is committed and confirmed", func() bool {
			_, err := h.g.Propose(t.Context(), data)
			if err == nil {
				err = h.g.Confirm(t.Context())
			}
			if err != nil && !errors.Is(err, ErrNoQuorum) && !errors.Is(err, ErrUnknown) {
				t.Fatal(err)
			}
			return err == nil
		})
	}
	for i := range 20 {
		commit(hosts["b"], fmt.Append(nil, i))
	}
	var dead string
	testenv.Eventually(t, testenv.Patience, "one leader", func() bool {
		dead = leader()
		return dead != ""
	})
	hosts[dead].kill()
	delete(hosts, dead)
	testenv.Eventually(t, testenv.Patience, "another leader", func() bool { return hosts[leader()] != nil })
	for _, h := range hosts {
		commit(h, []byte("after"))
	}
}
