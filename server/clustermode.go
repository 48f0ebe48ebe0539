package server

import (
	"valkey/configs"
	"valkey/server/cluster"
	"valkey/server/cluster/mover"
	"valkey/server/engine"
)

// mode is what INFO calls the server.
func mode(c *configs.Config) string {
	if c.ClusterEnabled {
		return "cluster"
	}
	return "standalone"
}

func databases(c *configs.Config) int {
	if c.ClusterEnabled {
		return int(c.ClusterDatabases)
	}
	return int(c.Databases)
}

// openCluster makes the server a node of a cluster, if it is to be one.
func (s *Server) openCluster() error {
	if !s.config.ClusterEnabled {
		return nil
	}
	s.cluster = new(cluster.Node)
	s.mover = mover.New(mover.Options{
		Context: s.ctx, Config: s.config, Engine: s.engine, Storage: &s.storage, Log: s.log,
		Certificates: s.certificates.Client, Seed: randomSeed(),
	})
	s.engine.Hosts.Cluster = s.cluster
	s.engine.Hosts.Mover = &engine.SlotMover{SlotCommands: s.mover, SlotEvents: s.mover, SlotState: s.mover}
	return s.cluster.Open(cluster.Options{
		Context: s.ctx, Config: s.config, Engine: s.engine, Server: clusterMember{s}, FS: s.fs, Log: s.log,
		TLS: &s.certificates, Locked: s.storage.Locked, Seed: randomSeed(),
	})
}

func (s *Server) stepMover(nowMs int64) (nextMs int64) {
	if s.mover == nil || !s.loaded {
		return 0
	}
	return s.mover.Step(nowMs)
}

// clusterMember is the server as its cluster node sees it.
type clusterMember struct{ s *Server }

func (m clusterMember) Follow(primary configs.HostPort) {
	if !m.s.loaded {
		m.s.replica.Follow(primary, nil) // BeginLoaded comes when the data is loaded
		return
	}
	m.s.follow(primary, nil)
}

func (m clusterMember) Promote()                                   { m.s.promote() }
func (m clusterMember) Contact() (up bool, heardMs int64, ok bool) { return m.s.replica.Contact() }

func (m clusterMember) Fail(err error) {
	m.s.fatal = err
	m.s.stop()
}
