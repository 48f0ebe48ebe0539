package netloop

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// Under a light load, each further thread that waits and wakes costs more than the requests that it serves. So the
// other loops then merge into loop 0: their goroutines sleep, their epolls join its epoll, and it runs their turns.
// Connections stay with their loops, and each loop still belongs to one goroutine at a time.

// merger is loop 0's side of that.
type merger struct {
	// invited asks the other loops to merge, which they do through arrivals. Only these two fields are shared.
	invited  atomic.Bool
	arrivals chan *Loop

	merged []*Loop
	gauge  loadGauge
}

// loadGauge decides when one thread is enough for all loops.
type loadGauge struct {
	light bool
	since time.Duration // The present window began then.
	spent time.Duration // The loops had spent this long in their turns when it began.
}

// due reports whether the present window is over. Loops part quickly and merge slowly.
func (g *loadGauge) due(now time.Duration) bool {
	if g.light {
		return now-g.since >= partWindow
	}
	return now-g.since >= mergeWindow
}

// judge ends a window. spent is the time of all turns of all loops so far.
func (g *loadGauge) judge(now, spent time.Duration) {
	busy, elapsed := spent-g.spent, now-g.since
	if g.light {
		g.light = busy < elapsed/partBusyShare
	} else {
		g.light = busy < elapsed/mergeBusyShare
	}
	g.since, g.spent = now, spent
}

// merge lends the loop to loop 0 if that has asked for it, and returns when loop 0 has given it back.
func (l *Loop) merge() {
	m, first := &l.server.merger, l.server.Loops()[0]
	if !m.invited.Load() || l.keepsThread {
		return
	}
	l.parker.leave()
	select {
	case m.arrivals <- l:
	default:
		return // The next turn tries again.
	}
	first.inbox.wake()
	select {
	case <-l.parted:
	case <-first.ended:
	}
}

// tendMerged follows each turn of loop 0. It runs the turns that merged loops need, and lets loops come and go.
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

// admit has loop 0 watch another loop's epoll.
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

// turnMerged runs a turn of a merged loop, if it needs one.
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

// maySleep is Loop.maySleep for all merged loops, and for those that are about to be.
func (m *merger) maySleep() bool {
	for _, l := range m.merged {
		if !l.maySleep() {
			return false
		}
	}
	return len(m.arrivals) == 0
}
