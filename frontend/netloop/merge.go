package netloop

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Under a light load, waking another thread costs more than the requests that it serves. So the other loops then merge
// into loop 0: their goroutines sleep, their epolls are added to its epoll, and it runs their turns. Connections stay
// with their loops, and each loop still belongs to one goroutine at a time.

// merger is loop 0's state for running the other event loops on its own goroutine, which it does under a light load.
type merger struct {
	// invited asks the other loops to merge into loop 0. A loop does so by sending itself on the channel arrivals. Only
	// invited and arrivals are shared between goroutines.
	invited  atomic.Bool
	arrivals chan *Loop

	merged []*Loop
	gauge  loadGauge
}

// loadGauge decides when one thread is enough for all loops.
type loadGauge struct {
	light bool
	// since is the start of the current measuring window.
	since time.Duration
	// spent is the total busy time of all loops at the start of the window.
	spent time.Duration
}

// due reports whether the current measuring window is over. The window is short under a light load, so that merged
// loops separate quickly when the load rises, and merge slowly when it falls.
func (g *loadGauge) due(now time.Duration) bool {
	if g.light {
		return now-g.since >= partWindow
	}
	return now-g.since >= mergeWindow
}

// judge ends a measuring window, and sets g.light if the load during it was light. spent is the total busy time of all
// loops so far.
func (g *loadGauge) judge(now, spent time.Duration) {
	busy, elapsed := spent-g.spent, now-g.since
	if g.light {
		g.light = busy < elapsed/partBusyShare
	} else {
		g.light = busy < elapsed/mergeBusyShare
	}
	g.since, g.spent = now, spent
}

// merge hands this loop over to loop 0 if merger.invited is set, and blocks until loop 0 releases it or ends.
func (l *Loop) merge() {
	m, first := &l.server.merger, l.server.Loops()[0]
	if !m.invited.Load() || l.keepsThread {
		return
	}
	l.parker.leave()
	select {
	case m.arrivals <- l:
	default:
		return // The loop's next iteration tries again.
	}
	first.inbox.wake()
	select {
	case <-l.parted:
	case <-first.ended:
	}
}

// tendMerged runs after each iteration of loop 0. It runs an iteration of each loop that has merged into loop 0 under a
// light load, admits newly arrived loops, and releases all of them when the load rises.
func (l *Loop) tendMerged() {
	m, loops := &l.server.merger, l.server.Loops()
	if len(loops) == 1 {
		return
	}
	for _, other := range m.merged {
		other.turnMerged(l.now)
	}
	for len(m.arrivals) > 0 {
		l.admit(<-m.arrivals)
	}
	if m.gauge.due(l.now) {
		var spent time.Duration
		for _, each := range loops {
			spent += time.Duration(each.spent.Load())
		}
		m.gauge.judge(l.now, spent)
		m.invited.Store(m.gauge.light)
	}
	if !m.gauge.light {
		for _, other := range m.merged {
			_ = unix.EpollCtl(l.epfd, unix.EPOLL_CTL_DEL, other.epfd, nil) // It cannot fail, as admit has added it.
			other.parted <- struct{}{}
		}
		m.merged = m.merged[:0]
	}
}

// admit merges other into loop 0, by adding its epoll to loop 0's.
func (l *Loop) admit(other *Loop) {
	ev := unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(other.Index), Pad: int32(mergedEvent)}
	if err := unix.EpollCtl(l.epfd, unix.EPOLL_CTL_ADD, other.epfd, &ev); err != nil {
		l.server.warn("a loop keeps its own thread, which costs more under a light load", err)
		other.keepsThread = true
		other.parted <- struct{}{}
		return
	}
	l.server.merger.merged = append(l.server.merger.merged, other)
}

// turnMerged runs one iteration of a loop that has merged into loop 0, if it needs one.
func (l *Loop) turnMerged(now time.Duration) {
	l.inbox.waiting.Store(false)
	switch {
	case l.hasEvents:
		l.hasEvents = false
		l.countPoll()
		l.turn(sockets.Poll(l.epfd, l.events))
	case l.hasWork() || l.inbox.full.Load() || now >= l.nextSweep:
		l.turn(0)
	}
}

// maySleep reports whether Loop.maySleep holds for all merged loops, and no loop is waiting to be admitted.
func (m *merger) maySleep() bool {
	for _, l := range m.merged {
		if !l.maySleep() {
			return false
		}
	}
	return len(m.arrivals) == 0
}
