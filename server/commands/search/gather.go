package search

import (
	"context"
	"errors"
	"slices"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/search"
)

const (
	// retryPause is the delay before a query is retried because the shards disagree about their slots or about the index's
	// definition.
	retryPause = 20 * time.Millisecond
	// settleTime is how long a query is retried while the shards disagree about the index's definition. FT.ALTER reaches
	// all shards well within this time.
	settleTime = 3 * time.Second
)

// shardsOf returns a predicate for the primaries that may have keys of ix. An index with a hash tag in its name keeps
// its keys in one slot; if this shard owns that slot and is not migrating it, no other shard is asked.
func shardsOf(v *topology.View, ix *search.Index) func(*topology.Node) bool {
	if ix.Schema.SlotTag() != "" {
		n := slot.Of([]byte(ix.Schema.Name))
		if owner := v.Owner(n); owner == v.Myself.Shard() && v.Migrating[n] == nil {
			return func(node *topology.Node) bool { return node == owner }
		}
	}
	return func(node *topology.Node) bool { return !node.Replica }
}

// isLocal reports whether this node has all keys of an index.
func (m *module) isLocal(ix *search.Index) bool {
	v := routing.View(m.server)
	if v == nil {
		return true
	}
	has := shardsOf(v, ix)
	return !slices.ContainsFunc(v.Nodes, func(n *topology.Node) bool { return has(n) && m.otherPrimary(n) })
}

// round is one attempt to answer a request from all shards, based on one view of the cluster. This node answers for its
// own shard, even if it is a replica; for other shards the primary is asked.
type round struct {
	*request
	db      int
	targets []*target
	// own is the primary of this node's shard, which may be this node.
	own  *topology.Node
	turn *search.Turn
	// covered is true if every slot has an owner in the round's view of the cluster.
	covered bool
}

// newRound prepares one attempt to answer req from all shards, using the current view of the cluster. The caller holds
// the engine lock.
func (m *module) newRound(req *request, isKept bool) *round {
	v := routing.View(m.server)
	r := &round{
		request: req, db: req.ix.DB(), targets: m.targets(isKept, shardsOf(v, req.ix)), own: v.Myself.Shard(),
		turn: req.ix.Enter(search.Access{}),
	}
	owned := 0
	for _, n := range v.Nodes {
		owned += n.Slots.Len()
	}
	r.covered = owned == slot.Count
	return r
}

// gather returns a finder that answers req from all shards, outside the engine lock. If a shard disagrees with this
// node about its slots, keys could be missed or counted twice, so the finder retries until the timeout.
func (m *module) gather(req *request, isKept bool) finder {
	r := m.newRound(req, isKept)
	return func(ctx context.Context) (*search.Result, error) {
		// Stop waiting for a silent shard early, to leave time to reply with the other shards' rows.
		if req.options.someShards {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, req.options.timeout-req.options.timeout/10)
			defer cancel()
		}
		for begun := time.Now(); ; {
			release := req.claim.mark()
			res, err := r.run(ctx)
			_, altered := errors.AsType[alteredError](err)
			if !errors.Is(err, errInconsistent) && (!altered || time.Since(begun) > settleTime) {
				return res, err
			}
			release()
			if !pause(ctx, retryPause) {
				return nil, err
			}
			m.server.Workers.Hold(func() { r = m.newRound(req, isKept) })
		}
	}
}

func (r *round) run(ctx context.Context) (*search.Result, error) {
	if !r.covered && !r.options.someShards {
		return nil, errUncovered
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	part := r.OfShard()
	parts, errs := askAll(r.targets, func(t *target) (*search.Result, error) {
		res, err := r.ask(ctx, t, part)
		if needed := !r.options.someShards && !t.optional(); err != nil && needed || errors.Is(err, errInconsistent) {
			cancel(shardFailure{err}) // The round has failed, so stop waiting for the other shards.
		}
		return res, err
	})
	if failure, failed := errors.AsType[shardFailure](context.Cause(ctx)); failed {
		return nil, failure.error
	}
	var answered []*search.Result
	var failure error
	for i, err := range errs {
		if err == nil {
			answered = append(answered, parts[i])
		} else if !r.targets[i].optional() {
			failure = err
		}
	}
	if failure != nil && (len(answered) == 0 || !r.options.someShards || errors.Is(failure, search.ErrNoRoom)) {
		return nil, failure
	}
	return r.Merge(answered), nil
}

// shardFailure wraps the first shard error that makes a whole round fail. It is the cause with which the round's
// context is cancelled.
type shardFailure struct{ error }

// alteredError wraps the error of a shard whose definition of the index differs, or was replaced during the query.
type alteredError struct{ error }

func (r *round) ask(ctx context.Context, t *target, part *search.Request) (*search.Result, error) {
	if t.node == r.own {
		res, err := r.search(ctx, r.turn, part)
		if err == nil && r.options.consistent && r.turn.HaveSlotsMoved() {
			return nil, errInconsistent
		}
		return res, err
	}
	v, err := t.do(ctx, r.db, rowsCommand(r.request, part, t.node))
	var res *search.Result
	if err == nil {
		res, err = readRows(v, r.Query)
	}
	if err == nil && r.claim != nil {
		return res, r.claim.growBy(res.Rows...)
	}
	if errors.Is(err, errOtherSchema) || errors.Is(err, resp.Error(search.ErrDropped)) {
		return nil, alteredError{errShard(t, err)}
	}
	if err != nil && !errors.Is(err, errInconsistent) {
		return nil, errShard(t, err)
	}
	return res, err
}
