package netloop

import (
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// TestTimersFireBesideABusyLoop makes a parked loop busy on the thread that was waiting for the runtime's timers.
// The load and the deadline are timerfds, because scheduling any other goroutine would run the overdue timers.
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

// TestSocketsAreServedBesideALongCommand runs a command in a parked loop, on the thread that was polling.
// The test uses raw system calls only, as any other would wake the runtime's monitor thread.
func TestSocketsAreServedBesideALongCommand(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	var served atomic.Bool
	c := dial(t, start(t, Config{Loops: 1}, &echo{onGrow: func() {
		if !spin(patience/4, &served) {
			t.Error("a goroutine whose descriptor is ready has not run")
		}
	}}))
	socket, err := sockets.NewTicker(50 * time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Stop()
	socket.Wait()
	if _, err := sockets.Quiet(c.Conn).Write([]byte("GROW\r\n")); err != nil {
		t.Fatal(err)
	}
	socket.Wait()
	served.Store(true)
	c.expect("+OK")
}

// onAnotherP keeps the caller's P busy until do has run and the P that ran it has had time to fall idle.
func onAnotherP(do func()) {
	var done atomic.Bool
	go func() {
		do()
		done.Store(true)
	}()
	spin(patience, &done)
	spin(2*time.Millisecond, new(atomic.Bool))
}

// spin waits for a flag without giving the P up, and reports whether it was set in time.
func spin(limit time.Duration, flag *atomic.Bool) bool {
	for begun := time.Now(); time.Since(begun) < limit; {
		if flag.Load() {
			return true
		}
	}
	return false
}
