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
	// retryPause lies between two attempts of a query whose shards disagree about their slots or about its index.
	retryPause = 20 * time.Millisecond
	// settleTime is how long they may disagree about the index. FT.ALTER reaches them all well within it.
	settleTime = 3 * time.Second
)

// shardsOf returns what accepts the primaries that may have keys of an index. One with a hash tag in its name has its
// keys in one slot, whose owner has them all unless it is migrating them.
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

// round is one attempt to answer a request from all shards, by one view of the cluster. This node answers for its own
// shard, also as a replica; the others are asked at their primaries.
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

// newRound needs the engine lock.
func (m *module) newRound(req *request) *round {
	v := routing.View(m.server)
	r := &round{
		request: req, db: req.ix.DB(), targets: m.targets(shardsOf(v, req.ix)), own: v.Myself.Shard(),
		turn: req.ix.Enter(search.Access{}),
	}
	owned := 0
	for _, n := range v.Nodes {
		owned += n.Slots.Len()
	}
	r.covered = owned == slot.Count
	return r
}

// gather returns what answers a request from all shards, outside the engine lock. While a shard sees its slots
// otherwise than this node does, keys could be missed or counted twice: then it begins again, until the time is up.
func (m *module) gather(req *request) finder {
	r := m.newRound(req)
	return func(ctx context.Context) (*search.Result, error) {
		if req.options.someShards { // a silent shard must leave time to reply with what the others have
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, req.options.timeout-req.options.timeout/10)
			defer cancel()
		}
		for begun := time.Now(); ; {
			res, err := r.run(ctx)
			_, altered := errors.AsType[alteredError](err)
			if !errors.Is(err, errInconsistent) && (!altered || time.Since(begun) > settleTime) {
				return res, err
			}
			select {
			case <-time.After(retryPause):
				m.server.Workers.Hold(func() { r = m.newRound(req) })
			case <-ctx.Done():
				return nil, err
			}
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
			cancel(shardFailure{err}) // the others' results are of no use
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

// shardFailure is the first error that a round cannot do without.
type shardFailure struct{ error }

// alteredError is the error of a shard that has, or has just got, another definition of the index.
type alteredError struct{ error }

func (r *round) ask(ctx context.Context, t *target, part *search.Request) (*search.Result, error) {
	if t.node == r.own {
		return r.search(ctx, r.turn, part)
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
