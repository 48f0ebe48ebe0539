package sentinel

import (
	"context"
	"slices"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
)

const (
	gapMax      = 250 * time.Millisecond // in which the loops run at least once, or this sentinel may be behind
	lookEvery   = 100 * time.Millisecond // at which they do
	catchUpMax  = 500 * time.Millisecond // for which answers are held back
	catchUpNext = 50 * time.Millisecond  // between two tries to catch up
	formingMax  = 3 * time.Second / 2    // in which sentinels that have met form their group
)

// gate holds back answers that name an address while this sentinel may not know the present one: when its process
// begins in a group, and when it has stood still. It opens when the group has confirmed, since then, that all that is
// agreed is applied here; or after catchUpMax, for a sentinel in a minority answers what it knows. The lock guards it.
//
// CKQUORUM and FAILOVER are held in the same list for another reason: see awaitsGroup.
type gate struct {
	looked time.Time // the loops ran last; zero: not yet
	round  uint64    // counts the times that it was shut
	shut   bool
	held   []*session.Client

	groupDue time.Time // until which operators' commands wait for the group: see awaitsGroup
	retrying bool      // those that do are about to be tried again
}

// addresses are the commands whose answers clients go by.
var addresses = []string{
	"sentinel|get-master-addr-by-name", "sentinel|get-primary-addr-by-name", "sentinel|master", "sentinel|masters",
	"sentinel|primary", "sentinel|primaries", "sentinel|replicas", "sentinel|slaves", "info",
}

// holds reports whether a command has to wait.
func (g *gate) holds(e *command.Entry[handler]) bool {
	return g.shut && e != nil && slices.Contains(addresses, e.FullName)
}

// expectGroup notes that the group is likely to be back, or to form, within d.
func (g *gate) expectGroup(d time.Duration) {
	if due := time.Now().Add(d); due.After(g.groupDue) {
		g.groupDue = due
	}
}

// awaitsGroup reports whether CKQUORUM or FAILOVER has to wait. Valkey accepts both as soon as enough sentinels answer;
// a group takes a moment longer to form, to learn of a primary or to elect a leader. They wait for that moment only: a
// lasting fault is reported without delay.
func (s *Sentinel) awaitsGroup(cl *session.Client, e *command.Entry[handler], args [][]byte) bool {
	g := &s.gate
	if e == nil || e.FullName != "sentinel|ckquorum" && e.FullName != "sentinel|failover" || len(args) < 3 ||
		s.front.MustAuthenticate(cl) || !time.Now().Before(g.groupDue) {
		return false
	}
	name := string(args[2])
	u, _ := s.monitor.Usable(name)
	ready := u.Group || e.FullName == "sentinel|failover" && s.standing.InContact && s.ledger.Primary(name) != nil
	alone := u.Usable == 1 && !s.standing.Formed
	if ready || alone || !u.Quorum || !u.Majority {
		return false
	}
	if !g.retrying {
		g.retrying = true
		time.AfterFunc(catchUpNext, s.retryHeld)
	}
	return true
}

// retryHeld has the held commands looked at again.
func (s *Sentinel) retryHeld() {
	s.enter()
	defer s.leave()
	if s.gate.retrying = false; !s.ended {
		s.gate.release()
	}
}

// hold keeps a client whose command was postponed.
func (g *gate) hold(r *netloop.Round, i int, cl *session.Client) {
	r.Postpone(i)
	cl.Block = &session.Block{Kind: session.BlockPostponed}
	g.held = append(g.held, cl)
}

// look notices that the process has stood still: stopped, starved, or paused with its machine while the clock went on.
func (s *Sentinel) look(now time.Time) {
	g := &s.gate
	gap := now.Sub(g.looked)
	if g.looked.IsZero() {
		gap = 0
	}
	g.looked = now
	if gap > gapMax {
		s.shutGate()
	}
}

// shutGate holds answers back until this sentinel has caught up. What is agreed nowhere cannot be behind.
func (s *Sentinel) shutGate() {
	if !s.group.Status().Formed {
		return
	}
	g := &s.gate
	g.round++
	g.shut = true
	round := g.round
	s.reach(round)
	time.AfterFunc(catchUpMax, func() { s.openGate(round) })
}

// reach asks the group to confirm what is applied here, again and again while the gate is shut.
func (s *Sentinel) reach(round uint64) {
	s.inGroup(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, catchUpMax)
		defer cancel()
		return s.group.Confirm(ctx)
	}, func(err error) {
		switch {
		case s.gate.round != round || !s.gate.shut || s.ended:
		case err == nil:
			s.gate.open()
		default:
			time.AfterFunc(catchUpNext, func() { s.reachAgain(round) })
		}
	})
}

func (s *Sentinel) reachAgain(round uint64) {
	s.enter()
	defer s.leave()
	if s.gate.round == round && s.gate.shut && !s.ended {
		s.reach(round)
	}
}

// openGate ends the waiting of a time that the gate was shut.
func (s *Sentinel) openGate(round uint64) {
	s.enter()
	defer s.leave()
	if s.gate.round == round && !s.ended {
		s.gate.open()
	}
}

// open lets answers go.
func (g *gate) open() {
	g.shut = false
	g.release()
}

// release has the held clients send their commands through the gate again.
func (g *gate) release() {
	for _, cl := range g.held {
		cl.Block = nil
		cl.Link.Notify()
	}
	g.held = nil
}

// forget drops a client that has gone.
func (g *gate) forget(cl *session.Client) {
	g.held = slices.DeleteFunc(g.held, func(held *session.Client) bool { return held == cl })
}
