package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// checker holds what must be true at each step. It keeps the first thing that was not.
type checker struct {
	f        *Fleet
	only     rule      // if set, no other fails the run
	denied   exemption // if set, it excuses nothing
	failed   string
	exempted map[exemption]bool // that kept this run from failing

	fewFounders bool // a group was formed by half of the sentinels or fewer

	proposals map[string]bool                      // that were applied, each once
	hashes    map[spot]string                      // of the ledger
	chosen    map[era]map[ledger.Epoch]ledger.Addr // whom each epoch promotes, as orders were sent
	agreedTo  map[era]map[ledger.Epoch]ledger.Addr // and as it was agreed
	obeyed    map[era]map[ledger.Epoch]ledger.Addr // and as servers obeyed
	newest    map[core.GroupID]ledger.Epoch
	addresses map[string]map[ledger.Addr]ledger.Epoch // that a name has had, each with its highest epoch
	now       map[string]ledger.Addr                  // the last of them
	data      map[string]map[string]bool              // that a primary of a name has had, by the name of its beginning
	epochs    map[string]ledger.Epoch                 // of each sentinel
	config    map[string]ledger.Epoch                 // of each sentinel, incarnation and name
	groups    map[core.GroupID]bool                   // of the fleet, that there have been
	foreign   map[core.GroupID]bool                   // that were formed with guests
	dissolved map[core.GroupID]bool                   // or given way: another may form in the place of each
	successor map[core.GroupID]core.GroupID           // what was put in the place of each
	forcing   *node                                   // was told last to make a new group
	founder   *node                                   // has made one by itself, and has yet to let the others in
	founded   time.Duration                           // then
	forced    []core.GroupID                          // that were put in the place of others, in order
	regrouped bool                                    // FORCE has formed a new group; the old one may return.
	stranded  bool                                    // the majority is lost, and a survivor may replace the group

	intents map[era]map[ledger.Epoch]intent // failovers, as they began
	running map[era]*ledger.Primary         // as it was last seen with a failover
	acts    map[string][]act                // by name
	contact map[[2]string]time.Duration     // since when two sentinels have been in contact
	stalls  map[stalling]*stall
	copies  map[era]map[*server]*server // replicas in a group's steady view, and their primaries
	heard   map[era]map[string]bool     // histories in a group's steady view
	deposed map[string]*deposed         // by address
	refused map[[2]string]time.Duration // since when a server has refused what a sentinel asks
	behind  map[stalling]time.Duration  // since when a sentinel could have learned of another address
	missed  map[stalling]time.Duration  // likewise, from any sentinel
	highest map[core.GroupID]uint64     // entry that anybody has applied

	promises promises // of strict mode
	service  service
	control  control

	able       int            // times that stock's rules would have had a sentinel fail over
	faults     map[string]int // that happened
	entries    int
	last       core.Entry
	promotions int
	seized     int   // promotions by stock sentinels
	late       int   // orders that were sent by one that had stopped after its fence was confirmed
	lost       int64 // bytes that a primary took and the one after it does not have
}

// spot is an index in a group's log.
type spot struct {
	group core.GroupID
	index uint64
}

// era is a name in a group. What a group has agreed binds no other that an operator puts in its place.
type era struct {
	group core.GroupID
	name  string
}

func newChecker(f *Fleet) *checker {
	epochs := func() map[era]map[ledger.Epoch]ledger.Addr { return map[era]map[ledger.Epoch]ledger.Addr{} }
	c := &checker{
		f: f, proposals: map[string]bool{}, hashes: map[spot]string{}, chosen: epochs(), agreedTo: epochs(), obeyed: epochs(),
		newest: map[core.GroupID]ledger.Epoch{}, addresses: map[string]map[ledger.Addr]ledger.Epoch{},
		now: map[string]ledger.Addr{}, data: map[string]map[string]bool{},
		epochs: map[string]ledger.Epoch{}, config: map[string]ledger.Epoch{},
		groups: map[core.GroupID]bool{}, foreign: map[core.GroupID]bool{}, dissolved: map[core.GroupID]bool{},
		successor: map[core.GroupID]core.GroupID{}, faults: map[string]int{},
		intents: map[era]map[ledger.Epoch]intent{}, acts: map[string][]act{}, running: map[era]*ledger.Primary{},
		contact: map[[2]string]time.Duration{}, stalls: map[stalling]*stall{},
		deposed: map[string]*deposed{}, behind: map[stalling]time.Duration{},
		missed: map[stalling]time.Duration{}, highest: map[core.GroupID]uint64{},
		heard: map[era]map[string]bool{}, copies: map[era]map[*server]*server{},
		exempted: map[exemption]bool{},
		refused:  map[[2]string]time.Duration{},
	}
	c.promises, c.control = promises{check: c, leastMin: f.Shape.MinSync}, newControl(c)
	return c
}

// once holds that an epoch has one address.
func (c *checker) once(m map[era]map[ledger.Epoch]ledger.Addr, of era, e ledger.Epoch, a ledger.Addr) bool {
	if m[of] == nil {
		m[of] = map[ledger.Epoch]ledger.Addr{}
	}
	old, ok := m[of][e]
	if ok && old != a {
		c.fail(oneAddress, "epoch %d of %s promotes %s and %s", e, of.name, old, a)
	}
	m[of][e] = a
	return !ok
}

// note keeps a value under two keys.
func note[A, B comparable, V any](m map[A]map[B]V, a A, b B, v V) {
	if m[a] == nil {
		m[a] = map[B]V{}
	}
	m[a][b] = v
}

// member holds that the fleet's sentinels form one group, and another only in the place of one that is no more. Groups
// that were formed with guests are not the fleet's, though its sentinels may join them.
func (c *checker) member(n *node, st core.Status) {
	if n == c.founder && st.Voters+st.Learners > 1 && slices.Contains(c.forced, st.Group) && c.f.whole() {
		c.founder = nil
	}
	if st.Group == 0 {
		for _, g := range n.Node.Announcement().Retired {
			c.dissolved[g] = true
		}
	}
	if !st.Formed || c.foreign[st.Group] || c.groups[st.Group] {
		return
	}
	if slices.ContainsFunc(n.Node.Members(c.f.Now), func(m core.Member) bool { return c.f.visitors[m.ID] }) {
		c.foreign[st.Group] = true
		c.failUnless(oneGroup, guestGroup, "%s belongs to a group with guests, %s", n.addr(), st.Group)
		return
	}
	// Newcomers begin anew where no survivor lets them in for ten seconds, of which three may have passed when it makes
	// its group. A sentinel that was told to make a new group may be killed before it says that it has.
	unadmitted := c.stranded || c.founder != nil && c.f.Now-c.founded > 7*time.Second
	if unadmitted || n == c.forcing && st.Voters == 1 && len(n.Node.Announcement().Replaces) > 0 {
		if unadmitted {
			c.failUnless(oneGroup, notAdmitted, "%s has begun anew, in group %s", n.addr(), st.Group)
		}
		c.replacedBy(st.Group)
		return
	}
	for g := range c.groups {
		if !c.dissolved[g] && c.successor[g] == 0 {
			c.failUnless(oneGroup, bootedApart.when(c.bootedApart(n, g)), "%s belongs to a second group, %s", n.addr(), st.Group)
		}
	}
	c.groups[st.Group] = true
	c.fewFounders = c.fewFounders || 2*st.Voters <= c.f.Shape.Sentinels
	if want := fewest(n.wanted(n.saved.Primaries)); st.Voters < want {
		c.fail(oneGroup, "a group of %d was formed, and %d are expected", st.Voters, want)
	}
}

// bootedApart reports whether a sentinel may have formed its group without knowing of another one: its settings let a
// minority form a group, and no member of the other has been in contact with it for long enough to be discovered.
// Sentinels that have not met do so on the primary, which also leads them to its replicas.
func (c *checker) bootedApart(n *node, other core.GroupID) bool {
	minority := 2*fewest(n.wanted(n.saved.Primaries)) <= c.f.Shape.Sentinels+c.f.lost
	listens := slices.ContainsFunc(c.f.Servers, func(s *server) bool {
		return c.f.answer(n, 0) == s.addr() && c.f.Now-n.steadySince(s) > discoverMax
	})
	return minority && !c.f.anyNode(func(o *node) bool {
		since, met := c.contact[pair(n.addr(), o.addr())]
		return o.group() == other && met && c.f.Now-since > discoverMax && (listens || n.hasMet(name(0), o))
	})
}

// tied reports whether groups that booted apart have promoted different servers in the same epoch, or one of them a
// server that never was in the other's strict sets.
func (c *checker) tied() bool {
	inSet := func(s *server) bool { return s.strict != nil && len(s.last.place().Last.Members) > 0 }
	primary, _ := c.f.Net.endpoints[c.now[name(0)].String()].(*server)
	if primary != nil && !inSet(primary) && slices.ContainsFunc(c.f.Servers, inSet) {
		return c.exempted[bootedApart]
	}
	for a, ours := range c.agreedTo {
		for b, theirs := range c.agreedTo {
			for epoch, to := range ours {
				if other, ok := theirs[epoch]; ok && a.name == b.name && other != to {
					return c.exempted[bootedApart]
				}
			}
		}
	}
	return false
}

// pledged holds that a sentinel pledges itself ten times per second at most: each time is a write to its disk.
func (c *checker) pledged(n *node) {
	n.pledges = append(slices.DeleteFunc(n.pledges, func(at time.Duration) bool { return c.f.Now-at > 2*time.Second }),
		c.f.Now)
	if len(n.pledges) > 20 {
		c.fail(oneGroup, "%s pledges itself again and again", n.addr())
	}
}

// recovered holds that a survivor replaces only a group that can decide nothing more, and that nobody has replaced yet.
func (c *checker) recovered(n *node) {
	if !c.stranded && c.f.lost == 0 && !c.beyondRepair(n) {
		c.fail(oneGroup, "%s replaces a group whose majority is not lost, or that was replaced already", n.addr())
	}
	c.stranded = false
	c.founder = n
	c.founded = c.f.Now
}

// beyondRepair reports whether a survivor may replace the group in which it has no leader.
func (c *checker) beyondRepair(n *node) bool {
	_, beyond := n.Survivors(func(id string) *virtual.Member {
		if o := c.f.sentinel(id); o != nil {
			return &o.Member
		}
		return nil
	})
	return beyond && c.successor[n.Stall.Group] == 0
}

// replacedBy notes that a group has taken the place of all that the fleet had before.
func (c *checker) replacedBy(next core.GroupID) {
	for g := range c.groups {
		c.successor[g] = next
	}
	c.groups[next], c.forced = true, append(c.forced, next)
	delete(c.successor, next)
}

// equal holds that a ledger is the same at an index as that of everybody else, and tells whether it is there first.
func (c *checker) equal(n *node) bool {
	at, hash := spot{n.group(), n.book.Index()}, n.book.Hash()
	old, ok := c.hashes[at]
	if ok && old != hash {
		c.fail(equalLedgers, "%s has hash %s at index %d, another has %s", n.addr(), hash, at.index, old)
	}
	c.hashes[at] = hash
	return !ok
}

// appliedEntry checks what one sentinel's ledger made of an entry.
func (c *checker) appliedEntry(n *node, e core.Entry, r ledger.Result) {
	if !c.equal(n) {
		return
	}
	group := n.group()
	c.highest[group] = max(c.highest[group], n.book.Index())
	c.entries++
	c.last = e
	if id := fmt.Sprint(group, e.By, e.At.UnixNano(), string(e.Data)); c.proposals[id] {
		c.fail(appliedOnce, "entry %d is one that was applied before", e.Index)
	} else {
		c.proposals[id] = true
	}
	if r.Err != nil {
		c.f.Logf("entry %d of %s refused: %v", e.Index, e.By[:1], r.Err)
	}
	for _, ch := range r.Changes {
		kind := strings.TrimPrefix(fmt.Sprintf("%T", ch.Record), "*ledger.")
		c.f.Logf("entry %d of %s: %s %+v", e.Index, e.By[:1], kind, ch.Record)
		p := ch.Primary
		c.address(p.Name, p.Addr, p.ConfigEpoch)
		if p.Failover != nil {
			c.running[era{group, p.Name}] = p
		}
		switch rec := ch.Record.(type) {
		case *ledger.Intent:
			if p.Failover.Epoch <= c.newest[group] {
				c.fail(epochsGrow, "a failover of %s has epoch %d after %d", p.Name, p.Failover.Epoch, c.newest[group])
			}
			c.newest[group] = p.Failover.Epoch
			note(c.intents, era{group, p.Name}, p.Failover.Epoch, c.newIntent(p.Name, rec.Kind == ledger.Automatic))
			if rec.Kind == ledger.Automatic {
				c.defers(p)
				c.control.began(group, ch)
			}
			if next := c.successor[group]; next != 0 {
				c.fail(oneGroup, "group %s fails %s over, and an operator has put %s in its place", group, p.Name, next)
			}
		case *ledger.Abort:
			if rec.Why == "no-good-slave" {
				c.none(era{group, p.Name}, c.running[era{group, p.Name}])
			}
		case *ledger.Promoted:
			c.fenced(ch, rec.Fence)
			if c.once(c.agreedTo, era{group, p.Name}, p.ConfigEpoch, p.Addr) {
				c.promotions++
				c.control.promoted(n, p)
				c.complete(p)
				c.reinstated(p.Name, p.Addr.String())
				c.depose(era{group, p.Name}, p)
			}
		case *ledger.End:
			if !rec.TimedOut && !c.intents[era{group, p.Name}][p.ConfigEpoch].automatic {
				c.told(era{group, p.Name}, p.Addr, p.ConfigEpoch, c.f.sentinel(e.By))
			}
		case *ledger.Claim:
			c.promises.claimed(&p.Sync, c.f.sentinel(e.By))
		case *ledger.Issue:
			c.promises.issued(rec.Set)
			c.promises.elected(rec.Set, c.f.sentinel(e.By))
			c.noteDismissals(rec.Set, c.f.sentinel(e.By))
			if told := n.book.History(p.Name); told[len(told)-1].What == "doubtful-set" {
				c.promises.doubtedAt = c.f.Now
			}
		case *ledger.Fallback:
			c.fenced(ch, rec.Fence)
		case *ledger.Candidate:
			c.fenced(ch, rec.Fence)
			c.best(era{group, p.Name}, p, rec)
		}
	}
}

// fenced holds that a failover is moved on by its driver only, under the fence that it holds.
func (c *checker) fenced(ch ledger.Change, fence uint64) {
	if f := ch.Primary.Failover; f.Driver != ch.By || f.Fence != fence {
		c.fail(fencedSteps,
			"entry %d of %s at fence %d moves on what %s drives at %d", ch.Index, ch.By, fence, f.Driver, f.Fence)
	}
}

// told holds that a server which knows epochs learns of the one in which an operator's failover made it the primary,
// unless it ends, hangs or is cut off before the order that is under way gets there.
func (c *checker) told(of era, a ledger.Addr, e ledger.Epoch, driver *node) {
	s, _ := c.f.Net.endpoints[a.String()].(*server)
	began := c.intents[of][e].at
	if s == nil || !s.aware || !s.up || s.bornAt > began {
		return
	}
	if driver != nil && driver.sightOf(s).since > began { // the order is sent once, and may have gone with its connection
		return
	}
	runID := s.runID
	c.f.After(orderMax, func() {
		same := s.up && s.runID == runID && s.refusedTill == 0 && !s.frozen && s.primary == "" && len(c.f.Net.cuts) == 0
		if same && ledger.Epoch(s.roleEpoch) < e {
			c.fail(epochTold, "%s is the primary of %s since epoch %d, and knows of epoch %d", a, of.name, e, s.roleEpoch)
		}
	})
}

// orderMax is how long an order is under way.
const orderMax = 100 * time.Millisecond

// address notes an address that answers for a name.
func (c *checker) address(name string, a ledger.Addr, e ledger.Epoch) {
	note(c.addresses, name, a, max(e, c.addresses[name][a]))
	c.now[name] = a
}

// moment notes whose data the primaries have.
func (c *checker) moment() {
	for name, a := range c.now {
		if s, _ := c.f.Net.endpoints[a.String()].(*server); s != nil && s.up { // also where a late order had it copy another
			note(c.data, name, s.origin, true)
		}
	}
	c.reach()
}

// answers holds that a sentinel answers what it has applied: the last of it, unless its file knows better after a start
// or of another group.
func (c *checker) answers(n *node) {
	for i := range c.f.Shape.Primaries {
		got, ok := n.address(i)
		if !ok {
			continue
		}
		name := name(i)
		epoch, agreed := c.addresses[name][got]
		if !agreed {
			c.fail(agreedAnswers, "%s answers %s for %s, which was never agreed", n.addr(), got, name)
		}
		p := n.book.Primary(name)
		switch {
		case p == nil:
		case !p.Watches(n.id):
			delete(n.left, name)
		case got != p.Addr && !n.left[name] && n.caught:
			stockTied := epoch == p.ConfigEpoch && epoch > 0 && c.seized > 1
			c.failUnless(agreedAnswers, cmp.Or(newerElsewhere.when(epoch > p.ConfigEpoch), splitByStock.when(stockTied)),
				"%s answers %s for %s, and has applied %s", n.addr(), got, name, p.Addr)
		}
	}
}

// stepped checks what a sentinel saves, and what it is about to send.
func (c *checker) stepped(n *node, actions []monitor.Action) {
	if c.f.Shape.Primaries < 10 {
		c.answers(n)
		c.clients(n, actions)
	}
	for _, a := range actions {
		switch a := a.(type) {
		case monitor.Send:
			c.sending(n, a)
		case monitor.Save:
			c.saving(n)
		case monitor.Propose:
			if !n.caught {
				c.fail(caughtUp, "%s proposes something before it has caught up, and would not learn that it is agreed", n.addr())
			}
		}
	}
}

// saving holds that the epochs that a sentinel saves only grow.
func (c *checker) saving(n *node) {
	state := n.mon.State()
	if state.CurrentEpoch < c.epochs[n.id] {
		c.fail(epochsGrow, "the epoch of %s fell from %d to %d", n.addr(), c.epochs[n.id], state.CurrentEpoch)
	}
	c.epochs[n.id] = state.CurrentEpoch
	for _, s := range state.Primaries {
		p := n.book.Primary(s.Name)
		if p == nil || !p.Watches(n.id) || n.left[s.Name] {
			continue
		}
		key := fmt.Sprint(n.id, n.group(), p.Ref)
		if s.ConfigEpoch < c.config[key] {
			c.fail(epochsGrow, "the config epoch of %s at %s fell from %d to %d", s.Name, n.addr(), c.config[key], s.ConfigEpoch)
		}
		c.config[key] = s.ConfigEpoch
	}
}

// sending holds that a promotion is ordered only by the driver, of the agreed candidate.
func (c *checker) sending(n *node, s monitor.Send) {
	for _, cmd := range s.Commands {
		if cmd[0] != "SLAVEOF" || cmd[1] != "NO" {
			continue
		}
		pair := n.conns[s.Link]
		if pair == nil || pair[monitor.Commands] == nil {
			continue
		}
		to := hostPort(pair[monitor.Commands].to.addr())
		found := false
		for _, p := range n.book.Primaries() {
			f := p.Failover
			if f == nil && p.Addr == to { // which a late order has made a replica
				found = true
			}
			if f == nil || f.Driver != n.id || f.Candidate != to {
				continue
			}
			switch {
			case f.State == ledger.Following && f.Way == ledger.Switchover: // it is told the epoch of what it has done
				found = true
			case f.State == ledger.Promoting:
				found = true
				of := era{n.group(), p.Name}
				c.once(c.chosen, of, f.Epoch, to)
				if i := c.intents[of][f.Epoch]; i.automatic {
					c.acted(act{
						name: p.Name, from: f.From.String(), to: to.String(), party: party(of.group), by: n.addr(), ours: n,
						began: i.at, epoch: f.Epoch,
					})
				}
			}
		}
		if !found {
			c.fail(agreedOrders, "%s orders %s to be a primary, and drives no such failover", n.addr(), to)
		}
	}
}

// promoted notes a promotion that happened, and holds that servers which know epochs obey one order in each.
func (c *checker) promoted(s *server, by endpoint, e ledger.Epoch) {
	c.f.Logf("%s is a primary, as %s ordered", s.addr(), by.addr())
	if n, ok := by.(*node); ok && s.aware && e != 0 {
		c.once(c.obeyed, era{n.group(), s.of}, e, hostPort(s.addr()))
	}
}
