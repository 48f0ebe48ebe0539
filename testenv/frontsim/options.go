package frontsim

// This file judges clause 6: the options choose the fleet at a start, and a running front port stays with it.

// judgeChoice is called when r begins to forward its clients to a server of f.
func (w *world) judgeChoice(r *servicePort, f *fleet) {
	s := &r.standing
	switch {
	case s.hasChosen && f == s.fleet:
		return
	case s.hasChosen:
		w.judgeSwitch(r, f)
	case s.option == nil:
		w.count(usedLearned)
	case s.option != f:
		w.fail(optionsDecide, "%v serves %v, although its options have led to %v since its start", r, f, s.option)
	}
	if s.option != nil && s.learned != nil && s.learned != s.option {
		w.count(changedOptions)
	}
	w.Logf("%v serves %v", r, f)
	s.hasChosen = true
	s.chosenAt = w.Now
	if f != s.fleet {
		s.follow(f)
	}
	for _, each := range r.port.process.ports { // The first port's choice can leave the others without a shard.
		each.standing.update()
	}
}

// judgeSwitch allows what the reference does: other sentinels at --sentinels take the place of a group that is gone. A
// front port cannot tell that from a group that an outage has taken out of its reach.
func (w *world) judgeSwitch(r *servicePort, f *fleet) {
	s := &r.standing
	s.switchedAt = w.Now
	switch {
	case s.fleet.isTornDown:
	case f == r.port.optionsLeadTo() && s.orphaned.within(span{w.Now - recoveryMax, w.Now}) >= outageMin:
		w.count(leftLivingFleet)
	default:
		w.fail(optionsDecide, "%v goes from %v to %v while it runs", r, s.fleet, f)
	}
}

// judgeLoyalty counts the premise of judgeSwitch.
func (w *world) judgeLoyalty(r *servicePort) {
	if option := r.port.optionsLeadTo(); r.standing.hasChosen && option != nil && option != r.standing.fleet {
		w.count(stayed)
	}
}
