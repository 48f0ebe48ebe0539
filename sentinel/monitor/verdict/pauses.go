package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// Pauses times the pauses of automatic failovers for the ledger, which has no clock. It ends a pause whose time is
// over, and begins one when the failover budget is spent. So one sentinel's budget binds every member and shows in
// HISTORY, like an operator's pause.
//
// An entry's age is measured on this sentinel's monotonic clock, from when it was applied here. Wall clocks are
// compared only for an entry from before the start of the process: otherwise each restart would prolong a pause.
type Pauses struct {
	Fleet *observe.Fleet

	// began maps a log entry's index to its time, for the pause in force and for each promotion that counts against the
	// failover budget. A time from before the start of the process may be negative.
	began map[uint64]time.Duration
}

// Applied records the time of ch if it pauses automatic failovers, or is a promotion that counts against the failover
// budget. It forgets the times that are no longer needed.
func (p *Pauses) Applied(ch ledger.Change) {
	stamps := slices.Clip(ch.Primary.Automatic)
	if paused := ch.Primary.Paused; paused != nil {
		stamps = append(stamps, paused.EntryRef)
	}
	stands := func(index uint64) bool {
		return slices.ContainsFunc(stamps, func(s ledger.EntryRef) bool { return s.Index == index })
	}
	maps.DeleteFunc(p.began, func(index uint64, _ time.Duration) bool { return !stands(index) })
	if stands(ch.Index) {
		p.note(ch.Index, p.Fleet.Now)
	}
}

// Forget drops the recorded times. It is called when the ledger is replaced as a whole, since an index may then mean
// another entry.
func (p *Pauses) Forget() { p.began = nil }

func (p *Pauses) note(index uint64, at time.Duration) {
	if p.began == nil {
		p.began = map[uint64]time.Duration{}
	}
	p.began[index] = at
}

// when returns the time of the entry s on this sentinel's monotonic clock. For an entry that it did not see applied,
// the time is estimated from the proposer's wall clock.
func (p *Pauses) when(s ledger.EntryRef) time.Duration {
	if _, known := p.began[s.Index]; !known {
		p.note(s.Index, p.Fleet.Now-p.Fleet.Age(s.At))
	}
	return p.began[s.Index]
}

// Standing returns the pause that is in force, or nil.
func (p *Pauses) Standing() *ledger.Paused {
	if p.Fleet.Agreed == nil {
		return nil
	}
	return p.Fleet.Agreed.Paused
}

// Left is how long the agreed pause still lasts; 0 if it has no limit.
func (p *Pauses) Left() time.Duration {
	if paused := p.Standing(); paused != nil && paused.For != 0 {
		return max(env.Resolution, p.when(paused.EntryRef)+paused.For-p.Fleet.Now)
	}
	return 0
}

// Spent returns the promotions that count against this sentinel's budget, the latest last.
func (p *Pauses) Spent() []ledger.EntryRef {
	f, budget := p.Fleet, p.Fleet.Config.Budget
	if f.Agreed == nil {
		return nil
	}
	spent := f.Agreed.Automatic[max(0, len(f.Agreed.Automatic)-budget.Failovers):]
	for len(spent) > 0 && p.when(spent[0])+budget.Window <= f.Now {
		spent = spent[1:]
	}
	return spent
}

// overBudget reports whether one more automatic failover would exceed the budget.
func (p *Pauses) overBudget() bool {
	allowed := p.Fleet.Config.Budget.Failovers
	return allowed != 0 && len(p.Spent()) == allowed
}

// Hold reports whether an automatic failover is forbidden now.
func (p *Pauses) Hold() bool { return p.Standing() != nil || p.overBudget() }

// Due returns the Pause or Resume that the group should agree on now, or nil. During a failover it returns nil, so as
// not to delay the failover's own entries.
func (p *Pauses) Due() ledger.Record {
	f := p.Fleet
	paused := p.Standing()
	budget := p.Fleet.Config.Budget
	switch {
	case f.Failover() != nil:
	case paused != nil && paused.For != 0 && f.Timer.Due(p.when(paused.EntryRef)+paused.For):
		return &ledger.Resume{Ref: f.Agreed.Ref, Expired: paused.Index}
	case paused == nil && p.overBudget():
		oldest := p.Spent()[0]
		return &ledger.Pause{Ref: f.Agreed.Ref, Terms: ledger.Terms{
			For: p.when(oldest) + budget.Window - f.Now, Budget: oldest.Index,
			Reason: fmt.Sprintf("the failover budget of %d in %d s is spent", budget.Failovers, budget.Window/time.Second),
		}}
	}
	return nil
}

// Obstacle returns the warning that describes the pause in force, if there is one.
func (p *Pauses) Obstacle() (w warning.Warning) {
	paused := p.Standing()
	end := "further notice"
	kind := warning.Paused
	if paused == nil {
		return w
	}
	if paused.For != 0 {
		end = paused.At.Add(paused.For).UTC().Format(time.RFC3339)
	}
	if paused.Budget != 0 {
		kind = warning.BudgetSpent
	}
	return kind.With(end, cmp.Or(paused.Reason, "no reason was given"), p.Fleet.Name)
}
