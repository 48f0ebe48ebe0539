package configs

import "errors"

var (
	errStrictCluster = errors.New("min-sync-replicas cannot be used with cluster-enabled yes: strict mode needs " +
		"sentinels to choose the primary")
	errStrictFlush = errors.New("min-sync-replicas cannot be used with repl-diskless-load flush-before-load: a " +
		"replica must keep its data until a whole copy has arrived")
)

// CheckStrict says why strict mode cannot be on together with the other directives.
func (s *Server) CheckStrict() error {
	switch {
	case s.MinSyncReplicas == 0:
		return nil
	case s.ClusterEnabled:
		return errStrictCluster
	case s.ReplDisklessLoad == DisklessLoadFlush:
		return errStrictFlush
	}
	return nil
}
