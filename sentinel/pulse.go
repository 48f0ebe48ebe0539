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

// The admission controller must hear of every beat.
const _ = uint(admission.RunEvery - quorum.TickEvery)

// pulse times all periodic work of the process by one beat, as wake-ups are most of what an idle sentinel costs. The
// lock guards it, but for the channel.
type pulse struct {
	s      *Sentinel
	ticker *sockets.Ticker
	ticks  chan time.Time // of one, for the group's log; a beat that finds it full is dropped
	beats  int64

	// The monitor's deadline is kept exactly. Its timer is set only in the last beat before it, because the runtime
	// wakes an extra thread for each timer that it sees coming.
	timer    *time.Timer
	deadline time.Duration // 0: none
	armed    bool          // the timer is set to deadline
}

func (p *pulse) open(s *Sentinel) (err error) {
	p.s, p.ticks = s, make(chan time.Time, 1)
	p.ticker, err = sockets.NewTicker(quorum.TickEvery)
	return err
}

// run beats until ctx ends.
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
	if p.beats%int64(time.Second/quorum.TickEvery) == 0 {
		s.front.ClientsCron(1)
		wake.Up(s.acquaintDue)
	}
}

// wakeAt has the monitor ticked at a time, and not at the one before.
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

// beatSlack is how late a beat may come without delaying the monitor.
const beatSlack = 20 * time.Millisecond

// expire is the timer's function.
func (p *pulse) expire() {
	p.s.enter()
	defer p.s.leave()
	p.armed = false
	p.s.step(monitor.Tick{})
}
