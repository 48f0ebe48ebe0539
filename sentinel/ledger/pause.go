package ledger

import (
	"slices"
	"strconv"
	"time"
)

// EntryRef identifies a log entry by its index, and has the time at which it was proposed.
type EntryRef struct {
	Index uint64
	// At is on the proposer's wall clock.
	At time.Time
}

// Terms say how long a pause of automatic failovers lasts, and why.
type Terms struct {
	// For is the length of the pause, counted from the time of its log entry; 0 means until an operator resumes.
	For    time.Duration
	Reason string
	// Budget is 0 for an operator's pause. If the pause began because the failover budget (the limit on automatic
	// failovers per time window) was spent, it is the log index of the oldest promotion in that window. The pause ends
	// when that promotion leaves the window.
	Budget uint64
}

// Paused is a pause that is in force. The ledger has no clock, so it stays in force until a Resume, even if its time is
// over.
type Paused struct {
	EntryRef
	Terms
}

// Pause forbids new automatic failovers; a failover in progress continues. An operator's pause replaces any other.
type Pause struct {
	Ref
	Terms
}

// Resume ends a pause of a primary's automatic failovers. An operator's Resume also resets the count of failovers that
// are charged to the failover budget.
type Resume struct {
	Ref
	// Expired is the log index of the entry that began the pause, if its time is over. It is 0 if an operator asks to
	// resume.
	Expired uint64
}

// openControl is like [Ledger.open], which finds the primary that r refers to. It also refuses the log record while the
// ledger's format level is below LevelControl, since older members could not read it.
func (l *Ledger) openControl(e *entry, r Ref) (*Primary, error) {
	if l.level < LevelControl {
		return nil, refuse("not all members are known to read it")
	}
	return l.open(e, r)
}

func (r *Pause) apply(l *Ledger, e *entry) error {
	p, err := l.openControl(e, r.Ref)
	switch {
	case err != nil:
		return err
	case r.For < 0 || len(r.Reason) > ReasonBytesMax:
		return refuse("a pause of %v with a reason of %d bytes", r.For, len(r.Reason))
	case r.Budget != 0 && p.Paused != nil:
		return refuse("%q is paused already", r.Name)
	case r.Budget != 0 && !slices.ContainsFunc(p.Automatic, func(s EntryRef) bool { return s.Index == r.Budget }):
		return refuse("the promotion at %d does not count against the budget of %q", r.Budget, r.Name)
	}
	next := p.clone()
	what := "pause"
	detail := "until it is resumed"
	next.Paused = &Paused{EntryRef{e.index, e.at}, r.Terms}
	if r.For != 0 {
		detail = "for " + strconv.FormatInt(int64(r.For.Round(time.Second)/time.Second), 10) + " s"
	}
	if r.Reason != "" {
		detail += ": " + r.Reason
	}
	if r.Budget != 0 {
		what = "budget"
	}
	l.note(e, r, p.Addr, next, what, detail)
	return nil
}

func (r *Resume) apply(l *Ledger, e *entry) error {
	p, err := l.openControl(e, r.Ref)
	switch {
	case err != nil:
		return err
	case p.Paused == nil:
		return refuse("%q is not paused", r.Name)
	case r.Expired != 0 && r.Expired != p.Paused.Index:
		return refuse("the pause of %q is from entry %d, not %d", r.Name, p.Paused.Index, r.Expired)
	}
	next, detail := p.clone(), "requested by an operator"
	next.Paused, next.Automatic = nil, nil
	if r.Expired != 0 {
		// Forget the failover whose expiry from the budget's window ends the pause. Otherwise a sentinel whose clock is a
		// little behind would still count it, and find the failover budget spent again.
		outlived := func(s EntryRef) bool { return s.Index <= p.Paused.Budget }
		next.Automatic, detail = slices.DeleteFunc(slices.Clone(p.Automatic), outlived), "the time of the pause is over"
	}
	l.note(e, r, p.Addr, next, "resume", detail)
	return nil
}

// count records the promotion in the log entry e as an automatic failover, which counts against the failover budget.
func (p *Primary) count(e *entry) {
	p.Automatic = append(slices.Clone(p.Automatic[max(0, len(p.Automatic)+1-BudgetMax):]), EntryRef{e.index, e.at})
}

func (r *Pause) code(c *codec) {
	c.ref(&r.Ref)
	c.terms(&r.Terms)
}

func (r *Resume) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Expired)
}

func (c *codec) terms(t *Terms) {
	c.duration(&t.For)
	c.text(&t.Reason)
	c.uint(&t.Budget)
}

func (c *codec) entryRef(s *EntryRef) {
	c.uint(&s.Index)
	c.time(&s.At)
}

// control encodes or decodes the fields that the format level LevelControl adds to a primary: its pause, its recent
// automatic failovers and its failover target.
func (c *codec) control(p *Primary) {
	optional(c, &p.Paused, func(v *Paused) {
		c.entryRef(&v.EntryRef)
		c.terms(&v.Terms)
	})
	each(c, &p.Automatic, c.entryRef)
	if p.Failover != nil {
		c.addr(&p.Failover.Target)
	}
}
