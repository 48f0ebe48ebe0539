package netloop

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// TestTimersFireBesideABusyLoop checks that Go timers still fire when a parked event loop becomes busy on the very
// thread that was waiting for them. The load and the deadline are timerfds, because scheduling any other goroutine
// would run the overdue timers.
func TestTimersFireBesideABusyLoop(t *testing.T) {
	const busyAfter, dueAfter = 30 * time.Millisecond, 150 * time.Millisecond
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for name, park := range map[string]bool{"waiting in a system call": false, "parking": true} {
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

// TestSocketsAreServedBesideLongWork occupies every P of an idle process, and expects a goroutine whose descriptor is
// ready to run all the same. It uses raw system calls only, as any other would wake the runtime's monitor thread.
func TestSocketsAreServedBesideLongWork(t *testing.T) {
	for _, procs := range []int{1, 2} {
		for _, origin := range []string{"command", "goroutines of a command", "goroutines of a link"} {
			t.Run(fmt.Sprintf("%s on %d Ps", origin, procs), func(t *testing.T) {
				defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(procs))
				var served atomic.Bool
				var working sync.WaitGroup
				work := func() {
					if !spin(patience/4, &served) {
						t.Error("a goroutine whose descriptor is ready has not run")
					}
				}
				workOnEveryP := func() {
					for range procs {
						go func() {
							defer working.Done()
							work()
						}()
					}
				}
				handler := &echo{onGrow: workOnEveryP}
				if origin == "command" {
					handler.onGrow = work
				} else {
					// Add is called here, since raw system calls create no happens-before edge from the loop's goroutine to Wait.
					working.Add(procs)
				}
				c := dial(t, start(t, Config{Loops: 1}, handler))
				socket, err := sockets.NewTicker(50 * time.Millisecond)
				if err != nil {
					t.Fatal(err)
				}
				defer socket.Stop()
				socket.Wait() // Meanwhile the runtime's monitor thread falls asleep.
				request, reply := "GROW\r\n", "+OK"
				if origin == "goroutines of a link" {
					workOnEveryP()
					socket.Wait()
					request, reply = "PING\r\n", "+PONG"
				}
				if _, err := sockets.Quiet(c.Conn).Write([]byte(request)); err != nil {
					t.Fatal(err)
				}
				socket.Wait()
				served.Store(true)
				c.expect(reply)
				working.Wait()
			})
		}
	}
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
