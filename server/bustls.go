package server

// switchBusTLS applies a change of tls-cluster. The links of the bus are reopened, since they would keep their old
// protocol for good, and since the directive also decides which of a node's two ports comes first in a message.
func (s *Server) switchBusTLS() error {
	if err := s.certificates.Update(); err != nil || s.cluster == nil {
		return err
	}
	s.cluster.KillLinks("", true, true)
	s.cluster.Configure()
	s.warnOfPlainBus()
	return nil
}

// warnOfPlainBus logs a warning if the bus is the gap in a cluster node that is otherwise set up for TLS.
func (s *Server) warnOfPlainBus() {
	if c := s.config; !c.TlsCluster && (c.TlsReplication || c.TlsPort != 0 && c.Port == 0) {
		s.log.Warn().Msg("This server uses TLS, but its cluster bus does not. The bus has no password, and carries " +
			"the messages of PUBLISH. Set tls-cluster yes on all nodes")
	}
}
