package netloop

import (
	"time"
	_ "unsafe" // for go:linkname
)

const (
	// yieldEvery is well below the 10 ms after which the runtime preempts a goroutine.
	yieldEvery = 4 * time.Millisecond
	// wakeEvery bounds how late a timer of an idle P can be. That is rare, as a thread that was woken keeps waiting for
	// timers. A wake-up at every yield would cost 2 % of the loop's CPU.
	wakeEvery = 50 * time.Millisecond
)

// goyield starts a new time slice and wakes no other thread. The runtime keeps it for such use: go.dev/issue/67401.
//
//go:linkname goyield runtime.goyield
func goyield()

// wakeIdleP has another thread run the timers of idle Ps, and then wait in the runtime's poller. The runtime relies on
// system calls and preemption for that, and a loop avoids both. It is kept for such use like goyield.
//
//go:linkname wakeIdleP runtime.wakep
func wakeIdleP()

// stayOnThread keeps a busy loop from being preempted. Preemption, like runtime.Gosched, often hands it to a thread on
// another core, where its cache is cold and another process may be running; that costs a tenth of its throughput.
func (l *Loop) stayOnThread() {
	if l.now-l.yielded >= yieldEvery {
		l.yielded = l.now
		goyield()
		if l.now-l.woken >= wakeEvery {
			l.woken = l.now
			wakeIdleP() // after the yield, during which the thread could steal the loop
		}
	}
}
