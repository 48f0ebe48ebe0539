package sim

import (
	"math"
	"slices"
	"strings"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// control is what the operator of a controlled fleet has asked for and been answered. The checks hold the sentinels to
// that, and never read a pause, a count or a target from a ledger.
type control struct {
	check   *checker
	awaited map[awaited]func(err error)
	holds   map[string]*hold                     // by name
	targets map[era]map[ledger.Epoch]ledger.Addr // of the failovers that were answered with OK
	steady  map[listing]time.Duration            // when a sentinel last had a view of a server that was long undisturbed
	jumped  bool                                 // a wall clock has
}

// awaited is a command without its answer.
type awaited struct {
	n   *node
	req uint64
}

func newControl(c *checker) control {
	return control{
		check: c, awaited: map[awaited]func(error){}, holds: map[string]*hold{},
		targets: map[era]map[ledger.Epoch]ledger.Addr{}, steady: map[listing]time.Duration{},
	}
}

// incarnation is a name in a group, until all have removed it. Pauses and budgets bind no other.
type incarnation struct {
	group core.GroupID
	ref   ledger.Ref
}

// hold is what keeps one primary from being failed over.
type hold struct {
	open       int           // PAUSE and RESUME commands whose entries may still come
	overlapped bool          // the last one was sent while another was open
	pauses     int           // that were answered with OK
	binds      incarnation   // by the last of them
	lasts      time.Duration // it does until then at least
	mayLast    time.Duration // and some pause may until then

	spent    []spending      // automatic failovers since the last RESUME
	promoted []time.Duration // the promotions of all automatic failovers
}

// spending is an automatic failover that has promoted its candidate.
type spending struct {
	of    incarnation
	began time.Duration
}

const forever = time.Duration(math.MaxInt64)

func (c *control) hold(name string) *hold {
	if c.holds[name] == nil {
		c.holds[name] = &hold{}
	}
	return c.holds[name]
}

// begin notes a command that may end a pause at any moment from now on.
func (h *hold) begin() {
	h.overlapped = h.open > 0
	h.open++
	h.lasts = 0
}

// paused notes an OK for a pause that was asked for at a time.
func (h *hold) paused(n *node, name string, asked, span time.Duration) {
	h.pauses++
	lasts, mayLast := asked+span, n.World.Now+span
	if span == 0 {
		lasts, mayLast = forever, forever
	}
	// Of two commands that overlap, either may be the later entry.
	h.mayLast = max(h.mayLast, mayLast)
	if h.open == 0 && !h.overlapped {
		h.binds, h.lasts = incarnation{n.group(), n.book.Primary(name).Ref}, lasts
	}
}

// answered passes an answer on to the operator.
func (c *control) answered(n *node, a monitor.Answer) {
	if then := c.awaited[awaited{n, a.Req}]; then != nil {
		delete(c.awaited, awaited{n, a.Req})
		then(a.Err)
	}
}

// began holds that an automatic failover begins in no pause, and within the budget.
func (c *control) began(group core.GroupID, ch ledger.Change) {
	f, p := c.check.f, ch.Primary
	h := c.hold(p.Name)
	of := incarnation{group, p.Ref}
	budget := f.Shape.Budget
	if h.binds == of && f.Now < h.lasts {
		c.check.failUnless(pauseHolds, clockJumped.when(c.jumped && h.lasts != forever),
			"%s is failed over automatically while it is paused", p.Name)
	}
	counted := slices.DeleteFunc(slices.Clone(h.spent), func(s spending) bool {
		return s.of != of || f.Now-s.began >= budget.Window
	})
	hasBudget := slices.ContainsFunc(f.Nodes, func(n *node) bool { return n.id == ch.By }) // guests have none
	if f.Shape.controlled() && hasBudget && h.open == 0 && len(counted) >= budget.Failovers {
		c.check.failUnless(budgetHolds, clockJumped.when(c.jumped), "%s is failed over after %d times since %.3f, with %+v",
			p.Name, len(counted), counted[0].began.Seconds(), budget)
	}
}

// promoted holds that the operator's target is the new primary, and counts an automatic failover. A budget counts from
// when all members have shown that they know it.
func (c *control) promoted(n *node, p *ledger.Primary) {
	of, h := era{n.group(), p.Name}, c.hold(p.Name)
	if to, named := c.targets[of][p.ConfigEpoch]; named && to != p.Addr {
		c.check.fail(onTarget, "%s is promoted for %s, and the operator was promised %s", p.Addr, p.Name, to)
	}
	if i := c.check.intents[of][p.ConfigEpoch]; i.automatic {
		h.promoted = append(h.promoted, c.check.f.Now)
		if n.book.Level() >= ledger.LevelControl {
			h.spent = append(h.spent, spending{incarnation{of.group, p.Ref}, i.at})
		}
	}
}

// excuse is the exemption from no-stall while a pause or the budget may hold a failover back. A group that was formed
// from an older log may have a pause without its end.
func (c *control) excuse(name string) exemption {
	f, h := c.check.f, c.hold(name)
	if !f.Shape.controlled() {
		return noExemption
	}
	last := len(h.promoted) - f.Shape.Budget.Failovers
	switch ever := h.pauses > 0 || last >= 0; {
	case h.open > 0, f.Now < h.mayLast, last >= 0 && f.Now < h.promoted[last]+f.Shape.Budget.Window:
		return heldBack
	case ever && len(c.check.groups) > 1:
		return heldBack
	default:
		return clockJumped.when(ever && c.jumped)
	}
}

// look notes which servers each sentinel sees well.
func (c *control) look() {
	f := c.check.f
	if !f.Shape.controlled() {
		return
	}
	for _, n := range f.Nodes {
		c.jumped = c.jumped || n.skew != 0
		for _, s := range f.Servers {
			if n.Alive() && f.Now-n.steadySince(s) > reconnectMax {
				c.steady[listing{n, s}] = f.Now
			}
		}
	}
}

// mayLackData reports whether a restarted primary may be found down for having less than a replica: one has not copied
// it since, or so lately that a sentinel's INFO may be older.
func (f *Fleet) mayLackData(s *server) bool {
	uncopied := func(r *server) bool { return r.primary == s.addr() && r.linkedAt < s.bornAt }
	return s.bornAt > 0 && (f.Now-s.bornAt < discoverMax || slices.ContainsFunc(f.Servers, uncopied))
}

// foundDown holds that a primary whose process lives has all of down-after: hung, cut off or rejected.
func (c *control) foundDown(n *node, e monitor.Emit) {
	f, words := c.check.f, strings.Fields(e.Payload)
	if !f.Shape.controlled() || f.Shape.MinSync > 0 || e.Name != "+sdown" || words[0] != "master" {
		return
	}
	s, _ := f.Net.endpoints[words[2]+":"+words[3]].(*server)
	seen := c.steady[listing{n, s}]
	if s == nil || !s.up || s.primary != "" || f.mayLackData(s) {
		return
	}
	witness := func(r *server) bool {
		return r.linkUp && r.linkedAt < seen && n.knows(words[1], r.addr()) && n.steadySince(r) < seen
	}
	rejected := f.Net.rejects[[2]string{n.addr(), s.addr()}] > seen
	if silence := f.Now - seen; seen != 0 && silence < f.Shape.DownAfter-2*lookEvery {
		c.check.failUnless(noFalseCrash, rejectedAlone.when(rejected && !slices.ContainsFunc(s.replicas, witness)),
			"%s finds %s down, which lives and was seen %v ago", n.addr(), s.addr(), silence)
	}
}
