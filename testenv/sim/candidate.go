package sim

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/ledger"
)

// refusalMemory is how long a replica that has refused an order may be passed over as a candidate.
const refusalMemory = time.Minute

// best checks that the chosen candidate has the primary's data, and that the driver could see no better one. It
// inspects the simulated servers, and ignores the evidence in the ledger entry.
func (c *checker) best(of era, p *ledger.Primary, r *ledger.Candidate) {
	chosen, _ := c.f.Net.endpoints[r.Addr.String()].(*server)
	if chosen == nil {
		c.fail(bestCandidate, "%s was chosen for %s, and is no server", r.Addr, p.Name)
		return
	}
	began := c.intents[of][p.Failover.Epoch]
	if chosen.runID != r.RunID {
		return // The chosen process has since restarted.
	}
	if !c.data[p.Name][chosen.origin] {
		// The server looks right if it follows the old primary, or if an operator has promoted it already.
		plausible := chosen.primary == p.Failover.From.String() || chosen.primary == ""
		forced := slices.Contains(c.promises.forced, p.Sync.Set.Number)
		c.failUnless(bestCandidate, cmp.Or(neverHeard.when(len(c.heard[of]) == 0 && plausible), voidedByForce.when(forced)),
			"%s was chosen for %s, and has never had its data", r.Addr, p.Name)
	}
	if chosen.changedAt >= began.at-reconnectMax {
		return // The server changed so recently that the driver may have seen its earlier state.
	}
	if chosen.priority == 0 && chosen.primary != "" { // A primary's INFO shows no priority.
		c.fail(bestCandidate, "%s was chosen for %s, and has priority 0", r.Addr, p.Name)
	}
	if old, _ := c.f.Net.endpoints[p.Failover.From.String()].(*server); old != nil && old.bornAt > chosen.linkedAt {
		// The chosen replica may hold data that the primary lost in a restart. No amount of data on the others outweighs
		// that.
		return
	}
	if p.Failover.Target != (ledger.Addr{}) {
		return // The operator named the target; the on-target check covers this case.
	}
	for _, s := range c.eligible(p, began) {
		if s != chosen && outranks(s, began.sizes[s], chosen, r.Way) {
			c.failUnless(bestCandidate, c.passedOver(p, s, chosen),
				"%s was chosen for %s (priority %d, %d bytes), and %s is better (%d, %d)",
				r.Addr, p.Name, chosen.priority, chosen.size, s.addr(), s.priority, began.sizes[s])
		}
	}
}

// none checks that a failover is aborted for lack of a candidate only when no replica is eligible.
func (c *checker) none(of era, p *ledger.Primary) {
	for _, s := range c.eligible(p, c.intents[of][p.Failover.Epoch]) {
		c.failUnless(bestCandidate, c.passedOver(p, s, nil), "no candidate was found for %s, and %s is one", p.Name, s.addr())
	}
}

// passedOver returns the exemption, if any, for not choosing the eligible replica s. chosen is nil if none was chosen.
func (c *checker) passedOver(p *ledger.Primary, s, chosen *server) exemption {
	return cmp.Or(
		operatorsPick.when(chosen != nil && chosen.primary == ""),
		orderRefused.when(s.refusedTill != 0 && c.f.Now < s.refusedTill+refusalMemory),
		c.unpromotable(c.f.sentinel(p.Failover.Driver), p.Name, []*server{s}))
}

// eligible returns the replicas that the driver must have considered: those that have the primary's latest history, and
// were in the driver's steady view (see steadySince) from before the failover began.
func (c *checker) eligible(p *ledger.Primary, began intent) (out []*server) {
	driver := c.f.sentinel(p.Failover.Driver)
	primary, _ := c.f.Net.endpoints[p.Failover.From.String()].(*server)
	if driver == nil || primary == nil || driver.tilted() { // In TILT mode, a replica that was down still counts as down.
		return nil
	}
	for _, s := range c.f.Servers {
		copies := s.primary == primary.addr() && s.history.ID() == primary.history.ID()
		seen := driver.steadySince(s) < began.at-reconnectMax && began.listed[listing{driver, s}]
		if s.strict != nil { // The driver must have had time to get a report of the replica's latest in-sync set record.
			seen = seen && s.strict.recordAt < began.at-infoAge
		}
		if copies && seen && c.f.promotable(driver, s, primary) {
			out = append(out, s)
		}
	}
	return out
}

// outranks reports whether the eligible replica s, which had size bytes before the failover began, is better than
// chosen: it has the better priority, or the same priority and more data. When a strict primary is replaced without a
// hand-over, data ranks before priority, so that no other in-sync replica needs a full sync.
func outranks(s *server, size uint64, chosen *server, way ledger.Way) bool {
	if s.strict != nil && s.last.place().Promised() && way == ledger.Promote {
		return size > chosen.size || size == chosen.size && s.priority < chosen.priority
	}
	return s.priority < chosen.priority || s.priority == chosen.priority && size > chosen.size
}

// listing is a map key for one sentinel's knowledge of one server, such as whether its config file lists that replica.
type listing struct {
	by *node
	s  *server
}

// intent records the state at the start of a failover: how much data each server had, and which replicas each sentinel
// listed.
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

// hears records in c.heard and c.copies what n's group has had time to learn about primary p: its replication id, and
// the replicas that follow it.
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

// proven reports whether n's group has the means to tell that replica s holds the primary's data: s reports a
// replication id that the group could have learned, or s was seen to replicate from the primary that it still names.
// Evidence in the ledger also counts, so trusting the ledger here can only make the checks stricter.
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
