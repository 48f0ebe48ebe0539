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

// control records the PAUSE, RESUME and FAILOVER TO commands that the operator has sent, and the replies. The checks
// judge the sentinels by these records, and never read a pause, a failover count or a target from a ledger.
type control struct {
	check   *checker
	awaited map[awaited]func(err error)
	// holds has the pauses and the spent failover budget of each primary, by name.
	holds map[string]*hold
	// targets holds the target of each FAILOVER TO that was answered with OK.
	targets map[era]map[ledger.Epoch]ledger.Addr
	// steady holds, for each sentinel and server, the latest time at which the sentinel had been reaching the server
	// undisturbed for reconnectMax.
	steady map[listing]time.Duration
	// jumped is set once any sentinel's wall clock has jumped.
	jumped bool
}

// awaited identifies an operator's command that has not been answered yet.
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

// incarnation identifies a monitored primary within a group. If all members remove the primary and its name is
// monitored again, that is a new incarnation, to which earlier pauses and spent budgets do not apply.
type incarnation struct {
	group core.GroupID
	ref   ledger.Ref
}

// hold tracks the pauses and the spent failover budget that may keep one primary from being failed over.
type hold struct {
	// open counts the PAUSE and RESUME commands whose log entries may still be applied.
	open int
	// overlapped is set if the latest PAUSE or RESUME was sent while an earlier one could still be applied.
	overlapped bool
	// pauses counts the PAUSE commands that were answered with OK.
	pauses int
	// binds identifies the group and the monitored primary that the latest pause applies to.
	binds incarnation
	// lasts is the time until which the latest pause is certainly in force.
	lasts time.Duration
	// mayLast is the time until which some pause may be in force.
	mayLast time.Duration

	// spent lists the automatic failovers since the last RESUME.
	spent []spending
	// promoted lists when each automatic failover promoted its candidate.
	promoted []time.Duration
}

// spending is one use of the failover budget: an automatic failover that has promoted its candidate.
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

// begin records that a PAUSE or RESUME was sent. From now on it may end the current pause at any moment.
func (h *hold) begin() {
	h.overlapped = h.open > 0
	h.open++
	h.lasts = 0
}

// paused records the OK for a PAUSE of length span that was sent at the time asked. A span of 0 means until RESUME.
func (h *hold) paused(n *node, name string, asked, span time.Duration) {
	h.pauses++
	lasts, mayLast := asked+span, n.World.Now+span
	if span == 0 {
		lasts, mayLast = forever, forever
	}
	// If two commands overlap, either may come later in the log.
	h.mayLast = max(h.mayLast, mayLast)
	if h.open == 0 && !h.overlapped {
		h.binds, h.lasts = incarnation{n.group(), n.book.Primary(name).Ref}, lasts
	}
}

// answered passes a sentinel's reply to the callback that Fleet.request registered.
func (c *control) answered(n *node, a monitor.Answer) {
	if then := c.awaited[awaited{n, a.Req}]; then != nil {
		delete(c.awaited, awaited{n, a.Req})
		then(a.Err)
	}
}

// began checks that an automatic failover begins outside any pause, and within the failover budget.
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
	// A visiting sentinel from outside the fleet has no failover budget.
	hasBudget := slices.ContainsFunc(f.Nodes, func(n *node) bool { return n.id == ch.By })
	if f.Shape.controlled() && hasBudget && h.open == 0 && len(counted) >= budget.Failovers {
		c.check.failUnless(budgetHolds, clockJumped.when(c.jumped), "%s is failed over after %d times since %.3f, with %+v",
			p.Name, len(counted), counted[0].began.Seconds(), budget)
	}
}

// promoted checks that the new primary is the operator's target, if one was named, and counts an automatic failover.
// Failovers count against the budget only once all members have shown that they support budgets.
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

// excuse returns the exemption from the no-stall check that applies while SENTINEL PAUSE or the failover budget may be
// preventing a failover. A group that was formed from an older log may have the entry that starts a pause but not the
// one that ends it.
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

// look updates c.steady and c.jumped.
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

// mayLackData reports whether the restarted primary s may be marked down for having less data than a replica. That is
// so if a replica has not synced with it since the restart, or did so too recently for a sentinel's last INFO to show
// it.
func (f *Fleet) mayLackData(s *server) bool {
	uncopied := func(r *server) bool { return r.primary == s.addr() && r.linkedAt < s.bornAt }
	return s.bornAt > 0 && (f.Now-s.bornAt < discoverMax || slices.ContainsFunc(f.Servers, uncopied))
}

// foundDown checks that a primary whose process is alive gets the full down-after before +sdown, whether it hangs, is
// cut off, or a firewall rejects its connections.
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
