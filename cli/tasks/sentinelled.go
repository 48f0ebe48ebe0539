package tasks

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// sentinelLed is the topology of fleets and strict clusters.
type sentinelLed struct {
	scope
	dir   *directory
	rules policy
	list  []*shard
}

func (l *sentinelLed) shards() []*shard { return l.list }

func (l *sentinelLed) check(s *shard) error {
	f, err := l.survey(s)
	if err == nil && l.rules.needsSpare {
		err = f.checkRecovered(s.fleet)
	}
	if err != nil {
		return err
	}
	s.fleet, s.slots = f, *slotsOf(f.primary)
	return nil
}

// survey relies on the sentinels for a shard that refuses the task's login. They must have seen each replica linked to
// its primary since the last restart.
func (l *sentinelLed) survey(s *shard) (*fleet, error) {
	if !s.unseen {
		return survey(l.dir, s.name, l.rules)
	}
	sinceMs := time.Since(s.restartedAt).Milliseconds()
	f, err := l.dir.locate(s.name)
	if err != nil {
		return nil, err
	}
	for _, row := range f.replicaRows {
		if row["master-link-status"] != "ok" || row.Int("info-refresh") > sinceMs {
			return nil, fmt.Errorf("%s has yet to see %s follow its primary", f.asked, row.Addr())
		}
	}
	return f, remote.Each(l.dir.sentinels, func(n *remote.Node) error { return checkSentinel(l.dir, f, n, l.rules) })
}

// slotsOf returns the slots of a primary under sentinels, according to its last INFO.
func slotsOf(primary *remote.Node) *slot.Set {
	if primary.Info["shard_id"] == "" {
		return slot.Every()
	}
	owned, _ := slot.ParseRanges(primary.Info["shard_slot_ranges"]) // Garbled ranges count as empty.
	return owned
}

func (l *sentinelLed) successors(s *shard) (replicas []*remote.Node) {
	rows := those(s.replicaRows, sentinels.Promotable)
	slices.SortStableFunc(rows, func(a, b sentinels.Row) int {
		return cmp.Compare(a.Int("slave-priority"), b.Int("slave-priority"))
	})
	for _, row := range rows {
		replicas = append(replicas, l.dir.server(row))
	}
	return replicas
}

// handOver prefers a sentinel that is a member of a group, because members do not vote in the elections of Valkey's
// sentinels, and only members accept a target.
func (l *sentinelLed) handOver(s *shard, to *remote.Node) error {
	if now, err := l.dir.locate(s.name); err != nil || now.primary != s.primary {
		return err
	}
	order := func(n *remote.Node, to *remote.Node) error {
		if err := orderFailover(n, s.name, to); !strings.HasPrefix(remote.Refusal(err), "INPROG") {
			return err
		}
		return nil
	}
	for _, n := range l.dir.sentinels {
		status, _ := n.Record("SENTINEL", "QUORUM", "STATUS") // Valkey's sentinels refuse this.
		if _, err := local(n, "MASTER", s.name); err != nil || status["in-contact"] != "yes" {
			continue
		}
		if takesTarget, _ := n.Knows("sentinel|pause"); !takesTarget { // FAILOVER TO and PAUSE came in the same release.
			to = nil
		}
		return order(n, to)
	}
	return l.dir.anySentinel(func(n *remote.Node) error { return order(n, nil) })
}

func (l *sentinelLed) handBack(s *shard, to *remote.Node) error {
	if now, err := l.dir.locate(s.name); err != nil || now.primary == to && now.record["failover-state"] == "" {
		return err
	}
	return l.dir.anySentinel(func(n *remote.Node) error { return orderFailover(n, s.name, to) })
}

// orderFailover requests a coordinated failover. If to is nil, the sentinels choose the successor.
func orderFailover(sentinel *remote.Node, name string, to *remote.Node) error {
	args := []string{"SENTINEL", "FAILOVER", name, "COORDINATED"}
	if to != nil {
		args = append(args, "TO", to.Target.Host, strconv.Itoa(to.Target.Port))
	}
	_, err := sentinel.Do(args...)
	return err
}
