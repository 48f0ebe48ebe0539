package netloop

import (
	"time"
	_ "unsafe" // for go:linkname
)

const (
	// yieldEvery is well below the 10 ms after which the runtime preempts a goroutine.
	yieldEvery = 4 * time.Millisecond
	// wakeEvery bounds the delay of a timer on an idle P. Delays are rare, as a woken thread keeps waiting for timers.
	// A wake-up at every yield would cost 2 % of the loop's CPU.
	wakeEvery = 50 * time.Millisecond
)

// goyield starts a new time slice and wakes no other thread. The runtime keeps it for such use: go.dev/issue/67401.
//
//go:linkname goyield runtime.goyield
func goyield()

// wakeIdleP wakes a thread, which runs the timers of idle Ps and then blocks in the runtime's poller. The runtime does
// this at system calls and preemptions, both of which a loop avoids. go.dev/issue/67401 covers it as well.
//
//go:linkname wakeIdleP runtime.wakep
func wakeIdleP()

// stayOnThread keeps a busy loop from being preempted. Preemption, like runtime.Gosched, often hands it to a thread on
// another core, where its cache is cold and another process may be running; that costs a tenth of its throughput.
func (l *Loop) stayOnThread() {
	if l.now-l.yielded >= yieldEvery {
		l.yielded = l.now
		goyield()
		if l.now-l.lastWake >= wakeEvery {
			l.lastWake = l.now
			wakeIdleP() // after the yield, during which the thread could steal the loop
		}
	}
}
