package waiting

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/engine/state"
)

// Actions is a set of the command classes that a pause blocks. Data changes that come from no command are blocked by
// package change instead.
type Actions uint8

// The actions of a pause.
const (
	// Writes holds back the commands that may change or publish something.
	Writes Actions = 1 << iota
	// All holds back every command.
	All
	// slotWrites holds back the commands that may write to Pauses.slots.
	slotWrites
)

// Reason is why there is a pause. Each reason has a separate pause, and an action is held back if any pause holds it.
type Reason uint8

// The reasons of a pause.
const (
	ByClient Reason = iota
	ForShutdown
	ForFailover
	forSlots
	reasons
)

var reasonNames = [reasons]string{
	"client_pause", "shutdown_in_progress", "failover_in_progress", "slot_migration_in_progress",
}

// Pauses are the pauses in force. state.Paused is set while actions is not empty.
type Pauses struct {
	clock  *session.Clock
	states *state.Register

	by [reasons]pause
	// actions is the union over all pauses, including expired ones that Holds has yet to remove.
	actions Actions
	// slots are the slots that PauseSlots has paused. They matter only while that pause lasts.
	slots slot.Set
	// demoting is true while writers wait instead of getting READONLY. It implies that actions has Writes.
	demoting bool
	// recheck is true if postponed commands have to be admitted again, even though a pause continues.
	recheck bool
}

type pause struct {
	// actions is empty if there is no pause.
	actions Actions
	// until is the time at which the pause ends.
	until clock.Instant
}

// NewPauses returns the state without a pause.
func NewPauses(now *session.Clock, states *state.Register) *Pauses {
	return &Pauses{clock: now, states: states}
}

// PauseClients is CLIENT PAUSE. It never shortens or weakens an earlier CLIENT PAUSE.
func (p *Pauses) PauseClients(untilMs clock.Instant, all bool) {
	actions := Writes
	if all || p.Holds(All) && p.by[ByClient].actions&All != 0 {
		actions = All
	}
	p.start(ByClient, untilMs, actions)
}

// PauseWrites holds writes back until End.
func (p *Pauses) PauseWrites(r Reason) { p.start(r, clock.Never, Writes) }

// PauseSlots holds back the writers of some slots until a time. It replaces the previous set of slots.
func (p *Pauses) PauseSlots(slots slot.Set, untilMs clock.Instant) {
	if slots == p.slots && untilMs == p.by[forSlots].until {
		return
	}
	p.slots = slots
	p.End(forSlots)
	if !slots.Empty() {
		p.start(forSlots, untilMs, slotWrites)
	}
}

func (p *Pauses) start(r Reason, untilMs clock.Instant, actions Actions) {
	p.by[r] = pause{actions, max(p.by[r].until, untilMs)}
	p.actions |= actions
	p.states.Set(state.Paused, true)
}

// End ends the pause for a reason.
func (p *Pauses) End(r Reason) {
	was := p.actions
	p.by[r], p.actions = pause{}, 0
	for _, other := range p.by {
		p.actions |= other.actions
	}
	p.states.Set(state.Paused, p.actions != 0)
	p.demoting = p.demoting && p.actions&Writes != 0
	// Recheck postponed commands only if the paused actions have changed. While another pause still blocks writes, a
	// server that has become a replica must not answer READONLY yet.
	p.recheck = p.recheck || p.actions != was
}

// Recheck schedules another admission of the postponed commands after this batch, even during a pause.
func (p *Pauses) Recheck() { p.recheck = true }

// HoldWriters keeps paused writers waiting until the current pause ends, even if the server becomes a replica.
// Otherwise they would get READONLY, since that is checked before the pause.
func (p *Pauses) HoldWriters() { p.demoting = p.Holds(Writes) }

// HoldsWriters reports whether HoldWriters is in effect.
func (p *Pauses) HoldsWriters() bool { return p.demoting && p.Holds(Writes) }

// Holds reports whether any of the actions is held back now. It removes the pauses that have expired.
func (p *Pauses) Holds(a Actions) bool {
	if p.actions&a == 0 {
		return false
	}
	for r, each := range p.by {
		if each.actions != 0 && p.clock.Now() >= each.until {
			p.End(Reason(r))
		}
	}
	return p.actions&a != 0
}

// Has reports whether there is a pause with the reason r.
func (p *Pauses) Has(r Reason) bool { return p.by[r].actions != 0 }

// HoldsCommand reports whether a command with these flags has to wait, whatever its keys.
func (p *Pauses) HoldsCommand(flags command.Flag) bool {
	return p.Holds(All) || flags&(command.Write|command.MayReplicate) != 0 && p.Holds(Writes)
}

// HoldsAnySlot reports whether PauseSlots is in effect.
func (p *Pauses) HoldsAnySlot() bool { return p.Holds(slotWrites) }

// HoldsSlot reports whether PauseSlots holds back the writers of a slot.
func (p *Pauses) HoldsSlot(n int) bool { return p.HoldsAnySlot() && p.slots.Has(n) }

// Info describes the pause that lasts longest, in the words of INFO.
func (p *Pauses) Info() (reason, actions string, leftMs int64) {
	held := All
	switch {
	case p.Holds(All):
		actions = "all"
	case p.Holds(Writes | slotWrites):
		held, actions = Writes|slotWrites, "write"
	default:
		return "none", "none", 0
	}
	until := clock.Instant(-1)
	for r, each := range p.by {
		if each.actions&held != 0 && each.until > until {
			until, reason = each.until, reasonNames[r]
		}
	}
	return reason, actions, max(0, until.MsSince(p.clock.Now()))
}

// firstEnd returns the earliest end time of the current pauses.
func (p *Pauses) firstEnd() clock.Instant {
	until := clock.Never
	for _, each := range p.by {
		if each.actions != 0 {
			until = min(until, each.until)
		}
	}
	return until
}
