package sockets

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// The settings of the pacer. A loop pauses to let requests accumulate if it was busy for 1/paceBusyShare of the last
	// paceWindow. The pause is 1/paceRoundShare of the time in which every active connection is served once, and at most
	// pauseMax. A pause below pauseMin gains nothing, and is skipped.
	paceWindow     = time.Millisecond
	paceBusyShare  = 3
	paceRoundShare = 12
	pauseMin       = 20 * time.Microsecond
	pauseMax       = 50 * time.Microsecond
)

// PaceMark is kept by each connection: the number of the Pacer's window in which it last had an event.
type PaceMark uint32

// Pacer delays a busy loop briefly, so that requests accumulate. A loop that is faster than its clients finds only one
// or two of them ready at each poll. It pays for a sleep and a wake-up each time, and so do the clients, whose replies
// come one by one. After a short pause the loop finds a dozen instead. Network cards moderate their interrupts for the
// same reason.
//
// The pause is a small fraction of the interval at which each client is served anyway, so clients do not notice it. A
// loop with a single client, or with time to spare, never pauses.
type Pacer struct {
	// Measurements of the current window.
	begun  time.Duration
	busy   time.Duration // time spent in turns, not waiting
	turns  int           // number of times that a connection had an event
	conns  int           // number of distinct connections that had an event
	window PaceMark      // the window's number

	crowd int           // conns of the previous window
	pause time.Duration // the pause computed from the previous window; 0 for none
}

// Serve records in the current window's statistics that the connection with this mark has something to read.
func (p *Pacer) Serve(mark *PaceMark) {
	p.turns++
	if *mark != p.window {
		*mark = p.window
		p.conns++
	}
}

// End records a turn of the loop that lasted for took and ended at now. At the end of a window it computes the next
// pause.
func (p *Pacer) End(now, took time.Duration) {
	p.busy += took
	elapsed := now - p.begun
	if elapsed < paceWindow {
		return
	}
	p.pause = 0
	if elapsed < 2*paceWindow && p.busy >= elapsed/paceBusyShare {
		// Each connection is served once every elapsed × conns / turns.
		round := elapsed * time.Duration(p.conns) / time.Duration(max(p.turns, 1))
		if pause := min(round/paceRoundShare, pauseMax); pause >= pauseMin {
			p.pause = pause
		}
	}
	p.crowd = p.conns
	*p = Pacer{begun: now, window: p.window + 1, crowd: p.crowd, pause: p.pause}
}

// Wait sleeps for the current pause, if the last turn served at most a quarter of the active connections.
func (p *Pacer) Wait(served int) (hasSlept bool) {
	if p.pause == 0 || served == 0 || served > p.crowd/4 {
		return false
	}
	// By default the kernel adds 50 µs of slack to a short sleep. The setting is per thread, and the loop may have moved
	// to another thread, so it is set every time.
	_, _, _ = unix.RawSyscall6(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, 1, 0, 0, 0, 0)
	ts := unix.NsecToTimespec(int64(p.pause))
	_, _, _ = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&ts)), 0, 0) // a signal may cut it short
	return true
}
