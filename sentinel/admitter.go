package sentinel

import (
	"context"
	"slices"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/sentinel/admission"
	"valkey/sentinel/ledger"
)

// admitter connects the pure admission controller to the sentinel: it classifies commands for the controller, and
// carries out the controller's effects. The sentinel's lock guards it.
type admitter struct {
	admission.Controller[*session.Client]
	s     *Sentinel
	timer *time.Timer
	// wakeAt is the time for which timer is set, or 0 if it is not set.
	wakeAt time.Duration
}

// kind classifies a command for the admission controller.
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
		if a.HasJustWoken(a.s.now()) && cl.SentinelID() == "" && slices.ContainsFunc(a.s.ledger.Primaries(), runsAlone) {
			return admission.Unchecked
		}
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

// runsAlone reports whether FORCE has chosen the server of p, and no other sentinel has returned to it.
func runsAlone(p *ledger.Primary) bool { return p.Sync.Set.IsChoice() && len(p.Watchers) == 1 }

// asksForAddress reports whether a command is one by which clients find their servers.
func asksForAddress(e *command.Entry[handler]) bool {
	switch e.FullName {
	case "sentinel|get-master-addr-by-name", "sentinel|get-primary-addr-by-name", "sentinel|master", "sentinel|primary",
		"sentinel|masters", "sentinel|primaries", "sentinel|replicas", "sentinel|slaves":
		return true
	}
	return false
}

// turnsAway reports whether to close the client's connection instead of answering its address query, because this
// sentinel is isolated. The client then tries the next sentinel. A query for all primaries is turned away only if the
// sentinel is isolated for every one of them.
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

// readsConsistently reports whether consistent-reads applies to cl. Other sentinels are exempt: they ask for this
// sentinel's local view, which matters most when it has no group.
func (s *Sentinel) readsConsistently(cl *session.Client) bool {
	return s.config.Sentinel.ConsistentReads && cl.SentinelID() == ""
}

// namesAddress reports whether the reply to a query would contain an address, which it does only if this sentinel
// watches the primary in question (or any, if the query names none).
func (a *admitter) namesAddress(args [][]byte) bool {
	if len(args) < 3 {
		return len(a.s.monitor.Names()) > 0
	}
	_, watched := a.s.monitor.Address(string(args[2]))
	return watched
}

// premature reports whether a command would be refused only because the sentinel group cannot decide yet. request is
// false for CKQUORUM, and true for commands that propose a log entry. Such a proposal needs no quorum of down reports:
// it is enough to be in contact with a leader, and for the ledger to know the primary.
func (a *admitter) premature(name string, request bool) bool {
	s := a.s
	if request && s.standing.InContact && s.ledger.Primary(name) != nil {
		return false
	}
	q, _ := s.monitor.Usable(name)
	return admission.LacksOnlyGroup(q, s.standing.Formed)
}

// step carries out the admission controller's effects: it releases held clients, queries the group and sets the timer.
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

// wake is the timer's callback: it lets the admission controller take its next step.
func (a *admitter) wake() {
	a.s.enter()
	defer a.s.leave()
	a.wakeAt = 0
	if !a.s.ended {
		a.step()
	}
}

// ask asks the group to confirm, as a read barrier, that every agreed entry is applied here. It reports the outcome to
// the admission controller, with question as the identifier.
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
