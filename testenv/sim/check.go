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

// checker verifies the rules at each step of a run, and keeps the first violation in failed.
type checker struct {
	f *Fleet
	// only, if set, is the one rule that can fail the run.
	only rule
	// denied, if set, is an exemption that excuses nothing in this run.
	denied exemption
	failed string
	// exempted holds the exemptions that have kept this run from failing.
	exempted map[exemption]bool

	// fewFounders is set once a group has been formed by no more than half of the sentinels.
	fewFounders bool

	// proposals holds every applied proposal, to detect one that is applied twice.
	proposals map[string]bool
	// hashes holds the ledger's hash at each index of each group's log.
	hashes map[spot]string
	// chosen is the server that each epoch promotes, according to the orders that sentinels sent.
	chosen map[era]map[ledger.Epoch]ledger.Addr
	// agreedTo is the server that each epoch promotes, according to the sentinels' replicated ledger.
	agreedTo map[era]map[ledger.Epoch]ledger.Addr
	// obeyed is the server that each epoch promotes, according to the sentinels' orders that servers obeyed.
	obeyed map[era]map[ledger.Epoch]ledger.Addr
	newest map[core.GroupID]ledger.Epoch
	// addresses holds, by primary name, every address that the primary has had, each with its highest epoch.
	addresses map[string]map[ledger.Addr]ledger.Epoch
	// now is the latest address of each primary, by name.
	now map[string]ledger.Addr
	// data holds, by primary name, the id (data.origin) of each data set that the primary has had.
	data map[string]map[string]bool
	// epochs is the current epoch that each sentinel saved last, by myid.
	epochs map[string]ledger.Epoch
	// config is the config epoch that each sentinel saved last for each primary. A primary that is removed and monitored
	// again counts as a new one.
	config map[string]ledger.Epoch
	// groups holds every group that the fleet's sentinels have formed.
	groups map[core.GroupID]bool
	// foreign holds the groups that were formed with guests: temporary sentinels from outside the fleet.
	foreign map[core.GroupID]bool
	// dissolved holds the groups that have dissolved or yielded to another. A new group may form in place of each.
	dissolved map[core.GroupID]bool
	// successor maps each replaced group to the group that replaced it.
	successor map[core.GroupID]core.GroupID
	// forcing is the sentinel that was last told to force a new group.
	forcing *node
	// founder is a sentinel that has formed a new group by itself after the majority was lost, and has yet to admit the
	// others.
	founder *node
	// founded is when the sentinel in the field founder formed its group.
	founded time.Duration
	// forced lists the groups that replaced others, in order.
	forced []core.GroupID
	// regrouped is set once FAILOVER FORCE has formed a new sentinel group; the old group may return.
	regrouped bool
	// stranded is set while the majority is lost, so that a survivor may replace the group.
	stranded bool

	// intents holds the state at the start of each failover.
	intents map[era]map[ledger.Epoch]intent
	// running is each primary's ledger record as it was last seen with a failover in progress.
	running map[era]*ledger.Primary
	// acts lists the automatic promotions, by primary name.
	acts map[string][]act
	// contact holds, for each pair of sentinels in contact, when the contact began.
	contact map[[2]string]time.Duration
	stalls  map[stalling]*stall
	// copies maps each replica that a group has watched without disturbance to the primary that the replica followed.
	copies map[era]map[*server]*server
	// heard holds, by group and primary name, the replication ids that the group has watched long enough to learn.
	heard map[era]map[string]bool
	// deposed holds the former primaries that have not become replicas yet, by address.
	deposed map[string]*deposed
	// refused holds, by sentinel and server address, when the server began to refuse the sentinel's commands.
	refused map[[2]string]time.Duration
	// behind holds since when a sentinel could have learned a newer address from a member of its group.
	behind map[stalling]time.Duration
	// missed holds since when a sentinel could have learned a newer address from any sentinel in contact, even one outside
	// its group.
	missed map[stalling]time.Duration
	// highest is the highest log index that any member of each group has applied.
	highest map[core.GroupID]uint64

	// promises checks strict mode's guarantees to clients.
	promises promises
	service  service
	// crampedAt is when a server last waited for disk space.
	crampedAt time.Duration
	control   control

	// able counts the times that a stock sentinel in the place of ours would have begun a failover.
	able int
	// faults counts the faults that have happened, by name.
	faults     map[string]int
	entries    int
	last       core.Entry
	promotions int
	// seized counts the promotions by stock sentinels.
	seized int
	// late counts the orders to servers that a sentinel sent late, because it was suspended just after confirming its
	// fencing token.
	late int
	// lost counts the bytes that a primary accepted and its successor lacks.
	lost int64
}

// spot is an index in a group's log.
type spot struct {
	group core.GroupID
	index uint64
}

// era is a map key: a primary's name together with a sentinel group. It includes the group because what one group has
// agreed does not bind another that an operator puts in its place.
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

// once records in m that epoch e promotes a, and fails the run if e has promoted another address. It reports whether e
// is new in m.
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

// note sets m[a][b] to v, creating the inner map if needed.
func note[A, B comparable, V any](m map[A]map[B]V, a A, b B, v V) {
	if m[a] == nil {
		m[a] = map[B]V{}
	}
	m[a][b] = v
}

// member checks that the fleet's sentinels form one group, and form another only to replace a group that has ended.
// Groups that were formed with guests do not count as the fleet's, though its sentinels may join them.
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
	// New sentinels form a group of their own if no survivor admits them for ten seconds, three of which may have passed
	// before the survivor forms its group. Also, a sentinel that was told to force a new group may be killed before it
	// reports having done so.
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

// bootedApart reports whether n may have formed its group without knowing of the group other: its settings let a
// minority form a group, and no member of other has been in contact with it long enough to be discovered. Sentinels
// discover each other through the primary, which also leads them to its replicas.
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

// tied reports whether two sentinel groups that formed unaware of each other have a conflict that no epoch decides:
// they have promoted different servers in the same epoch, or one has promoted a server that was never in the other's
// in-sync sets.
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

// pledged checks that a sentinel promises to join a forming group at most ten times per second, since each such pledge
// is a disk write.
func (c *checker) pledged(n *node) {
	n.pledges = append(slices.DeleteFunc(n.pledges, func(at time.Duration) bool { return c.f.Now-at > 2*time.Second }),
		c.f.Now)
	if len(n.pledges) > 20 {
		c.fail(oneGroup, "%s pledges itself again and again", n.addr())
	}
}

// recovered is called when sentinel n replaces its group by a new one. It checks that the old group can make no more
// decisions, and has not been replaced already.
func (c *checker) recovered(n *node) {
	if !c.stranded && c.f.lost == 0 && !c.beyondRepair(n) {
		c.fail(oneGroup, "%s replaces a group whose majority is not lost, or that was replaced already", n.addr())
	}
	c.stranded = false
	c.founder = n
	c.founded = c.f.Now
}

// beyondRepair reports whether the leaderless sentinel n may form a new group, because its own has lost too many
// members to recover.
func (c *checker) beyondRepair(n *node) bool {
	_, beyond := n.Survivors(func(id string) *virtual.Member {
		if o := c.f.sentinel(id); o != nil {
			return &o.Member
		}
		return nil
	})
	return beyond && c.successor[n.Stall.Group] == 0
}

// replacedBy records that the sentinel group with the id next has replaced all of the fleet's earlier groups.
func (c *checker) replacedBy(next core.GroupID) {
	for g := range c.groups {
		c.successor[g] = next
	}
	c.groups[next], c.forced = true, append(c.forced, next)
	delete(c.successor, next)
}

// equal checks that n's ledger has the same hash at its current index as every other member's had. It reports whether n
// is the first to reach that index.
func (c *checker) equal(n *node) bool {
	at, hash := spot{n.group(), n.book.Index()}, n.book.Hash()
	old, ok := c.hashes[at]
	if ok && old != hash {
		c.fail(equalLedgers, "%s has hash %s at index %d, another has %s", n.addr(), hash, at.index, old)
	}
	c.hashes[at] = hash
	return !ok
}

// appliedEntry checks the result of applying entry e to n's ledger.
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

// fenced checks that a failover is advanced only by the sentinel that carries it out (its driver), and only with the
// current fencing token.
func (c *checker) fenced(ch ledger.Change, fence uint64) {
	if f := ch.Primary.Failover; f.Driver != ch.By || f.Fence != fence {
		c.fail(fencedSteps,
			"entry %d of %s at fence %d moves on what %s drives at %d", ch.Index, ch.By, fence, f.Driver, f.Fence)
	}
}

// told checks that a server which supports epochs learns the epoch in which an operator's failover promoted it, unless
// it dies, hangs or is cut off before the sentinel's command that carries the epoch arrives.
func (c *checker) told(of era, a ledger.Addr, e ledger.Epoch, driver *node) {
	s, _ := c.f.Net.endpoints[a.String()].(*server)
	began := c.intents[of][e].at
	if s == nil || !s.aware || !s.up || s.bornAt > began {
		return
	}
	// The order is sent only once, and may have been lost with its connection.
	if driver != nil && driver.sightOf(s).since > began {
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

// orderMax is the longest time that an order takes to reach a server.
const orderMax = 100 * time.Millisecond

// address records that a is the primary of name, as of epoch e.
func (c *checker) address(name string, a ledger.Addr, e ledger.Epoch) {
	note(c.addresses, name, a, max(e, c.addresses[name][a]))
	c.now[name] = a
}

// moment runs once per replication tick. It records which data set each primary holds, and which former primaries are
// reachable.
func (c *checker) moment() {
	for name, a := range c.now {
		// s counts as the primary even if a delayed REPLICAOF has made it replicate from another server.
		if s, _ := c.f.Net.endpoints[a.String()].(*server); s != nil && s.up {
			note(c.data, name, s.origin, true)
		}
	}
	c.reach()
}

// answers checks that n answers only agreed addresses, and among them the one that it applied last, unless its config
// file has a newer address from before its start or from another group.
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

// stepped checks a sentinel after each step of its monitor: its answers, what it saves, and what it is about to send.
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

// saving checks that the epochs that a sentinel saves never decrease.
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

// sending checks that only the driver orders a promotion, and only of the agreed candidate.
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
			if f == nil && p.Addr == to { // The agreed primary is promoted again if a delayed REPLICAOF has made it a replica.
				found = true
			}
			if f == nil || f.Driver != n.id || f.Candidate != to {
				continue
			}
			switch {
			case f.State == ledger.Following && f.Way == ledger.Switchover:
				// In a coordinated failover the candidate is already the primary, and the order only tells it its epoch.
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

// promoted logs that s was promoted, and checks that servers which support epochs obey only one promotion per epoch.
func (c *checker) promoted(s *server, by endpoint, e ledger.Epoch) {
	c.f.Logf("%s is a primary, as %s ordered", s.addr(), by.addr())
	if n, ok := by.(*node); ok && s.aware && e != 0 {
		c.once(c.obeyed, era{n.group(), s.of}, e, hostPort(s.addr()))
	}
}
