package sentinel

import (
	"context"
	"time"

	"valkey/internal/sockets"
	"valkey/internal/wake"
	"valkey/quorum"
	"valkey/sentinel/admission"
	"valkey/sentinel/monitor"
)

// Compile-time check that the process's ticker (see pulse) fires at least as often as the admission controller
// requires.
const _ = uint(admission.RunEvery - quorum.TickEvery)

// pulse drives all periodic work of the process from one ticker, because wake-ups are most of what an idle sentinel
// costs. The sentinel's lock guards it, except for ticks.
type pulse struct {
	s      *Sentinel
	ticker *sockets.Ticker
	// ticks forwards each tick of the ticker to the Raft group. Its capacity is 1, and a tick that finds it full is
	// dropped.
	ticks chan time.Time
	beats int64

	// timer fires at the monitor's exact deadline. It is set only in the last tick before that deadline, because the Go
	// runtime wakes an extra thread for each pending timer.
	timer *time.Timer
	// deadline is when the monitor must next be ticked, or 0 for never.
	deadline time.Duration
	// armed is set while timer is set to deadline.
	armed bool
}

func (p *pulse) open(s *Sentinel) (err error) {
	p.s, p.ticks = s, make(chan time.Time, 1)
	p.ticker, err = sockets.NewTicker(quorum.TickEvery)
	return err
}

// run calls beat on every tick until ctx ends.
func (p *pulse) run() {
	defer context.AfterFunc(p.s.ctx, p.ticker.Stop)()
	for p.ticker.Wait() {
		select {
		case p.ticks <- time.Now():
		default:
		}
		p.beat()
	}
}

func (p *pulse) beat() {
	s := p.s
	s.enter()
	defer s.leave()
	if s.ended {
		return
	}
	s.admitter.Running(s.now())
	s.admitter.step()
	s.releaseListeners()
	p.wakeAt(p.deadline)
	s.front.SampleRates(s.front.Now())
	p.beats++
	s.shardPorts.review()
	s.desks.beat(time.Duration(p.beats) * quorum.TickEvery)
	if p.beats%int64(time.Second/quorum.TickEvery) == 0 {
		s.front.ClientsCron(1)
		wake.Up(s.acquaintDue)
	}
}

// wakeAt schedules the monitor's next Tick for deadline, replacing any earlier schedule.
func (p *pulse) wakeAt(deadline time.Duration) {
	if p.armed && deadline == p.deadline {
		return
	}
	left := deadline - p.s.now()
	p.deadline, p.armed = deadline, deadline != 0 && left < quorum.TickEvery+beatSlack
	if p.armed {
		p.timer.Reset(max(left, 0))
	} else {
		p.timer.Stop()
	}
}

// beatSlack is how late a tick of the process's ticker may come without making the monitor miss its deadline.
const beatSlack = 20 * time.Millisecond

// expire is called by the timer at the monitor's deadline.
func (p *pulse) expire() {
	p.s.enter()
	defer p.s.leave()
	p.armed = false
	p.s.step(monitor.Tick{})
}
