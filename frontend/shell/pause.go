package shell

import (
	"os"
	"runtime"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Pause is a place at which the process can stop itself, until somebody continues it: for tests of what others do
// meanwhile.
type Pause struct {
	Log *Log
	on  atomic.Bool
}

// Set turns that on or off.
func (p *Pause) Set(on bool) { p.on.Store(on) }

// Here stops the process if that is wanted.
func (p *Pause) Here() {
	if !p.on.Load() {
		return
	}
	p.Log.Info().Msg("Suspending this process until it receives SIGCONT")
	runtime.LockOSThread() // a signal to the own thread is there when the call returns
	if err := unix.Tgkill(os.Getpid(), unix.Gettid(), unix.SIGSTOP); err != nil {
		p.Log.Warn().Err(err).Msg("The process cannot stop itself")
	}
	runtime.UnlockOSThread()
	p.Log.Info().Msg("Resumed by SIGCONT")
}
