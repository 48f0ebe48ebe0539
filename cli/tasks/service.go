package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

const (
	// stallDefault is how long writes may stay stopped without progress, unless --max-stall says otherwise.
	stallDefault = 20 * time.Second
	probeEvery   = time.Second
	// probeKey is the key of the test write, a SET XX that never creates it.
	probeKey = "valkey-cli:probe:5f0c9e1b7a"
)

var errStalled = errors.New("writes have stopped")

// service watches, during a task, that clients can write.
type service struct {
	// check returns why clients cannot write, or nil.
	check     func() error
	limit     time.Duration
	checkedAt time.Time
	// stoppedAt is when writes were first seen to fail. It is zero while they work.
	stoppedAt time.Time
}

// guardWrites makes the task verify, after each step and throughout its waits, that clients can write.
func (w *waiter) guardWrites(subject string, check func() error) {
	if w.canWatch(subject, check) {
		w.service = &service{check: check, limit: w.maxStall}
		w.ui.Checked("%s takes writes; the task gives up if they stall for %s", subject, w.maxStall)
	}
}

// canWatch reports whether writes work now. If not, it only adds a caveat: the task did not cause that, and may be the
// cure.
func (w *waiter) canWatch(subject string, check func() error) bool {
	err := check()
	if err != nil {
		w.ui.Caveat("%s takes no writes now, so the task does not watch them: %v", subject, err)
	}
	return err == nil
}

// look makes a test write, and returns why it fails. Once writes have been failing for s.limit, the error is final: it
// ends the task instead of being retried.
func (s *service) look() error {
	began := time.Now()
	err := s.check()
	s.checkedAt = time.Now()
	if err == nil {
		s.stoppedAt = time.Time{}
		return nil
	}
	if s.stoppedAt.IsZero() {
		s.stoppedAt = began
	}
	if retry.IsFinal(err) || time.Since(s.stoppedAt) > s.limit {
		return retry.Finalf("%w: %w", errStalled, err)
	}
	return err
}

// watch tests that clients can write (see look), at most once per probeEvery. The task calls it while waiting for
// something else. It returns an error only if the task must give up. s may be nil.
func (s *service) watch() error {
	if s == nil || time.Since(s.checkedAt) < probeEvery {
		return nil
	}
	if err := s.look(); retry.IsFinal(err) {
		return err
	}
	return nil
}

// forWrites waits until clients can write. It returns at once if the task does not monitor write availability.
func (w *waiter) forWrites(ctx context.Context) error {
	if w.service == nil {
		return nil
	}
	w.service.checkedAt = time.Now() // Keep watch from repeating the test that this wait makes anyway.
	return w.until(ctx, w.service.look)
}

// checkWrites returns why no server of f accepts a write to key, or nil. It tries every server, since the primary may
// have changed since f was read. It continues past a primary that lacks its replicas, which may be cut off and unaware
// of its successor.
func (f *fleet) checkWrites(key string) error {
	var first, deserted error
	for _, n := range f.servers() {
		leads, err := tryWrite(n, key)
		switch {
		case lacksReplicas(err):
			deserted = cmp.Or(deserted, err)
		case leads:
			return err
		default:
			first = cmp.Or(first, err)
		}
	}
	return cmp.Or(deserted, first, fmt.Errorf("no server of %s is a primary", f.name))
}

// lacksReplicas reports whether err is a primary's refusal to write for lack of replicas. A shard puts CLUSTERDOWN
// before the code.
func lacksReplicas(err error) bool {
	text := strings.TrimPrefix(remote.Refusal(err), "CLUSTERDOWN ")
	return client.Code("NOREPLICAS").In(text) || client.Code("NOSYNCREPLICAS").In(text)
}

// tryWrite reports whether n is a primary, and if so tests a write over a new connection. The write is a SET XX of a
// key that does not exist, which goes through all of the server's checks but changes nothing. On a shard of a strict
// cluster, key is replaced by one in a slot that the shard owns now.
func tryWrite(n *remote.Node, key string) (leads bool, err error) {
	newcomer := n.Another()
	defer newcomer.Close()
	newcomer.Patience = briefTrouble
	if err := newcomer.Refresh(); err != nil || newcomer.Info["role"] != "master" {
		return false, err
	}
	if newcomer.Info["shard_id"] != "" {
		owned := slotsOf(newcomer) // A shard without slots is judged by its INFO.
		if owned.Empty() {
			return true, inferWrites(newcomer)
		}
		key = probeKeyIn(owned)
	}
	if !n.DeniesProbe {
		_, err := newcomer.Do("SET", key, "", "XX")
		n.DeniesProbe = client.Code("NOPERM").In(remote.Refusal(err)) || client.UnknownCommand.In(remote.Refusal(err))
		hasMoved := newcomer.Info["shard_id"] != "" && client.Code("MOVED").In(remote.Refusal(err))
		if !n.DeniesProbe && !hasMoved {
			return true, err
		}
	}
	return true, inferWrites(newcomer)
}

// inferWrites judges from INFO whether n would accept writes. It replaces the test write for a user that may only
// administer, or a shard that owns no slot.
func inferWrites(n *remote.Node) error {
	if err := n.Order("PING"); err != nil && !retry.IsFinal(err) { // PING fails while a server cannot persist.
		return err
	}
	limits, _ := n.Record("CONFIG", "GET", "min-slaves-to-write") // CONFIG may be switched off.
	good, limit := n.Info["min_slaves_good_slaves"], n.Info.Int("maxmemory")
	refusedWith := func(text string) error { return remote.RefusalError{Node: n, What: "writes", Text: text} }
	switch {
	case good != "" && n.Info.Int("min_slaves_good_slaves") < limits.Int("min-slaves-to-write"):
		return refusedWith("NOREPLICAS fewer than min-replicas-to-write replicas are good: " + good)
	case limit > 0 && n.Unevictable() > limit:
		return refusedWith("OOM it uses more than maxmemory")
	case n.Info.Int("min_sync_replicas") > 0 && n.Info.Int("sync_lease_ms") == 0:
		return refusedWith("NOSYNCREPLICAS " + n.Info["sync_obstacle"])
	}
	return nil
}

// probeKey returns a key for the test write, in one of the shard's slots if it has any.
func (s *shard) probeKey() string {
	if s.slots.Empty() {
		return probeKey
	}
	return probeKeyIn(&s.slots)
}

// checkWrites tests that clients can write to those of shards that are in focus.
func (p *plan) checkWrites(shards []*shard) error {
	return every(shards, func(s *shard) error {
		if s.idle || s.unseen || !p.covers(s.name) {
			return nil
		}
		return s.checkWrites(s.probeKey())
	})
}

// probeKeyIn returns a variant of probeKey that hashes to one of slots, which must not be empty.
func probeKeyIn(slots *slot.Set) string { return slots.Key(probeKey) }
