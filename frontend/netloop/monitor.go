package netloop

import (
	"context"
	"time"

	"golang.org/x/sys/unix"
)

// The Go runtime's monitor thread preempts goroutines, and polls the network while every P is busy. It falls asleep
// when all Ps are idle, and wakes only for an ordinary system call or for the next timer. Work that starts from the
// runtime's poller and makes only raw calls, as those of package sockets are, would therefore run unpreempted for as
// long as it likes. This file keeps that from happening.

// monitorSleepMax bounds how long any work in the process can go unpreempted. Each expiry costs an idle process about
// five thread wake-ups.
const monitorSleepMax = 500 * time.Millisecond

// boundMonitorSleep keeps a timer pending until ctx ends.
func boundMonitorSleep(ctx context.Context) {
	ticker := time.NewTicker(monitorSleepMax)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// wakeMonitor wakes the Go runtime's monitor thread (sysmon) with an ordinary system call. The thread then stays awake
// until every P is idle again.
func wakeMonitor() { _, _, _ = unix.Syscall(unix.SYS_GETPID, 0, 0, 0) }
