package configs

import "errors"

var errStrictFlush = errors.New("min-sync-replicas cannot be used with repl-diskless-load flush-before-load: a " +
	"replica must keep its data until a whole copy has arrived")

// CheckStrict returns an error if strict mode is on together with a directive that conflicts with it.
func (s *Server) CheckStrict() error {
	if s.MinSyncReplicas > 0 && s.ReplDisklessLoad == DisklessLoadFlush {
		return errStrictFlush
	}
	return nil
}

// StrictCluster reports whether the server is a node of a strict cluster, in which sentinels choose the primaries. This
// cannot change while the server runs.
func (s *Server) StrictCluster() bool { return s.ClusterEnabled && s.MinSyncReplicas > 0 }

// ElectingCluster reports whether the server is a node of a cluster that elects its primaries by itself.
func (s *Server) ElectingCluster() bool { return s.ClusterEnabled && s.MinSyncReplicas == 0 }
