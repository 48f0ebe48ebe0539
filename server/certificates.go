package server

import (
	"valkey/frontend/certs"
	"valkey/server/engine"
)

// tlsDirectives lists the directives whose change rebuilds the TLS configuration.
var tlsDirectives = []string{
	"tls-cert-file", "tls-key-file", "tls-key-file-pass", "tls-client-cert-file", "tls-client-key-file",
	"tls-client-key-file-pass", "tls-ca-cert-file", "tls-ca-cert-dir", "tls-auth-clients", "tls-protocols", "tls-ciphers",
	"tls-ciphersuites", "tls-session-caching", "tls-replication",
	"tls-alt-cert-file", "tls-alt-key-file", "tls-alt-key-file-pass",
}

// watchTLS registers the callbacks that apply a CONFIG SET of the TLS directives.
func (s *Server) watchTLS() {
	c := s.config
	c.OnChange(s.certificates.Update, tlsDirectives...)
	c.OnChange(s.switchBusTLS, "tls-cluster")
	c.OnChange(s.rebindTLS, "tls-port")
	c.OnChange(func() error { s.loops.SetAcceptTLSMax(int(c.MaxNewTlsConnectionsPerCycle)); return nil },
		"max-new-tls-connections-per-cycle")
}

// rebindTLS reloads the certificates, and then listens on the new tls-port.
func (s *Server) rebindTLS() error {
	if err := s.certificates.Update(); err != nil {
		return err
	}
	return s.rebind(s.loops.RebindTLS, s.config.TlsPort, refusalPort)
}

// Certificates describes the certificates in use.
func (h host) Certificates() engine.Certificates {
	l := h.s.certificates.Loaded()
	if l == nil {
		return engine.Certificates{}
	}
	return engine.Certificates{
		Server: certificate(l.ServerCert), Alt: certificate(l.AltCert), Client: certificate(l.ClientCert),
		CA: certificate(l.CA),
	}
}

func certificate(c certs.Certificate) engine.Certificate {
	if c.Serial == "" {
		return engine.Certificate{}
	}
	return engine.Certificate{Serial: c.Serial, ExpiresMs: c.NotAfter.UnixMilli()}
}
