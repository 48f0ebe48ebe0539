package shell

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/certs"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/vfs"
	"valkey/internal/wake"
	"valkey/protocol/outlook"
)

// Certificates holds the server's TLS configuration, for incoming and outgoing connections. The methods need the
// Front's lock, except Serving, and Reload, which takes it.
type Certificates struct {
	front *session.Front
	loops *netloop.Server
	log   zerolog.Logger
	fs    vfs.FS

	state   tlsState
	loads   uint64
	serving atomic.Pointer[tls.Config]
	// used wakes Reload once certificates have been loaded.
	used chan struct{}
}

// tlsState is a set of certificates in use.
type tlsState struct {
	// loaded is nil while TLS is not needed.
	loaded *certs.Loaded
	// fingerprint is the certs.Fingerprint of the files that were loaded.
	fingerprint string
}

// Open makes a zero Certificates ready to Load.
func (s *Certificates) Open(f *session.Front, loops *netloop.Server, fs vfs.FS, log zerolog.Logger) {
	s.front = f
	s.loops = loops
	s.fs = fs
	s.log = log
	s.used = make(chan struct{}, 1)
}

// Loaded returns the certificates in use, or nil while TLS is not needed.
func (s *Certificates) Loaded() *certs.Loaded { return s.state.loaded }

// Expiry says whether a certificate in use is due for renewal.
func (s *Certificates) Expiry() outlook.Expiry {
	if s.state.loaded == nil {
		return outlook.Expiry{}
	}
	return s.state.loaded.Expiry(time.Now())
}

// Loads returns how many times certificates have been loaded successfully.
func (s *Certificates) Loads() uint64 { return s.loads }

// settings converts the tls-* directives to certs.Settings.
func (s *Certificates) settings() certs.Settings {
	c := s.front.Config
	auth := tls.RequireAndVerifyClientCert
	switch c.TlsAuthClients {
	case configs.TlsAuthClientsNo:
		auth = tls.NoClientCert
	case configs.TlsAuthClientsOptional:
		auth = tls.VerifyClientCertIfGiven
	case configs.TlsAuthClientsYes:
	}
	if !speaksTLS(c) { // HTTPS alone verifies no peer, so it needs no CA.
		auth = tls.NoClientCert
	}
	return certs.Settings{
		Cert: c.TlsCertFile, Key: c.TlsKeyFile, KeyPass: c.TlsKeyFilePass,
		AltCert: c.TlsAltCertFile, AltKey: c.TlsAltKeyFile, AltKeyPass: c.TlsAltKeyFilePass,
		ClientCert: c.TlsClientCertFile, ClientKey: c.TlsClientKeyFile, ClientKeyPass: c.TlsClientKeyFilePass,
		CAFile: c.TlsCaCertFile, CADir: c.TlsCaCertDir,
		Auth: auth, Protocols: c.TlsProtocols, Ciphers: c.TlsCiphers, Ciphersuites: c.TlsCiphersuites,
		Resume: c.TlsSessionCaching, Dials: c.TlsReplication || c.TlsCluster,
	}
}

// speaksTLS reports whether clients or other nodes are spoken to over TLS.
func speaksTLS(c *configs.Config) bool { return c.TlsPort != 0 || c.TlsReplication || c.TlsCluster }

// Load reads the certificates if anything needs them. Open connections are not affected. After an error nothing has
// changed.
func (s *Certificates) Load() error {
	c := s.front.Config
	if https := c.HttpTls && c.HttpPort != 0; !https && !speaksTLS(c) {
		s.state = tlsState{}
		return nil
	}
	state, err := s.read(s.settings())
	if err != nil {
		return err
	}
	s.use(state)
	return nil
}

// Update is Load for CONFIG SET: the cause of a failure goes to the log, and the client gets Valkey's text.
func (s *Certificates) Update() error {
	if s.Load() != nil {
		return errTLS
	}
	return nil
}

// read reads the files; any goroutine may call it.
func (s *Certificates) read(settings certs.Settings) (tlsState, error) {
	// The fingerprint is taken first, so that the next check notices a change made during the load.
	fingerprint := certs.Fingerprint(s.fs, settings)
	loaded, err := certs.Load(s.fs, settings)
	if err != nil {
		s.log.Warn().Err(err).Msg("Failed to configure TLS")
		return tlsState{}, err
	}
	if loaded.Skipped != "" {
		s.log.Warn().Str("reason", loaded.Skipped).Msg("tls-alt-cert-file is skipped")
	}
	return tlsState{loaded, fingerprint}, nil
}

func (s *Certificates) use(state tlsState) {
	s.state = state
	s.loads++
	s.loops.SetTLS(state.loaded.Server)
	s.serving.Store(state.loaded.Server)
	wake.Up(s.used)
}

// Serving returns the current configuration for incoming connections, or nil if none has been loaded yet.
func (s *Certificates) Serving() *tls.Config { return s.serving.Load() }

var errTLS = errors.New("Unable to update TLS configuration. Check server logs.") //nolint:staticcheck // wire text

// Reload checks the certificate files every tls-auto-reload-interval seconds until ctx ends, and reloads them if they
// have changed. Unusable files, such as a new certificate without its key, are retried at the next check.
func (s *Certificates) Reload(ctx context.Context, done chan<- struct{}) {
	defer close(done)
	// Start the ticker only once TLS is in use, since it would be much of an idle server's cost.
	select {
	case <-ctx.Done():
		return
	case <-s.used:
	}
	looked := time.Now()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		var settings certs.Settings
		var was tlsState
		due := false
		s.holding(func() {
			every := time.Duration(s.front.Config.TlsAutoReloadInterval) * time.Second
			due = every > 0 && s.state.loaded != nil && time.Since(looked) >= every
			settings, was = s.settings(), s.state
		})
		if due {
			looked = time.Now()
			s.reloadChanged(settings, was)
		}
	}
}

// reloadChanged reloads the files if they have changed. It reads them outside the lock, and drops the result if other
// certificates were loaded meanwhile.
func (s *Certificates) reloadChanged(settings certs.Settings, was tlsState) {
	if certs.Fingerprint(s.fs, settings) == was.fingerprint {
		s.log.Debug().Msg("TLS materials unchanged, skipping reload")
		return
	}
	state, err := s.read(settings)
	if err != nil {
		return
	}
	s.holding(func() {
		if s.state == was {
			s.use(state)
			// Matched by Valkey's tests: the whole text.
			s.log.Info().Msg("TLS materials reloaded successfully")
		}
	})
}

// LogIn logs a new connection in as the user that its certificate names, if tls-auth-clients-user is on.
func (s *Certificates) LogIn(c *netloop.Conn, cl *session.Client) {
	cert := c.PeerCertificate()
	if cert == nil || s.front.Config.TlsAuthClientsUser == configs.TlsUserOff {
		return
	}
	name := ""
	for _, name = range namesOf(cert, s.front.Config.TlsAuthClientsUser) {
		if u := s.front.Users.Find([]byte(name)); u != nil && u.Enabled() {
			s.front.LogIn(cl, u)
			return
		}
	}
	if name != "" {
		s.front.LogDenial(cl, acl.Entry{Reason: acl.DeniedTLSCert, User: name})
	}
}

// namesOf returns the candidate user names in a certificate: its common name or its URIs, depending on field.
func namesOf(cert *x509.Certificate, field configs.TlsAuthClientsUser) []string {
	if field == configs.TlsUserFromCN {
		return []string{certs.CommonName(cert)}
	}
	return certs.URIs(cert)
}

// Client returns the configuration for connections to other nodes, or nil if tls-replication is off.
func (s *Certificates) Client() *tls.Config { return s.clientIf(s.front.Config.TlsReplication) }

// MigrationClient is Client for MIGRATE, which also uses TLS if tls-cluster is on.
func (s *Certificates) MigrationClient() *tls.Config {
	return s.clientIf(s.front.Config.TlsReplication || s.front.Config.TlsCluster)
}

func (s *Certificates) clientIf(wanted bool) *tls.Config {
	if !wanted || s.state.loaded == nil {
		return nil
	}
	return s.state.loaded.Client
}

func (s *Certificates) holding(do func()) {
	s.front.Lock()
	defer s.front.Unlock()
	do()
}
