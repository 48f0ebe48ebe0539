package frontsim

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

// This file judges that the servers know where a cluster's clients are to be redirected.

// tellMax is how long a front port may take to pass a list on.
const tellMax = 100 * time.Millisecond

// news is a layout, and when a front port first heard it from a current sentinel of its fleet.
type news struct {
	*layout
	heardAt time.Duration
}

// hearLayout is called for the first port.
func (s *standing) hearLayout(from *sentinel) {
	isNew := len(s.news) == 0 || s.news[len(s.news)-1].number < from.layout.number
	if isNew && s.hasChosen && from.fleet == s.fleet && from.isCurrent() {
		s.news = append(s.news, news{from.layout, s.of.w.Now})
	}
}

// dueLayout returns the last layout that a front port has had the time to pass on by then, or nil.
func (v *service) dueLayout(then time.Duration) *layout {
	s := &v.first().standing
	for _, n := range slices.Backward(s.news) {
		if then-n.heardAt-s.stalled.within(span{n.heardAt, then}) >= tellMax {
			return n.layout
		}
	}
	return nil
}

// hasPortsSince reports whether the link has the ports of l, or those of a later layout.
func (k *serverLink) hasPortsSince(l *layout) bool {
	return slices.ContainsFunc(l.fleet.layouts[l.number:], func(l *layout) bool { return maps.Equal(l.ports, k.ports) })
}

// judgePorts is called when a link has got a list.
func (w *world) judgePorts(k *serverLink) {
	if !slices.ContainsFunc(w.fleets, func(f *fleet) bool { return k.hasPortsSince(f.layouts[0]) }) {
		w.fail(portsTold, "%v tells %v the ports %v, which no sentinels have agreed on", k.from, k.server.machine, k.ports)
	}
	for _, number := range k.ports {
		if k.from.Up && k.from.port.machine.listeners[number] == nil {
			w.fail(portsTold, "%v tells %v of port %d, which is not open", k.from, k.server.machine, number)
		}
	}
}

// judgeEntrance is called with the greeting of a session.
func (w *world) judgeEntrance(c *session) {
	got := c.terms.Entrance
	host, _ := netip.ParseAddr(got.Host)
	var want netip.AddrPort
	if w.shape.isCluster {
		want = c.client.destination()
	}
	if netip.AddrPortFrom(host, got.Port) != want {
		w.fail(portsTold, "%v is told that %v has come in at %v, and not at %v", c.server.machine, c.client, got, want)
	}
}

// judgeRedirection is called when a request runs, whose reply could be a MOVED with one of the link's ports.
func (w *world) judgeRedirection(r *request, c *session) {
	k := c.link
	if due := k.from.dueLayout(r.sentAt); k.ports == nil || due != nil && !k.hasPortsSince(due) {
		w.fail(portsTold, "%v runs request %d of %v on a link from %v that has the ports %v", c.server.machine, r.number,
			r.connection, k.from, slices.Sorted(maps.Values(k.ports)))
	}
	if c.hasMigrated() {
		w.count(toldAfterMigration)
	}
}

// judgeLinks looks at all links, whether they carry sessions or not.
func (w *world) judgeLinks() {
	for _, m := range w.machines {
		for _, s := range m.servers {
			for _, k := range s.links {
				if k.isAtRest() {
					w.judgeLink(k)
				}
			}
		}
	}
}

func (w *world) judgeLink(k *serverLink) {
	due := k.from.dueLayout(w.Now)
	if k.ports == nil || due != nil && !k.hasPortsSince(due) {
		w.fail(portsTold, "%v has a healthy link from %v, with %d streams, that has the ports %v", k.server.machine, k.from,
			len(k.streams), slices.Sorted(maps.Values(k.ports)))
	}
	if due != nil && due.agreedAt > k.socket.openedAt {
		w.count(toldOfChange)
	}
	if k.lastID == 0 {
		w.count(toldOnSpare)
	}
}

// isAtRest reports whether the link is open at both ends, and each has had the time to act on all that the other has
// written.
func (k *serverLink) isAtRest() bool {
	now := k.server.w.Now
	isSettled := func(s *socket) bool {
		return !s.isClosed && !s.isGone() && len(s.queue) == 0 && now-s.heardAt > time.Millisecond
	}
	return k.loop >= 0 && !k.isReplaced && isSettled(k.socket) && isSettled(k.socket.peer) &&
		k.from.standing.stalled.freeFor(now) > tellMax
}
