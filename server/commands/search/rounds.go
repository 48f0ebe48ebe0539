package search

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/search"
)

// rounds is the state of the background repair that makes the search index definitions in a cluster converge. A primary
// that has slots and any [search.Version] (a timestamped definition or tombstone) visits the other primaries in turn,
// and sends each the versions that it lacks.
type rounds struct {
	visiting bool
	// lastMs is the time at which step last looked for a node to exchange index definitions with.
	lastMs clock.Instant
	// visits holds the outcome of the last exchange of index definitions with each node, keyed by node id.
	visits map[string]visited
}

// visited is the outcome of the last exchange of index definitions with a node, which decides when the next one is due.
type visited struct {
	atMs    clock.Instant
	pauseMs int64
	// complaint is the text of the node's refusal, kept so that a repeat is not logged.
	// It is empty if the node did not refuse.
	complaint string
}

const (
	// roundPauseMs is the minimum time between any two visits (which bring another node's index definitions up to date),
	// and visitPauseMs between two visits to the same node.
	roundPauseMs = 100
	visitPauseMs = 1000
	// refusedPauseMs replaces visitPauseMs for a node that has refused to exchange index definitions, since each refusal
	// shows up in its logs and counters.
	refusedPauseMs = 10_000
	// visitTimeout bounds how long a silent node delays the exchange of index definitions with the others.
	visitTimeout = 3 * time.Second
)

// step lets the index registry do its background work, and begins to synchronize index definitions with another node if
// that is due.
func (m *module) step(waiting.Run) (nextMs clock.Instant, more bool) {
	r, now := &m.rounds, m.server.Now()
	if m.server.Clustered() && !r.visiting && now-r.lastMs >= roundPauseMs {
		r.lastMs = now
		m.beginVisit(now)
	}
	return m.Registry.Step()
}

// beginVisit starts to exchange index definitions with one of the primaries for which that is due: the one visited
// least recently, so a new node comes first.
func (m *module) beginVisit(nowMs clock.Instant) {
	v, r := routing.View(m.server), &m.rounds
	if v == nil || m.server.Workers == nil || v.Myself.Slots.Empty() || m.server.States.Any(state.Loading|state.Replica) {
		return
	}
	maps.DeleteFunc(r.visits, func(id string, _ visited) bool { return v.Node(id) == nil })
	var due *topology.Node
	for _, n := range v.Nodes {
		last := r.visits[n.ID]
		wanted := m.otherPrimary(n) && !n.Failed && nowMs.MsSince(last.atMs) >= last.pauseMs
		if wanted && (due == nil || last.atMs < r.visits[due.ID].atMs) {
			due = n
		}
	}
	if due == nil {
		return
	}
	t := m.targets(false, func(n *topology.Node) bool { return n == due })[0]
	dbs, complaint := m.Databases(), r.visits[due.ID].complaint
	r.visiting = true
	m.server.Workers.Go(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, visitTimeout)
		defer cancel()
		var err error
		for _, db := range dbs {
			err = cmp.Or(err, m.visit(ctx, t, db))
		}
		m.endVisit(t, err, complaint)
	})
}

// endVisit records the outcome of a visit. It logs a refusal unless its text equals complaint, the refusal logged last.
// It runs outside the engine lock.
func (m *module) endVisit(t *target, err error, complaint string) {
	outcome := visited{pauseMs: visitPauseMs}
	if isRefusal(err) {
		outcome = visited{pauseMs: refusedPauseMs, complaint: err.Error()}
	}
	if outcome.complaint != "" && outcome.complaint != complaint {
		m.warn("The search indexes of a node cannot be kept up to date. If it misses an FT.CREATE or FT.DROPINDEX, repeat "+
			"that command", session.LogText("node", t.address), session.LogText("reason", outcome.complaint))
	}
	m.server.Workers.Hold(func() {
		r := &m.rounds
		if r.visits == nil {
			r.visits = map[string]visited{}
		}
		outcome.atMs = m.server.Now()
		r.visiting, r.visits[t.node.ID] = false, outcome
	})
}

// isRefusal reports whether err is an error reply from a node that retrying will not fix, such as a missing permission.
func isRefusal(err error) bool {
	reply, ok := errors.AsType[resp.Error](err)
	code, _, _ := strings.Cut(string(reply), " ")
	return ok && (reply == errPrefix || slices.Contains([]string{"ERR", "NOAUTH", "NOPERM", "WRONGPASS"}, code))
}

// visit brings the search index definitions in database db of node t up to date. It runs outside the engine lock.
func (m *module) visit(ctx context.Context, t *target, db int) error {
	var digest string
	m.server.Workers.Hold(func() { digest = m.Digest(db) })
	theirs, err := t.holdings(ctx, db, digest)
	joining := t.optional()
	if theirs.digest == digest && (!joining || !lacksVersions(err)) {
		return err
	}
	var own []search.Version
	m.server.Workers.Hold(func() { own = m.Versions(db) })
	if err := m.awaitCommit(ctx); err != nil {
		return err
	}
	switch {
	case lacksVersions(err):
		return cmp.Or(t.greet(ctx, db, own), err)
	case err != nil:
		return err
	case joining && differ(own, theirs.versions):
		_, err = t.do(ctx, db, search.AppendVersions([]string{shardCommand, "MERGE", theirs.digest}, own))
		return err
	}
	known := bySubject(theirs.versions)
	own = slices.DeleteFunc(own, func(v search.Version) bool {
		other, ok := known[v.Subject]
		return ok && !v.Supersedes(other)
	})
	if len(own) > 0 {
		_, err = t.do(ctx, db, search.AppendVersions([]string{shardCommand, "MERGE", ""}, own))
	}
	return err
}

// differ reports whether theirs differs from own, ignoring tombstones in theirs for indexes, aliases or word lists that
// own does not know.
func differ(own, theirs []search.Version) bool {
	known := bySubject(own)
	theirs = slices.DeleteFunc(slices.Clone(theirs), func(v search.Version) bool {
		_, ok := known[v.Subject]
		return !ok && v.IsTombstone()
	})
	return !slices.Equal(search.AppendVersions(nil, own), search.AppendVersions(nil, theirs))
}

// greet creates every index on a node that cannot exchange versioned index definitions and has no slots yet. The caller
// skips such a node if it has slots, since it may have seen an index dropped that this node still has.
func (t *target) greet(ctx context.Context, db int, versions []search.Version) (err error) {
	for _, v := range versions {
		if v.IsIndex() && !v.IsTombstone() {
			_, failure := t.do(ctx, db, slices.Concat([]string{shardCommand, "CREATE"}, v.Words))
			err = cmp.Or(err, failure)
		}
	}
	return err
}
