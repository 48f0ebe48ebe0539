package core

import (
	"maps"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/wire"
)

// detector finds failed members, and judges whether the cluster can serve.
type detector struct {
	n  *Node
	ok bool
	// trouble is why the cluster is down, as last logged.
	trouble string
	// startedMs is when the startup load ended.
	startedMs clock.Instant
	// minorityMs is when this node was last unable to reach a majority of the voters.
	minorityMs clock.Instant
	tickedMs   clock.Instant
}

const (
	// startDelayMs is how long a restarted primary waits before serving, so that it can hear whether it was replaced.
	startDelayMs   = 2000
	rejoinLeastMs  = 500
	rejoinMostMs   = 5000
	reportTimeouts = 2 // reportTimeouts is how long a failure report stays valid, in node timeouts.
	// undoTimeouts is how long a primary with slots stays flagged as failed even if it answers, in node timeouts. That
	// gives its replicas time to take over.
	undoTimeouts = 2
)

func (d *detector) tick() {
	n := d.n
	// If this process was stalled, pongs may be waiting unread, so it suspects no member until the next tick.
	stalled := d.tickedMs != 0 && n.now.msSince(d.tickedMs) > max(n.settings.NodeTimeoutMs/2, 5*TickMs)
	d.tickedMs = n.now.Ms
	for _, m := range n.members {
		d.expireReports(m)
		if !stalled {
			d.examine(m)
		}
	}
}

// examine flags m as suspected (PFAIL) if it has been silent for the node timeout, or if it is a primary whose process
// has ended and whose replica has taken over its slots.
func (d *detector) examine(m *member) {
	n := d.n
	if m.is(wire.Myself|wire.Handshake) || m.failing() {
		return
	}
	silent := m.pingSentMs != 0 && n.now.msSince(max(m.pingSentMs, m.heardMs)) > n.settings.NodeTimeoutMs
	replaced := n.crashWatch.replaced(m)
	if !silent && !replaced {
		return
	}
	n.note(Notice, "Node %s does not answer, and is suspected (PFAIL)", m)
	m.flags |= wire.Suspected // The flag is neither published in the topology nor saved, so n.changed is not set.
	if n.myself.votes() && (m.votes() || replaced) {
		n.bus.inform((*member).votes)
	}
	d.tally(m)
}

func (d *detector) expireReports(m *member) {
	oldestMs := d.n.now.inMs(-reportTimeouts * d.n.settings.NodeTimeoutMs)
	maps.DeleteFunc(m.reports, func(by *member, ms clock.Instant) bool { return ms < oldestMs || !by.votes() })
}

// reported records or withdraws a failure report: the gossip of member by says whether member about is down.
func (d *detector) reported(by, about *member, down bool) {
	if !down || !by.votes() || about.is(wire.Failed) {
		delete(about.reports, by)
		return
	}
	if about.reports == nil {
		about.reports = map[*member]clock.Instant{}
	}
	if about.reports[by] == 0 {
		// Matched by Valkey's test suite: "Node … reported node … as not reachable".
		d.n.note(Verbose, "Node %s reported node %s as not reachable.", by, about)
	}
	about.reports[by] = d.n.now.Ms
	d.tally(about)
}

// tally declares m failed if this node suspects it and a majority of the voters agrees.
func (d *detector) tally(m *member) {
	n := d.n
	if !m.is(wire.Suspected) {
		return
	}
	d.expireReports(m)
	reports := len(m.reports)
	if n.myself.votes() {
		reports++
	}
	if reports >= n.quorum() {
		n.note(Notice, "A majority of the primaries suspects node %s, so it has failed (FAIL)", m)
		d.declare(m)
	}
}

func (d *detector) declare(m *member) {
	d.markFailed(m)
	message := d.n.bus.message(wire.Fail)
	message.About = m.id
	d.n.bus.broadcast(message)
}

func (d *detector) markFailed(m *member) {
	m.flags = m.flags&^wire.Suspected | wire.Failed
	m.failedMs = d.n.now.Ms
	m.reports = nil
	d.n.changed = true
}

// told applies a FAIL message, in which another member declares that the node id has failed.
func (d *detector) told(by *member, id string) {
	if m := d.n.known(id); m != nil && !m.is(wire.Failed|wire.Myself) {
		d.n.note(Notice, "Node %s declares that node %s has failed (FAIL)", by, m)
		d.markFailed(m)
	}
}

// answered records a pong from m. It clears m's Suspected flag, and its Failed flag where that is allowed.
func (d *detector) answered(m *member) {
	n := d.n
	m.pongMs, m.pingSentMs = n.now.Ms, 0
	switch {
	case !m.is(wire.Failed):
		m.flags &^= wire.Suspected
		return
	case !m.votes():
		n.note(Notice, "Node %s, which owns no slots, answers again and no longer counts as failed", m)
	case n.settings.Strict || n.now.msSince(m.failedMs) > undoTimeouts*n.settings.NodeTimeoutMs:
		n.note(Notice, "Node %s answers again and has not been replaced, so it no longer counts as failed", m)
	default:
		return
	}
	m.flags &^= wire.Failed
	n.changed = true
}

// warmingUp reports whether this node is a primary that has only just started.
func (d *detector) warmingUp() bool {
	return d.n.myself.is(wire.Primary) && !d.ok && d.n.now.Ms-d.startedMs < startDelayMs
}

// judge decides whether the cluster state is ok or fail, and logs changes.
func (d *detector) judge() {
	n := d.n
	served, reachable := 0, 0
	for _, m := range n.members {
		if !m.is(wire.Failed) {
			served += m.slotCount
		}
		if m.votes() && !m.failing() {
			reachable++
		}
	}
	trouble := ""
	switch {
	case reachable < n.quorum():
		// Matched by Valkey's test suite: "minority partition".
		trouble = "This node is in a minority partition: it reaches no majority of the primaries."
		if n.voters() > 0 {
			d.minorityMs = n.now.Ms
		}
	case n.settings.RequireCoverage && served < slot.Count:
		// Matched by Valkey's test suite: "At least one hash slot is not served by any available node".
		trouble = "At least one hash slot is not served by any available node, and cluster-require-full-coverage is on."
	}
	// A primary that was cut off waits to hear whether it was replaced meanwhile.
	rejoinMs := min(max(n.settings.NodeTimeoutMs, rejoinLeastMs), rejoinMostMs)
	rejoining := n.myself.is(wire.Primary) && n.now.msSince(d.minorityMs) < rejoinMs
	switch {
	case trouble == "" && !d.ok && !rejoining && !d.warmingUp() && !n.restart.waiting():
		d.ok = true
		d.trouble = ""
		n.view = nil
		// Matched by Testcontainers setups and the test harness of redis-rs: "Cluster state changed: ok".
		n.note(Notice, "Cluster state changed: ok")
	case trouble != "" && d.ok:
		d.ok, n.view = false, nil
		n.note(Warning, "This node stops serving, because the cluster is down")
	}
	if trouble != "" && trouble != d.trouble && n.voters() > 0 && !d.warmingUp() {
		d.trouble = trouble
		n.note(Warning, "The cluster is down. %s", trouble)
	}
}

// judgeCoverage sets the cluster state in a strict cluster: ok if every slot has an owner that has not failed. The
// state is only informational there, since each shard serves whenever its primary holds the lease.
func (d *detector) judgeCoverage() {
	served := 0
	for _, m := range d.n.members {
		if !m.is(wire.Failed | wire.NoAddress) {
			served += m.slotCount
		}
	}
	if ok := served == slot.Count; ok != d.ok {
		d.ok = ok
		if ok {
			// Matched by Testcontainers setups and the test harness of redis-rs: "Cluster state changed: ok".
			d.n.note(Notice, "Cluster state changed: ok")
		}
	}
}
