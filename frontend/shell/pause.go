package shell

import (
	"os"
	"runtime"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Pause is a point at which the process can stop itself until it gets SIGCONT. Tests use it to observe what other
// processes do meanwhile.
type Pause struct {
	Log *Log
	on  atomic.Bool
}

// Set enables or disables the pause.
func (p *Pause) Set(on bool) { p.on.Store(on) }

// Here suspends the process until it gets SIGCONT, if the pause is enabled.
func (p *Pause) Here() {
	if !p.on.Load() {
		return
	}
	p.Log.Info().Msg("Suspending this process until it receives SIGCONT")
	runtime.LockOSThread() // A signal sent to the calling thread takes effect before Tgkill returns.
	if err := unix.Tgkill(os.Getpid(), unix.Gettid(), unix.SIGSTOP); err != nil {
		p.Log.Warn().Err(err).Msg("The process cannot stop itself")
	}
	runtime.UnlockOSThread()
	p.Log.Info().Msg("Resumed by SIGCONT")
}
