package frontport

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/protocol/keep"
	"valkey/testenv"
)

// linkless is a fake server that supports kept sessions (which survive a failover) but not multiplexed links. It echoes
// its input, and hands a session back once it has read as many bytes as the field takes says. Like a real server, it
// keeps reading while its replies are queued.
type linkless struct {
	takes uint64
	// handOver is called before each hand-over.
	handOver func()
	resumed  atomic.Int64
}

func (s *linkless) handle(c net.Conn) {
	if !s.greet(c) {
		return
	}
	frames, written := make(chan []byte, 1<<16), make(chan struct{})
	go func() { // The goroutine ends when frames is closed.
		defer close(written)
		for b := range frames {
			_, _ = c.Write(b) // After a failed write, the client notices the missing bytes.
		}
	}()
	defer func() { <-written }()
	defer close(frames)
	point := keep.Progress{Flags: keep.LoggedIn}
	for buf := make([]byte, 64<<10); point.Taken < s.takes; {
		n, err := c.Read(buf[:min(uint64(len(buf)), s.takes-point.Taken)])
		if err != nil {
			return
		}
		point.Taken += uint64(n)
		frames <- point.Append(keep.AppendFrame(nil, keep.KindData, buf[:n]))
	}
	s.handOver()
	point.Flags |= keep.Moved
	frames <- point.Append(keep.AppendFrame(nil, keep.KindState, resp.AppendCommand(nil, "state")))
	_, _ = io.Copy(io.Discard, c)
}

func (s *linkless) greet(c net.Conn) bool {
	in := resp.NewReader(c)
	greeting, err := in.Read()
	if err != nil || greeting.Elems[2].Str == keep.Link {
		_, _ = io.WriteString(c, "-ERR unknown command\r\n")
		return false
	}
	if greeting.Elems[2].Str == keep.Resume {
		_, _ = io.WriteString(c, keep.OK)
		if state, err := in.Read(); err != nil || state.Elems[0].Str != "state" {
			return false
		}
		s.resumed.Add(1)
	}
	_, _ = io.WriteString(c, keep.OK)
	return true
}

// The client sends more than the sockets hold before it reads anything, so the hand-over is queued after unread
// replies.
func TestSessionMovesBetweenServersWithoutLinks(t *testing.T) {
	requests := make([]byte, 40<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(requests)
	var watcher atomic.Pointer[sentinel]
	second := &linkless{takes: uint64(len(requests))}
	successor := serve(t, second.handle)
	first := &linkless{takes: uint64(len(requests) / 2), handOver: func() { watcher.Load().name(successor) }}
	l := listen(t)
	watcher.Store(start(t, l, serve(t, first.handle), func(o *Options) { o.KeepSessions = true }))
	c := connect(t, l)
	if _, err := c.Write(requests); err != nil {
		t.Fatal(err)
	}
	replies, err := io.ReadAll(io.LimitReader(c, int64(len(requests))))
	if err != nil || !bytes.Equal(replies, requests) || second.resumed.Load() != 1 {
		t.Errorf("%d of %d bytes have come back, after %d moves: %v", len(replies), len(requests), second.resumed.Load(), err)
	}
}

// The client's hang-up is behind more requests than the sockets hold.
func TestClientThatLeavesBetweenServersIsNotResumed(t *testing.T) {
	first, second := &linkless{takes: 1}, &linkless{takes: 1 << 30}
	l, successor := listen(t), serve(t, second.handle)
	var isDemoted atomic.Bool
	first.handOver = func() { isDemoted.Store(true) }
	old := serve(t, func(c net.Conn) {
		if !isDemoted.Load() {
			first.handle(c)
		}
	})
	s := start(t, l, old, func(o *Options) { o.KeepSessions = true })
	c := connect(t, l)
	_, _ = io.WriteString(c, "a")
	expect(t, c, "a")
	_, err := c.Write(make([]byte, core.DetachedAheadMax*3/4))
	if err := errors.Join(err, c.CloseWrite()); err != nil {
		t.Fatal(err)
	}
	awaitDelivery(t, c)
	s.name(successor)
	if replies, _ := io.ReadAll(c); len(replies) > 0 {
		t.Errorf("the successor has answered %d bytes", len(replies))
	}
}

func TestFirstClientOfABusyPrimaryMaySendAndClose(t *testing.T) {
	t.Parallel()
	server := &linkless{takes: 1 << 30}
	var busy sync.Once
	primary := serve(t, func(c net.Conn) {
		busy.Do(func() { time.Sleep(2 * dialMax) }) //nolint:forbidigo // The delay is the fault, and awaits nothing.
		server.handle(c)
	})
	l := listen(t)
	start(t, l, primary, func(o *Options) {
		o.KeepSessions = true
		o.Standby = func() bool { return true } // No client is taken before the primary is known.
	})
	c := connect(t, l)
	_, err := io.WriteString(c, "a")
	if err := errors.Join(err, c.CloseWrite()); err != nil {
		t.Fatal(err)
	}
	expect(t, c, "a")
}

// awaitDelivery waits until the peer's socket has received all that c has sent, its FIN included.
func awaitDelivery(t *testing.T, c *net.TCPConn) {
	t.Helper()
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, patience, "the requests are delivered", func() (delivered bool) {
		_ = raw.Control(func(fd uintptr) {
			unsent, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
			delivered = err == nil && unsent == 0
		})
		return delivered
	})
}
