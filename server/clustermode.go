package server

import (
	"cmp"
	"net"
	"strconv"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/shard"
	"valkey/server/cluster/slotmove"
)

// mode returns the server mode that INFO shows.
func mode(clustered bool) string {
	if clustered {
		return "cluster"
	}
	return "standalone"
}

// openCluster sets up the router, the cluster node and the slot mover if cluster-enabled is on, and the shard in a
// strict cluster.
func (s *Server) openCluster() error {
	if !s.config.ClusterEnabled {
		return nil
	}
	s.warnOfPlainBus()
	router := routing.Attach(s.engine)
	s.cluster = new(cluster.Node)
	moving := slotmove.Options{
		Context: s.ctx, Config: s.config, Engine: s.engine, Router: router, Node: s.cluster, Storage: &s.storage,
		Log: s.log, Certificates: s.certificates.Client, Seed: randomSeed(),
	}
	node := cluster.Options{
		Context: s.ctx, Config: s.config, Engine: s.engine, Router: router, Server: clusterMember{s},
		FS: s.fs, Log: s.log, TLS: &s.certificates, Wake: s.loops.Wake, Seed: randomSeed(),
	}
	if s.config.StrictCluster() {
		s.shard = new(shard.Shard)
		moving.Shard, node.Shard = s.shard, s.shard
	}
	s.mover = slotmove.New(moving)
	node.Mover = s.mover
	if s.shard == nil {
		return s.cluster.Open(node)
	}
	s.shard.Open(shard.Options{
		Context: s.ctx, Config: s.config, Engine: s.engine, Storage: &s.storage, Log: s.log, Router: router,
		Strict: &s.strict, Node: s.cluster, Mover: s.mover, Relink: s.relink,
	})
	if err := s.cluster.Open(node); err != nil {
		return err
	}
	s.shard.BeginLoading()
	return nil
}

// relink closes a replica's connection to its primary, which it then opens again.
func (s *Server) relink() {
	for cl := range s.engine.Front.Clients.All {
		if cl.Class() == session.ClassPrimary {
			s.engine.Front.Kill(cl)
			return
		}
	}
}

// followRole tells s.shard, which exists only in a strict cluster (one led by sentinels), that the server's role or
// in-sync set may have changed.
func (s *Server) followRole() {
	if s.shard != nil {
		s.shard.Follow()
	}
}

// awaitsReplicas reports whether the server is a restarted cluster primary that holds off clients until the replicas
// that are ahead of it have accepted or refused a full sync.
func (s *Server) awaitsReplicas() bool { return s.cluster != nil && s.cluster.AwaitsReplicas() }

// replicasOfTarget counts the replicas that could be promoted in place of the node to which MIGRATE sends key.
func (s *Server) replicasOfTarget(address string, key []byte) (count int) {
	v := routing.View(&s.engine.Parts)
	if v == nil {
		return 0
	}
	host, number, _ := net.SplitHostPort(address) // A malformed address matches no node.
	port, _ := strconv.Atoi(number)
	target := cmp.Or(v.At(host, port), v.Migrating[slot.Of(key)])
	if target == nil {
		return 0
	}
	for _, r := range target.Replicas {
		if r.CouldSucceed() {
			count++
		}
	}
	return count
}

func (s *Server) stepMover(nowMs clock.Instant) (nextMs clock.Instant) {
	if s.mover == nil || !s.loaded {
		return 0
	}
	return s.mover.Step(nowMs)
}

func (s *Server) stepShard(nowMs clock.Instant) (nextMs clock.Instant) {
	if s.shard == nil || !s.loaded {
		return 0
	}
	return s.shard.Step(nowMs)
}

// clusterMember is the adapter through which the cluster node controls the server's role.
type clusterMember struct{ s *Server }

func (m clusterMember) Follow(primary configs.HostPort, moved bool) {
	switch {
	case !m.s.loaded:
		m.s.replica.Follow(primary, nil) // loadData starts the link, with BeginLoaded.
	case moved:
		m.s.replica.Readdress(primary)
	default:
		m.s.follow(primary, nil)
	}
}

func (m clusterMember) Promote() {
	m.s.promote()
	m.s.engine.GraceReplicas()
}

func (m clusterMember) Acknowledge() { m.s.replica.Acknowledge() }
func (m clusterMember) Contact() (up bool, heardMs clock.Instant, ok bool) {
	return m.s.replica.Contact()
}

func (m clusterMember) CopyVerdict() (accepted bool, refusedMs clock.Instant) {
	return m.s.replica.CopyVerdict()
}

func (m clusterMember) Loading() (loading, received bool) {
	return m.s.storage.Loading(), m.s.storage.LoadsReceivedCopy()
}

func (m clusterMember) Fail(err error) {
	m.s.fatal = err
	m.s.stop()
}
