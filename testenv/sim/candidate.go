package sim

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/ledger"
)

// refusalMemory is how long a replica that has refused an order is passed over.
const refusalMemory = time.Minute

// best holds that the candidate has the primary's data, and that the driver could see no better one. It reads the
// servers, and ignores the evidence in the entry.
func (c *checker) best(of era, p *ledger.Primary, r *ledger.Candidate) {
	chosen, _ := c.f.Net.endpoints[r.Addr.String()].(*server)
	if chosen == nil {
		c.fail(bestCandidate, "%s was chosen for %s, and is no server", r.Addr, p.Name)
		return
	}
	began := c.intents[of][p.Failover.Epoch]
	if chosen.runID != r.RunID {
		return // the process that was chosen has ended
	}
	if !c.data[p.Name][chosen.origin] {
		plausible := chosen.primary == p.Failover.From.String() || chosen.primary == "" // or an operator's pick
		forced := slices.Contains(c.promises.forced, p.Sync.Set.Number)
		c.failUnless(bestCandidate, cmp.Or(neverHeard.when(len(c.heard[of]) == 0 && plausible), voidedByForce.when(forced)),
			"%s was chosen for %s, and has never had its data", r.Addr, p.Name)
	}
	if chosen.changedAt >= began.at-reconnectMax {
		return // the driver may have seen it as it was before
	}
	if chosen.priority == 0 && chosen.primary != "" { // a primary shows none
		c.fail(bestCandidate, "%s was chosen for %s, and has priority 0", r.Addr, p.Name)
	}
	if old, _ := c.f.Net.endpoints[p.Failover.From.String()].(*server); old != nil && old.bornAt > chosen.linkedAt {
		return // it may hold data that the primary has lost in a restart, which no size of the others outweighs
	}
	if p.Failover.Target != (ledger.Addr{}) {
		return // on-target holds it to the operator's choice
	}
	for _, s := range c.eligible(p, began) {
		if s != chosen && outranks(s, began.sizes[s], chosen, r.Way) {
			c.failUnless(bestCandidate, c.passedOver(p, s, chosen),
				"%s was chosen for %s (priority %d, %d bytes), and %s is better (%d, %d)",
				r.Addr, p.Name, chosen.priority, chosen.size, s.addr(), s.priority, began.sizes[s])
		}
	}
}

// none holds that a failover ends for want of a candidate only when there is none.
func (c *checker) none(of era, p *ledger.Primary) {
	for _, s := range c.eligible(p, c.intents[of][p.Failover.Epoch]) {
		c.failUnless(bestCandidate, c.passedOver(p, s, nil), "no candidate was found for %s, and %s is one", p.Name, s.addr())
	}
}

// passedOver is the exemption for not choosing an eligible replica.
func (c *checker) passedOver(p *ledger.Primary, s, chosen *server) exemption {
	return cmp.Or(
		operatorsPick.when(chosen != nil && chosen.primary == ""),
		orderRefused.when(s.refusedTill != 0 && c.f.Now < s.refusedTill+refusalMemory),
		c.unpromotable(c.f.sentinel(p.Failover.Driver), p.Name, []*server{s}))
}

// eligible are the replicas that a driver must have considered: they have the latest history of the primary, and were
// in its steady view from before the failover began.
func (c *checker) eligible(p *ledger.Primary, began intent) (out []*server) {
	driver := c.f.sentinel(p.Failover.Driver)
	primary, _ := c.f.Net.endpoints[p.Failover.From.String()].(*server)
	if driver == nil || primary == nil || driver.tilted() { // in TILT mode a replica that was down still counts as down
		return nil
	}
	for _, s := range c.f.Servers {
		copies := s.primary == primary.addr() && s.history.ID() == primary.history.ID()
		seen := driver.steadySince(s) < began.at-reconnectMax && began.listed[listing{driver, s}]
		if s.strict != nil { // the driver must have had the time for a report of its record
			seen = seen && s.strict.recordAt < began.at-infoAge
		}
		if copies && seen && c.f.promotable(driver, s, primary) {
			out = append(out, s)
		}
	}
	return out
}

// outranks reports whether an eligible replica, which had size bytes before the failover began, is better than the
// chosen one: it has the better priority, or the same and more data. A strict primary that does not hand over is
// replaced by the member with the most data, so that no other needs a full sync.
func outranks(s *server, size uint64, chosen *server, way ledger.Way) bool {
	if s.strict != nil && s.last.place().Promised() && way == ledger.Promote {
		return size > chosen.size || size == chosen.size && s.priority < chosen.priority
	}
	return s.priority < chosen.priority || s.priority == chosen.priority && size > chosen.size
}

// listing is a replica in the file of a sentinel.
type listing struct {
	by *node
	s  *server
}

// intent is how things stood when a failover began.
type intent struct {
	at        time.Duration
	automatic bool
	sizes     map[*server]uint64
	listed    map[listing]bool
}

func (c *checker) newIntent(name string, automatic bool) intent {
	i := intent{at: c.f.Now, automatic: automatic, sizes: map[*server]uint64{}, listed: map[listing]bool{}}
	for _, s := range c.f.Servers {
		if s.of != name {
			continue
		}
		i.sizes[s] = s.sizes[0]
		for _, n := range c.f.everyone() {
			i.listed[listing{n, s}] = n.knows(name, s.addr())
		}
	}
	return i
}

// hears notes what a group has had the time to learn of a primary: its history, and the replicas that copy it.
func (c *checker) hears(n *node, p int) {
	s := c.f.primaryOf(target{n: n, p: p})
	if s == nil || s.primary != "" {
		return
	}
	of, since := era{n.group(), name(p)}, max(n.steadySince(s), n.movedAt, n.unledAt)
	for _, r := range s.replicas {
		if r.linkUp && c.f.Now-max(since, r.linkedAt) > discoverMax {
			note(c.heard, of, s.history.ID(), true)
		}
		if r.linkUp && c.f.Now-max(since, r.linkedAt, n.steadySince(r)) > 2*discoverMax {
			note(c.copies, of, r, s)
		}
	}
}

// proven reports whether a sentinel's group has the means to tell that a replica holds the primary's data: the replica
// names a history that the group could learn, or was seen to copy the primary that it still names. What the ledger
// has counts as well, so it can only add to what is owed.
func (c *checker) proven(n *node, name string, s *server) bool {
	of, agreed := era{n.group(), name}, n.book.Primary(name)
	second, _ := s.history.Second()
	for _, id := range []string{s.history.ID(), second} {
		if c.heard[of][id] || agreed != nil && slices.Contains(agreed.Lineages, id) {
			return true
		}
	}
	if agreed == nil || s.primary != agreed.Addr.String() {
		return false
	}
	_, copied := agreed.Copied(hostPort(s.addr()))
	return !s.linked && (copied || c.copies[of][s] != nil && c.copies[of][s].addr() == s.primary)
}
