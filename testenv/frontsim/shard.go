package frontsim

import (
	"fmt"
	"slices"
	"time"

	"valkey/protocol/shardlist"
	"valkey/server/sessions/receipts"
)

// shard is three servers in strict mode. A write is replicated in the moment in which it runs, so the servers share one
// offset and one table of receipts.
type shard struct {
	shardlist.Named
	w     *world
	fleet *fleet
	// number is its index in fleet.shards.
	number  int
	servers []*server

	primary *server
	epoch   uint64
	// promotedAt is when primary became that.
	promotedAt time.Duration
	// successor is the server that will be promoted unless the primary recovers, or nil.
	successor *server
	// failovers counts the promotions that were begun, so that a timer can tell whether its own is still under way.
	failovers int
	// crashes has the times of the promotions without a hand-over.
	crashes []time.Duration
	// troubledUntil keeps a second fault of the shard from beginning during the first.
	troubledUntil time.Duration
	// isRemoved is set once the sentinels no longer watch it, and isStopped once its servers have ended for good.
	isRemoved, isStopped bool
	// fullAt is when its primary has last had its maxclients.
	fullAt time.Duration

	offset int64
	table  receipts.Table
}

// newShard returns a shard without servers. Its epoch has nothing to do with those of the others.
func (f *fleet) newShard(name string) *shard {
	number := len(f.shards)
	id := fmt.Sprintf("%0*x%024x", shardlist.ClusterIDBytes, f.name, number) // It begins with the cluster's.
	s := &shard{
		ID: id, Name: name, w: f.w, fleet: f, number: number, epoch: uint64(f.w.Rand.IntN(4)),
		troubledUntil: f.troubledUntil,
	}
	f.shards = append(f.shards, s)
	return s
}

func (s *shard) install(m *machine) { s.servers = append(s.servers, newServer(s, m)) }

func (s *shard) String() string {
	if !s.w.shape.isCluster {
		return s.fleet.String()
	}
	return fmt.Sprintf("shard %d (%s) of %v", s.number, s.Name, s.fleet)
}

// hasReplica reports whether one of its servers can exchange packets with another.
func (s *shard) hasReplica(of *server) bool {
	return of.Up && slices.ContainsFunc(s.servers, func(other *server) bool {
		return other != of && other.Up && of.machine.talksTo(other.machine)
	})
}

func (s *shard) review() {
	if s.isStopped {
		return
	}
	for _, server := range s.servers {
		if server.isPrimary && server != s.primary && s.hasReplica(server) {
			server.demote()
		}
	}
	switch {
	case s.hasReplica(s.primary):
		s.successor = nil
		s.primary.wake()
	case s.successor == nil && !s.isRemoved:
		s.beginFailover()
	}
}

func (s *shard) beginFailover() {
	w := s.w
	s.successor = s.pickReplica()
	s.failovers++
	number, detection := s.failovers, w.shape.settings.Silence()
	if s.primary.machine.isUp && !s.primary.Up {
		detection = w.shape.settings.Detection()
	}
	w.After(detection+w.Between(0, decisionMax), func() {
		if s.failovers == number && s.successor != nil && !s.isStopped {
			s.crashes = append(s.crashes, w.Now)
			w.count(failedOver)
			s.promote(s.successor)
			w.review()
		}
	})
}

// decisionMax is how long the sentinels take to replace a primary that they have found down.
const decisionMax = 500 * time.Millisecond

func (s *shard) pickReplica() *server {
	return pick(s.w, slices.DeleteFunc(slices.Clone(s.servers), func(other *server) bool { return other == s.primary }))
}

func (s *shard) promote(next *server) {
	s.w.Logf("%v is the primary of %v", next.machine, s)
	s.primary, s.successor = next, nil
	s.promotedAt = s.w.Now
	s.epoch++
	s.table.Lead(s.w.Rand.Uint64(), s.offset)
	s.offset++
	next.isPrimary = true
}

func (s *shard) stop() {
	s.isStopped = true
	for _, server := range s.servers {
		server.kill()
	}
}

// isGone reports whether the shard does not serve, and no failover will change that.
func (s *shard) isGone() bool { return s.isStopped || s.isRemoved && !s.primary.hasLease() }
