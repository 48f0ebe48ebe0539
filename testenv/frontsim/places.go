package frontsim

import (
	"slices"
	"time"
)

// This file judges that each port of a cluster leads to the shard that the sentinels have agreed on.

// placeMax is how long a port may take to follow a change while a current sentinel is in reach. It may first have to
// give up a connection to another.
const placeMax = answerMax + time.Second

// judgeLayout is called before a fleet's sentinels agree on next.
func (w *world) judgeLayout(next *layout) {
	f := next.fleet
	for _, s := range f.shards {
		number, hasPort := next.ports[s.ID]
		if hasPort == s.isRemoved {
			w.fail(portsFollow, "the list %q is wrong about %v", next.list, s)
		}
		differs := func(l *layout) bool { return l.ports[s.ID] != 0 && l.ports[s.ID] != number }
		if hasPort && slices.ContainsFunc(f.layouts, differs) {
			w.fail(portsFollow, "the list %q gives %v another port", next.list, s)
		}
	}
}

// hasFollowed reports whether a port has had the time, by then, to follow what has changed at a time.
func (s *standing) hasFollowed(changedAt, then time.Duration) bool {
	now := s.of.w.Now
	able := min(s.orphaned.freeFor(now), s.stalled.freeFor(now), now-max(changedAt, s.chosenAt))
	return s.hasChosen && able > now-then+placeMax
}

// placedAt returns since when the agreed layouts have put the same shard behind a port.
func (f *fleet) placedAt(distance int) (at time.Duration) {
	for _, l := range slices.Backward(f.layouts) {
		if l.behind(distance) != f.layout().behind(distance) || l.isVacant(distance) != f.layout().isVacant(distance) {
			break
		}
		at = l.agreedAt
	}
	return at
}

// isPlaced reports whether r should have led to its agreed shard by then. It has the list from the first port.
func (r *servicePort) isPlaced(then time.Duration) bool {
	s, first := &r.standing, &r.first().standing
	at := s.fleet.placedAt(r.distance)
	return s.fleet == first.fleet && s.hasFollowed(at, then) && first.hasFollowed(at, then)
}

// judgePlace looks at where a port dials.
func (w *world) judgePlace(r *servicePort) {
	s := &r.standing
	l := s.fleet.layout()
	last := portNumber(len(l.shards) - 1)
	if r.distance == 0 && s.hasFollowed(l.agreedAt, w.Now) && r.port.machine.listeners[last] == nil {
		w.fail(portsFollow, "%v has not opened port %d", r.service, last)
	}
	switch want := l.behind(r.distance); {
	case !r.isPlaced(w.Now):
	case l.isVacant(r.distance):
		w.judgeVacant(r, want)
	case s.hasFollowed(want.promotedAt, w.Now) && r.route != want.primary:
		w.fail(portsFollow, "%v forwards to %v, and not to %v", r, r.route, want.primary)
	}
}

// judgeVacant looks at a port that removed has had, which is nil if no shard of the fleet has.
func (w *world) judgeVacant(r *servicePort, removed *shard) {
	s := &r.standing
	if r.route != nil && !r.route.shard.isRemoved {
		w.fail(portsFollow, "%v forwards to %v, although its shard has been removed", r, r.route)
	}
	if removed == nil || !removed.isStopped || min(s.wayless.heldFor(w.Now), s.stalled.freeFor(w.Now)) < w.hangUpMax() {
		return
	}
	if s.wayless.heldFor(w.Now) >= w.Now-s.removalNewsAt && w.Now-s.removalNewsAt < removedWait+w.hangUpMax() {
		return // The port cannot know that those servers have stopped, and their replies may be outstanding.
	}
	w.count(hungUp)
	for _, c := range s.clients {
		if w.Now-c.far.openedAt > time.Second && !c.far.isClosed {
			w.fail(portsFollow, "%v keeps %v, although the servers of its removed shard have stopped", r, c)
		}
	}
}

// removedWait is how long the manual lets a port wait for a removed shard that it has not reached since the removal.
const removedWait = time.Minute

// hangUpMax is how long a port may take to give a removed shard up. A routine probe has to fail first.
func (w *world) hangUpMax() time.Duration { return recoveryMax + w.shape.wait() + noticeMax }

// judgeShard is called when a request runs.
func (w *world) judgeShard(r *request, on *server) {
	via := r.connection.via
	if want := via.standing.fleet.layout().behind(via.distance); on.shard != want && via.isPlaced(r.sentAt) {
		w.fail(portsFollow, "%v runs request %d, which was sent to %v, the port of %v", on, r.number, via, want)
	}
}

// noteReplacement counts the premises of judgePlace, when a port is due to go from one shard to another.
func (w *world) noteReplacement(from, to *shard) {
	w.count(changedShard)
	if to.epoch < from.epoch && slices.ContainsFunc(to.fleet.sentinels, func(s *sentinel) bool { return !s.isCurrent() }) {
		w.count(loweredEpoch)
	}
}
