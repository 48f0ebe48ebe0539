package tasks

import (
	"slices"
	"time"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

// shard is a fleet with the slots that it serves. A fleet outside any cluster is a shard that has all slots.
type shard struct {
	// fleet is the latest reading. A health check replaces it, and leaves earlier readings as they are.
	*fleet
	slots slot.Set
	// nodeID is the id of the primary on the cluster bus, under --cluster only.
	nodeID string
	// idle is set for a primary without slots on the cluster bus, which neither takes data nor can fail over.
	idle bool
	// unseen is set if the servers refuse the task's login, and so are known only through the sentinels.
	unseen bool
	// restartedAt is when the task last restarted a machine on which the shard depends.
	restartedAt time.Time
}

// shardList is the shards that a task works on.
type shardList interface {
	// String names the fleet or cluster.
	String() string
	shards() []*shard
	// check updates s, and returns why it is not healthy. Its number of requests does not depend on the other shards.
	check(s *shard) error
}

// topology is a list of shards, with the means to fail them over: [sentinelLed] or [busLed].
type topology interface {
	shardList
	// successors returns the replicas that could take over s, the best first.
	successors(s *shard) []*remote.Node
	// handOver asks for a failover that loses no write, preferably to the given replica, which may be nil. The caller
	// repeats it until it succeeds, and then waits for s to be healthy.
	handOver(s *shard, to *remote.Node) error
	// handBack is like handOver, but accepts no other successor.
	handBack(s *shard, to *remote.Node) error
}

// every calls do for each element in turn, and stops at the first error.
func every[E any](list []E, do func(E) error) error {
	for _, e := range list {
		if err := do(e); err != nil {
			return err
		}
	}
	return nil
}

// those returns the elements of list that pass test.
func those[E any](list []E, test func(E) bool) []E {
	return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return !test(e) })
}

func serversOf(shards []*shard) (servers []*remote.Node) {
	for _, s := range shards {
		servers = append(servers, s.servers()...)
	}
	return servers
}

func (s *shard) isActive() bool { return !s.idle }

// checkUnmoved fails if the last health check has found slots moving, or other slots than the planned ones.
func (s *shard) checkUnmoved(planned *slot.Set) error {
	switch info := s.primary.Info; {
	case info.Int("shard_exporting_slots")+info.Int("shard_importing_slots")+info.Int("shard_prepared_slots") > 0:
		return retry.Finalf("slots of %s are moving: run the task again when that has ended", s.name)
	case s.slots != *planned:
		return retry.Finalf("the slots of %s have changed meanwhile", s.name)
	}
	return nil
}
