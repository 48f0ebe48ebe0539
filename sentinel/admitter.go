package sentinel

import (
	"context"
	"slices"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/sentinel/admission"
)

// admitter is the shell of the admission controller: it sorts commands into kinds, and carries out its effects. The
// lock guards it.
type admitter struct {
	admission.Controller[*session.Client]
	s      *Sentinel
	timer  *time.Timer
	wakeAt time.Duration // the timer is set to; 0: it is not
}

// kind is what a command is to the admission controller.
func (a *admitter) kind(cl *session.Client, e *command.Entry[handler], args [][]byte) admission.Kind {
	switch {
	case e == nil:
		return admission.Other
	case e.Flags.Has(command.MayReplicate):
		return admission.Write
	case a.s.front.MustAuthenticate(cl):
		return admission.Other
	}
	if asksForAddress(e) {
		if a.s.readsConsistently(cl) && a.namesAddress(args) {
			return admission.Confirmed
		}
		return admission.Address
	}
	switch e.FullName {
	case "info", "sentinel|local":
		return admission.Address
	case "sentinel|ckquorum", "sentinel|failover", "sentinel|pause", "sentinel|resume":
		if len(args) > 2 && a.premature(string(args[2]), e.Name != "ckquorum") {
			return admission.Premature
		}
	}
	return admission.Other
}

// asksForAddress reports whether a command is one by which clients find their servers.
func asksForAddress(e *command.Entry[handler]) bool {
	switch e.FullName {
	case "sentinel|get-master-addr-by-name", "sentinel|get-primary-addr-by-name", "sentinel|master", "sentinel|primary",
		"sentinel|masters", "sentinel|primaries", "sentinel|replicas", "sentinel|slaves":
		return true
	}
	return false
}

// turnsAway reports whether an isolated sentinel closes a client's connection, so that it tries the next sentinel. A
// query for all primaries is answered while any of them serves.
func (s *Sentinel) turnsAway(cl *session.Client, e *command.Entry[handler], args [][]byte) bool {
	m := s.monitor
	if !s.closesWhenIsolated() || !asksForAddress(e) || cl.SentinelID() != "" {
		return false
	}
	if len(args) > 2 {
		return m.Isolated(string(args[2]))
	}
	names := m.Names()
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !m.Isolated(name) })
}

// readsConsistently reports whether consistent-reads applies to a client. Other sentinels ask for this one's
// own view, which matters most when it has no group.
func (s *Sentinel) readsConsistently(cl *session.Client) bool {
	return s.config.Sentinel.ConsistentReads && cl.SentinelID() == ""
}

// namesAddress reports whether a query is about anything that is watched.
func (a *admitter) namesAddress(args [][]byte) bool {
	if len(args) < 3 {
		return len(a.s.monitor.Names()) > 0
	}
	_, watched := a.s.monitor.Address(string(args[2]))
	return watched
}

// premature reports whether CKQUORUM, or a request for an entry, would be refused for want of the group alone. A
// request needs no reports, so a leader that knows the primary is enough.
func (a *admitter) premature(name string, request bool) bool {
	s := a.s
	if request && s.standing.InContact && s.ledger.Primary(name) != nil {
		return false
	}
	q, _ := s.monitor.Usable(name)
	return admission.LacksOnlyGroup(q, s.standing.Formed)
}

// step carries out what the admission controller wants done.
func (a *admitter) step() {
	now := a.s.now()
	e := a.Step(now)
	for _, cl := range e.Release {
		cl.Block = nil
		cl.Link.Notify()
	}
	if e.Ask != 0 {
		a.ask(e.Ask)
	}
	if e.Wake != 0 && e.Wake != a.wakeAt {
		a.wakeAt = e.Wake
		a.timer.Reset(e.Wake - now)
	}
}

// wake is the timer's function.
func (a *admitter) wake() {
	a.s.enter()
	defer a.s.leave()
	a.wakeAt = 0
	if !a.s.ended {
		a.step()
	}
}

// ask has the group confirm that all that is agreed is applied here.
func (a *admitter) ask(question uint64) {
	a.s.inGroup(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, admission.ConfirmMax)
		defer cancel()
		return a.s.group.Confirm(ctx)
	}, func(err error) {
		a.Answered(a.s.now(), question, err == nil)
		if !a.s.ended {
			a.step()
		}
	})
}
