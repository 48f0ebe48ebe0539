package strict

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/clock"
)

// sinceBoot is the time since the machine started. Unlike Go's monotonic clock it runs while Linux has suspended the
// machine. A hypervisor that pauses its guest may stop it, along with the wall clock. The lease then outlasts the
// pause, and allows stale reads. Writes stay safe, as they wait for the replicas.
func sinceBoot() time.Duration { return machineClock.now() }

var machineClock = bootClock{read: clock.Read, ask: askBootTime}

func askBootTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // configure has checked that this clock exists.
	return time.Duration(t.Nano())
}

// bootClock derives CLOCK_BOOTTIME, for which Go needs a system call, from the monotonic clock, for which it needs
// none. The two differ by the time spent suspended. A suspend also moves the wall clock away from the monotonic one,
// so the kernel is asked again whenever that happens.
type bootClock struct {
	read func() clock.Reading
	ask  func() time.Duration
	base atomic.Pointer[bootReading]
}

// bootReading is what all three clocks showed, within bootErrorMax of each other.
type bootReading struct {
	clock.Reading
	boot time.Duration
}

// bootErrorMax bounds the error of a bootReading, and the suspend that goes unnoticed.
const bootErrorMax = 20 * time.Microsecond

func (c *bootClock) now() time.Duration {
	before := c.read()
	if base := c.base.Load(); base != nil && before.Jump(base.Reading).Abs() <= bootErrorMax {
		return base.boot + before.Sub(base.Reading)
	}
	boot := c.ask()
	if after := c.read(); after.Sub(before)+after.Jump(before).Abs() <= bootErrorMax {
		c.base.Store(&bootReading{after, boot})
	}
	return boot
}
