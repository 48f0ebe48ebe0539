package server

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	pulsePeriod = 50 * time.Millisecond
	// A pulse is missed if it takes missedAfter, in which the process has run for less than 1/starvedParts of the time. A
	// cgroup's throttling, with its period of 100 ms, stays below that, and a busy process runs.
	missedAfter  = 3 * pulsePeriod
	starvedParts = 10
	// missedMin pulses in a row tell starvation from a single stall.
	missedMin = 3
)

// pulse notices that the process gets almost no CPU time, as on a machine that swaps. Such a server is never silent for
// long, yet serves next to nothing.
type pulse struct {
	// starved is the last result of starvation.add.
	starved atomic.Int64
	stop    context.CancelFunc
}

// setRunning starts or stops the pulse. The calls alternate.
func (p *pulse) setRunning(on bool, w *workers) {
	if !on {
		p.stop()
		return
	}
	var running context.Context
	running, p.stop = context.WithCancel(context.Background())
	w.Go(func(server context.Context) {
		defer p.starved.Store(0)
		var s starvation
		for running.Err() == nil && server.Err() == nil {
			began, used := time.Now(), cpuTime()
			time.Sleep(pulsePeriod)
			p.starved.Store(int64(s.add(time.Since(began), cpuTime()-used)))
		}
	})
}

func (p *pulse) starvedFor() time.Duration { return time.Duration(p.starved.Load()) }

func (p *pulse) isStarved() bool { return p.starvedFor() > 0 }

// cpuTime returns how long the process has run.
func cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // Every Linux has this clock.
	return time.Duration(t.Nano())
}

// starvation is a run of missed pulses.
type starvation struct {
	missed int
	lasts  time.Duration
}

// add records a pulse, and returns how long the process has starved, or 0.
func (s *starvation) add(took, ran time.Duration) time.Duration {
	if took < missedAfter || ran >= took/starvedParts {
		*s = starvation{}
		return 0
	}
	s.missed++
	s.lasts += took
	if s.missed < missedMin {
		return 0
	}
	return s.lasts
}
