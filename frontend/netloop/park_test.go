package netloop

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// TestParkedLoopsServe has loops wait in the runtime's poller, on the one P that their clients need too.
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

// TestBusyLoopParks gives a parker an event that never goes away: it has to leave its P all the same.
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
	for _, block := range []bool{true, false} {
		p.resumed = p.resumed.Add(-2 * busyMax)
		if n := p.wait(block); n != 1 || !p.parked {
			t.Errorf("block %t: %d events, parked %t", block, n, p.parked)
		}
	}
}
