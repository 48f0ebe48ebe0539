package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
)

// act records an automatic promotion by one party, which is a group or a stock sentinel. began is when the party
// started the failover, and at is when it ordered the promotion.
type act struct {
	name     string
	from, to string
	// party identifies who decided the promotion: a group, or a stock sentinel.
	party string
	// by is the address of the sentinel that sent the order.
	by string
	// ours is the sentinel that sent the order, or nil if that was a stock sentinel.
	ours  *node
	epoch ledger.Epoch
	began time.Duration
	at    time.Duration
}

// contactTime is how long two sentinels must be in contact before each is expected to know of the other's failover.
const contactTime = 2 * time.Second

// roundTripMax is the longest time from querying another sentinel to the log entry that is based on its reply.
const roundTripMax = 100 * time.Millisecond

// acted records promotion a and checks one-authority: two parties must not promote different servers in place of one
// primary if they were in contact before the later failover began.
func (c *checker) acted(a act) {
	a.at = c.f.Now
	list := c.acts[a.name]
	for _, b := range slices.Backward(list) {
		if b.party == a.party && b.epoch == a.epoch {
			return // a repeats an order that is already recorded.
		}
		if b.to == a.from || a.began-b.began > c.f.Shape.Timeout {
			break // Promotion b is over: a replaces the server that b promoted, or failover-timeout has passed.
		}
		if b.party == a.party || b.from != a.from || b.to == a.to {
			continue // No conflict. In particular, two parties may promote the same server.
		}
		if since, ok := c.contact[pair(a.by, b.by)]; ok && a.began-since >= contactTime {
			c.failUnless(oneAuthority, c.mayOverrule(a, b),
				"%s promotes %s in place of %s of %s, and %s in contact with it has promoted %s at %.3f: two authorities",
				a.by, a.to, a.from, a.name, b.by, b.to, b.began.Seconds())
		}
	}
	c.acts[a.name] = append(list, a)
}

// When a stock sentinel begins a failover, our sentinels must notice within noticeMax, and must not interfere until
// promoteMin after it began. They may ignore a stock failover that begins more than rivalsFirst after the primary is
// found down.
const (
	noticeMax   = 250 * time.Millisecond
	promoteMin  = 1200 * time.Millisecond
	rivalsFirst = 3 * time.Second
)

// defers checks that a group begins no automatic failover while a stock sentinel in contact has just begun one, even if
// both would pick the same replica.
func (c *checker) defers(p *ledger.Primary) {
	f := c.f
	driver := f.sentinel(p.Failover.Driver)
	primary, _ := f.Net.endpoints[p.Addr.String()].(*server)
	if driver == nil || primary == nil || driver.unseen(primary) > f.Shape.DownAfter+rivalsFirst ||
		// A primary that was reachable so recently is down for a reason other than silence, and it is unknown since when.
		driver.unseen(primary) < f.Shape.DownAfter/2 {
		return
	}
	if f.anyNode(func(n *node) bool { return !f.fit(n) }) {
		return // With a slow disk, the entry may be applied long after the decision was made.
	}
	for _, o := range f.Nodes {
		since, met := c.contact[pair(driver.addr(), o.addr())]
		if o.stock == nil || !met || f.Now-max(since, o.stock.started) < 2*contactTime || !driver.hasMet(p.Name, o) {
			continue
		}
		for _, k := range o.stock.primaries {
			age := f.Now - k.began
			if k.addr == primary.addr() && k.step != stockIdle && age > noticeMax && age < promoteMin {
				c.fail(oneAuthority, "%s begins to fail %s over, as stock %s has at %.3f", driver.addr(), p.Name, o.addr(),
					k.began.Seconds())
			}
		}
	}
}

// mayOverrule returns the exemption, if any, that allows the later promotion to disregard the first, which another
// party made.
func (c *checker) mayOverrule(later, first act) exemption {
	pick, _ := c.f.Net.endpoints[first.to].(*server)
	lost := pick == nil || !pick.up || pick.frozen || !c.f.Net.both(later.by, first.to)
	if replaced, _ := c.f.Net.endpoints[later.from].(*server); replaced != nil && !lost {
		lost = pick.origin != replaced.origin
	}
	return cmp.Or(oneRoundTrip.when((later.began-first.began).Abs() < roundTripMax), outcomeLost.when(c.stuck(first)),
		firstPickDown.when(lost))
}

// reinstated forgets the promotions that replaced addr. That server is the primary again, so its next failover does not
// conflict with them.
func (c *checker) reinstated(name, addr string) {
	c.acts[name] = slices.DeleteFunc(c.acts[name], func(a act) bool { return a.from == addr })
}

// stuck reports whether the party behind promotion a can never announce the new primary. A group cannot if it lost its
// majority, as when stock sentinels replaced ours, before it agreed on the outcome. A stock sentinel cannot if one of
// ours has replaced it, or if it restarted before it saved the outcome.
func (c *checker) stuck(a act) bool {
	if a.ours == nil {
		k, there := c.f.Net.endpoints[a.by].(*stock)
		return !there || k.started > a.at && !slices.ContainsFunc(k.primaries, func(p *stockPrimary) bool {
			return p.addr == a.to
		})
	}
	p := a.ours.book.Primary(a.name)
	return p != nil && p.Failover != nil && p.Failover.Epoch == a.epoch && !c.f.served(a.ours)
}

// pair returns a map key for two addresses that does not depend on their order.
func pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// meet updates c.contact. Two sentinels are in contact while both run and reach each other.
func (c *checker) meet() {
	for i, x := range c.f.Nodes {
		for _, y := range c.f.Nodes[:i] {
			k := pair(x.addr(), y.addr())
			if !x.runs() || !y.runs() || !c.f.Net.both(x.addr(), y.addr()) {
				delete(c.contact, k)
			} else if _, ok := c.contact[k]; !ok {
				c.contact[k] = c.f.Now
			}
		}
	}
}

// party names sentinel group g as the decider of a promotion, for act.party.
func party(g core.GroupID) string { return fmt.Sprint("group ", g) }
