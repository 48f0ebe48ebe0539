package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
)

// act is a promotion that nobody asked for, from the moment on when a group or a stock sentinel set out to it.
type act struct {
	name     string
	from, to string
	party    string // whose it is: a group, or a stock sentinel
	by       string // the sentinel that acted
	ours     *node  // the same, nil for a stock one
	epoch    ledger.Epoch
	began    time.Duration
	at       time.Duration
}

// contactTime is how long two sentinels see each other before they know what the other is up to.
const contactTime = 2 * time.Second

// roundTripMax is the time from a question to another sentinel to the entry that rests on its answer.
const roundTripMax = 100 * time.Millisecond

// acted holds that there is one authority: two promotions in place of one primary never come from parties that were in
// contact before the later of them began.
func (c *checker) acted(a act) {
	a.at = c.f.Now
	list := c.acts[a.name]
	for _, b := range slices.Backward(list) {
		if b.party == a.party && b.epoch == a.epoch {
			return // the same again
		}
		if b.to == a.from || a.began-b.began > c.f.Shape.Timeout {
			break // the one before has done its part
		}
		if b.party == a.party || b.from != a.from || b.to == a.to {
			continue // to name the one again that has been made the primary is no second opinion
		}
		if since, ok := c.contact[pair(a.by, b.by)]; ok && a.began-since >= contactTime {
			c.failUnless(oneAuthority, c.mayOverrule(a, b),
				"%s promotes %s in place of %s of %s, and %s in contact with it has promoted %s at %.3f: two authorities",
				a.by, a.to, a.from, a.name, b.by, b.to, b.began.Seconds())
		}
	}
	c.acts[a.name] = append(list, a)
}

// A stock sentinel that has begun a failover is noticed within noticeMax, and then has promoteMin to finish it. Those
// that begin later than rivalsFirst after the primary is found down may be passed over.
const (
	noticeMax   = 250 * time.Millisecond
	promoteMin  = 1200 * time.Millisecond
	rivalsFirst = 3 * time.Second
)

// defers holds that a group begins no automatic failover while a stock sentinel in contact has just begun one, even if
// both would pick the same replica.
func (c *checker) defers(p *ledger.Primary) {
	f := c.f
	driver := f.sentinel(p.Failover.Driver)
	primary, _ := f.Net.endpoints[p.Addr.String()].(*server)
	if driver == nil || primary == nil || driver.unseen(primary) > f.Shape.DownAfter+rivalsFirst ||
		driver.unseen(primary) < f.Shape.DownAfter/2 { // found down for something else, at a time that is not known here
		return
	}
	if f.anyNode(func(n *node) bool { return !f.fit(n) }) {
		return // on a slow disk the entry may be much older than the decision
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

// mayOverrule is the exemption for a promotion that disregards an earlier one of another party.
func (c *checker) mayOverrule(later, first act) exemption {
	pick, _ := c.f.Net.endpoints[first.to].(*server)
	lost := pick == nil || !pick.up || pick.frozen || !c.f.Net.both(later.by, first.to)
	if replaced, _ := c.f.Net.endpoints[later.from].(*server); replaced != nil && !lost {
		lost = pick.origin != replaced.origin
	}
	return cmp.Or(oneRoundTrip.when((later.began-first.began).Abs() < roundTripMax), outcomeLost.when(c.stuck(first)),
		firstPickDown.when(lost))
}

// reinstated notes that a server is the primary again: its next replacement is a new matter.
func (c *checker) reinstated(name, addr string) {
	c.acts[name] = slices.DeleteFunc(c.acts[name], func(a act) bool { return a.from == addr })
}

// stuck tells whether an act is of a group that has lost its majority before it agreed on the outcome, as stock
// sentinels took the places of ours, or of a stock one whose place one of ours has taken, or that has restarted before
// it saved the outcome: it tells nobody of a new primary.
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

// pair names two places, in whichever order.
func pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// meet keeps since when any two sentinels have been in contact: both are there, and reach each other.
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

// party is the name of a group among those who act.
func party(g core.GroupID) string { return fmt.Sprint("group ", g) }
