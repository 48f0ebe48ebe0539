package netloop

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestParkedLoopsServe makes the loops wait in the runtime's poller, with a single P that their clients need too.
func TestParkedLoopsServe(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	s := start(t, Config{Loops: 2, Park: true}, &echo{})
	for _, l := range s.Loops() {
		if l.parker == nil {
			t.Fatal("a loop does not park")
		}
	}
	for range 4 {
		c := dial(t, s)
		for range 100 {
			c.send("PING\r\n")
			c.expect("+PONG")
		}
	}
}

// TestBusyLoopParks gives a parker an event that stays ready forever, and checks that it still yields its P.
func TestBusyLoopParks(t *testing.T) {
	epfd, eventfd, err := newPoller()
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(epfd)
	defer unix.Close(eventfd)
	p, err := newParker(epfd, eventfd, make([]unix.EpollEvent, 1))
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	if !p.enter() {
		t.Fatal("the runtime's poller does not take the epoll")
	}
	for _, timeout := range []time.Duration{time.Hour, 0} {
		p.resumed = p.resumed.Add(-2 * busyMax)
		if n := p.wait(timeout); n != 1 || !p.parked {
			t.Errorf("timeout %v: %d events, parked %t", timeout, n, p.parked)
		}
	}
}

// TestOnlyAnIdleLoopParks checks that a busy loop does not park, and that an idle loop's timer ends its wait.
func TestOnlyAnIdleLoopParks(t *testing.T) {
	s, err := New(Config{}, &echo{})
	if err != nil {
		t.Fatal(err)
	}
	l := s.Loops()[0]
	defer s.handshakers[0].end()
	defer l.end()
	for _, c := range []struct {
		turns  [2]int
		parked bool
	}{{[2]int{0, 0}, true}, {[2]int{idleTurns + 1, 0}, false}, {[2]int{0, idleTurns + 1}, false}, {[2]int{1, 1}, true}} {
		l.turns = c.turns
		for i := range l.poll(time.Millisecond) {
			l.dispatch(&l.events[i])
		}
		if watched := l.parker.file != nil; watched != c.parked {
			t.Errorf("after %v turns: the runtime's poller watches the loop: %t", c.turns, watched)
		}
	}
}
