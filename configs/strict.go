package configs

import "errors"

var (
	errStrictFlush = errors.New("min-sync-replicas cannot be used with repl-diskless-load flush-before-load: a " +
		"replica must keep its data until a whole copy has arrived")
	errAloneInShard = errors.New("sync-serve-alone cannot be used with cluster-enabled yes: a slot move relies on two " +
		"copies of each shard's slot map")
	errAloneWithMore = errors.New("sync-serve-alone cannot be used with min-sync-replicas above 1, which asks for " +
		"three or more copies of each write")
	errAloneWithoutAOF = errors.New("sync-serve-alone needs appendonly yes: a server that runs alone has each write " +
		"only on its own disk")
)

// CheckStrict returns an error if strict mode is on together with a directive that conflicts with it.
func (s *Server) CheckStrict() error {
	switch {
	case s.MinSyncReplicas > 0 && s.ReplDisklessLoad == DisklessLoadFlush:
		return errStrictFlush
	case !s.SyncServeAlone:
	case s.ClusterEnabled:
		return errAloneInShard
	case s.MinSyncReplicas > 1:
		return errAloneWithMore
	case s.MinSyncReplicas == 1 && !s.Appendonly:
		return errAloneWithoutAOF
	}
	return nil
}

// StrictCluster reports whether the server is a node of a strict cluster, in which sentinels choose the primaries. This
// cannot change while the server runs.
func (s *Server) StrictCluster() bool { return s.ClusterEnabled && s.MinSyncReplicas > 0 }

// ElectingCluster reports whether the server is a node of a cluster that elects its primaries by itself.
func (s *Server) ElectingCluster() bool { return s.ClusterEnabled && s.MinSyncReplicas == 0 }
