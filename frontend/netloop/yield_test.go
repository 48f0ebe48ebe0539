package netloop

import (
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// TestTimersFireBesideABusyLoop has a parked loop turn busy on the thread that was waiting for the runtime's timers.
// Any other goroutine would rescue them, so the load and the deadline come from timers of the kernel.
func TestTimersFireBesideABusyLoop(t *testing.T) {
	const busyAfter, dueAfter = 30 * time.Millisecond, 150 * time.Millisecond
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for name, park := range map[string]bool{"keeping its P": false, "parking": true} {
		t.Run(name, func(t *testing.T) {
			load, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC)
			if err != nil {
				t.Fatal(err)
			}
			defer unix.Close(load)
			deadline, err := sockets.NewTicker(patience)
			if err != nil {
				t.Fatal(err)
			}
			defer deadline.Stop()
			s := start(t, Config{Loops: 1, Park: park}, &echo{onOpen: func(*Conn) []byte {
				onAnotherP(func() { time.AfterFunc(dueAfter, deadline.Stop) })
				sockets.SetTimer(load, busyAfter)
				return nil
			}})
			if err := epollAdd(s.Loops()[0].epfd, load, unix.EPOLLIN, timerEvent); err != nil { // never read, so always ready
				t.Fatal(err)
			}
			dial(t, s)
			if deadline.Wait() {
				t.Errorf("a timer of %v has not fired within %v", dueAfter, patience)
			}
		})
	}
}

// onAnotherP keeps the caller's P busy until do has run and the P that ran it has had time to fall idle.
func onAnotherP(do func()) {
	var done atomic.Bool
	go func() {
		do()
		done.Store(true)
	}()
	for !done.Load() { //nolint:revive // waiting in any other way would give the P up
	}
	for begun := time.Now(); time.Since(begun) < 2*time.Millisecond; { //nolint:revive // likewise
	}
}
