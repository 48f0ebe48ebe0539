package virtual

import "time"

// Process is a simulated process, which can be killed, restarted and suspended.
type Process struct {
	World *World
	// Up is set while the process exists.
	Up bool
	// Stopped is set while the process is suspended, as by SIGSTOP.
	Stopped bool

	// life is incremented whenever the process starts or ends. An event that was scheduled under an earlier value is
	// dropped.
	life int
	// waiting queues the events that arrive while the process is suspended.
	waiting []func()
}

// Alive tells whether the process exists and is not suspended.
func (p *Process) Alive() bool { return p.Up && !p.Stopped }

// Begin starts the process, ending it first if it is running.
func (p *Process) Begin() {
	p.End()
	p.Up = true
}

// End kills the process, and drops all of its pending events.
func (p *Process) End() {
	p.Up = false
	p.Stopped = false
	p.waiting = nil
	p.life++
}

// Stop suspends the process, as SIGSTOP does.
func (p *Process) Stop() { p.Stopped = p.Up }

// Resume continues a suspended process, and runs the events that were queued meanwhile. One of them may suspend it
// again.
func (p *Process) Resume() {
	p.Stopped = false
	for len(p.waiting) > 0 && p.Alive() {
		f := p.waiting[0]
		p.waiting = p.waiting[1:]
		f()
	}
}

// Do runs f in the process: now, or on Resume if it is suspended. f is dropped if the process is down or ends first.
func (p *Process) Do(f func()) {
	switch {
	case !p.Up:
	case p.Stopped:
		p.waiting = append(p.waiting, f)
	default:
		f()
	}
}

// First schedules f to run before anything else when the suspended process resumes.
func (p *Process) First(f func()) { p.waiting = append([]func(){f}, p.waiting...) }

// After schedules f to run in the process after d, unless the process ends first.
func (p *Process) After(d time.Duration, f func()) {
	life := p.life
	p.World.After(d, func() {
		if p.life == life {
			p.Do(f)
		}
	})
}

// Every runs f every d until the process ends, starting after a random part of d. A suspended process makes up for all
// missed runs with a single late one.
func (p *Process) Every(d time.Duration, f func()) {
	var again func()
	again = func() {
		f()
		p.After(d, again)
	}
	p.After(p.World.Between(0, d), again)
}
