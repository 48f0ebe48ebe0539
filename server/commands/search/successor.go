package search

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"valkey/frontend/resp"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/peer"
)

// This file carries a request through the failover of the shard that it has been sent to. A strict cluster replaces a
// silent primary within a second, whereas the request would wait for its whole timeout. So would all later commands on
// the client's connection, which libraries then repeat.

// persistence says what a request does if its target does not serve it.
type persistence uint8

const (
	// staysWithNode fails or waits with the node.
	staysWithNode persistence = iota
	// followsShard goes on to the shard's next primary, once this node knows of that.
	followsShard
	// awaitsShard also waits up to failoverMax for that primary. It is for the clients of a cluster's front port, which
	// see no failover. It gives up after that time even if the network is merely silent.
	awaitsShard
)

const (
	// failoverMax is as long as a command waits for a slot whose owner is unknown.
	failoverMax = 2500 * time.Millisecond
	// dialMax limits each dial under awaitsShard. It allows for one lost packet.
	dialMax = 1300 * time.Millisecond
	// keptSilenceMax replaces a connection that a firewall may have forgotten, under awaitsShard. Other requests have no
	// such limit, since on a lossy network a new connection takes longer than the retransmissions.
	keptSilenceMax = 500 * time.Millisecond
	// lookEvery is how often a waiting request looks for a new primary.
	lookEvery = 50 * time.Millisecond
)

// remote is the state that all requests to one address share. Any goroutine may use it.
type remote struct {
	*peer.Pool
	// outage is nil if the last request was served.
	outage atomic.Pointer[outage]
}

// outage is a run of failed requests, up to the end of the last.
type outage struct{ since, until time.Time }

// noteFailure returns for how long requests have been failing, so that a long outage does not delay each of them. Only
// the end of a request counts, since a slow query may have been in order for long.
func (r *remote) noteFailure(began time.Time) time.Duration {
	now := time.Now()
	o := outage{since: now.Add(-min(now.Sub(began), dialMax)), until: now}
	if last := r.outage.Load(); last != nil && now.Sub(last.until) < failoverMax {
		o.since = last.since
	}
	r.outage.Store(&o)
	return o.until.Sub(o.since)
}

// persistenceFor needs the engine lock. isKept says that the request is for a client of a cluster's front port.
func (m *module) persistenceFor(n *topology.Node, isKept bool) persistence {
	switch {
	case routing.ShardOf(m.server) == nil, n.Replica:
		return staysWithNode
	case isKept && !n.Slots.Empty():
		return awaitsShard
	}
	return followsShard
}

// persist runs a command on the primary of t's shard. t then has the address of the server that was asked last.
func (t *target) persist(ctx context.Context, db int, command []string) (resp.Value, error) {
	for {
		began := time.Now()
		v, err := t.tryUntilReplaced(ctx, db, command)
		if !isUnserved(err) {
			t.peer.outage.Store(nil)
			return v, err
		}
		if ctx.Err() != nil {
			return v, err
		}
		failingFor := t.peer.noteFailure(began)
		if next := t.successor(); next != nil {
			t.route = *next
		} else if t.persistence != awaitsShard || failingFor >= failoverMax || !pause(ctx, lookEvery) {
			return v, err
		}
		t.retries++
	}
}

// tryUntilReplaced is try, but fails as soon as the shard has another primary.
func (t *target) tryUntilReplaced(ctx context.Context, db int, command []string) (resp.Value, error) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() { // The goroutine ends with ctx.
		for pause(ctx, lookEvery) {
			if t.successor() != nil {
				cancel()
			}
		}
	})
	return t.try(ctx, db, command)
}

// successor returns the route to the primary of t's shard, or nil if t has that already or none is known. It takes the
// engine lock.
func (t *target) successor() (next *route) {
	m := t.module
	m.server.Workers.Hold(func() {
		v := routing.View(m.server)
		if v == nil {
			return
		}
		i := slices.IndexFunc(v.Nodes, func(n *topology.Node) bool {
			return n.ShardID == t.node.ShardID && n != v.Myself && !n.Replica && !n.Failed
		})
		if i >= 0 && (t.hasFailed || m.addressOf(v.Nodes[i]) != t.address) {
			next = new(m.routeTo(v.Nodes[i]))
		}
	})
	return next
}

// isUnserved reports whether err is one that a failover or a restart causes.
func isUnserved(err error) bool {
	reply, isReply := errors.AsType[resp.Error](err)
	if !isReply || reply == errNodeFailed || reply == errNodeSilent {
		return err != nil
	}
	code, _, _ := strings.Cut(string(reply), " ")
	return slices.Contains([]string{"CLUSTERDOWN", "LOADING", "MASTERDOWN", "NOSYNCREPLICAS", "READONLY"}, code)
}

// pause reports false if ctx has ended first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
