package frontport

import (
	"context"
	"crypto/tls"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontend/certs"
)

// SessionTLS supplies the TLS configurations of kept sessions (those that survive a failover), whose TLS ends at the
// front port. Each function behaves like Access.TLS, and a single goroutine calls both.
type SessionTLS struct{ ToClients, ToServers func() (*tls.Config, error) }

// certificates holds the current configurations from SessionTLS: serving for clients, and certified and anonymous for
// dialing servers with and without the front port's certificate. All are nil without TLS.
type certificates struct {
	serving, certified, anonymous atomic.Pointer[tls.Config]

	// validity is that of the certificate in serving.
	validity atomic.Pointer[validity]
	// wasAccepted and wasRejected say what clients have made of the present certificate since it has expired.
	wasAccepted, wasRejected atomic.Bool

	// trouble is the last error from loading the certificate files, or "".
	trouble string
}

func (c *certificates) toClient() *tls.Config { return c.serving.Load() }

// validity is the time in which a client that verifies a certificate can accept it.
type validity struct{ from, until time.Time }

// validityOf follows the certificate in serving up to the front port's own authorities. Without such a path it takes
// only the issuer into account: an expired certificate further up is often only one of two ways to a root.
func validityOf(serving *tls.Config) *validity {
	chain := serving.Certificates[0]
	v := &validity{from: chain.Leaf.NotBefore, until: chain.Leaf.NotAfter}
	if until, isTrusted := certs.TrustedUntil(chain, serving.ClientCAs); isTrusted {
		v.until = until
		return v
	}
	issuer := certs.Issuer(chain)
	if issuer == nil {
		return v
	}
	if issuer.NotBefore.After(v.from) {
		v.from = issuer.NotBefore
	}
	if issuer.NotAfter.Before(v.until) {
		v.until = issuer.NotAfter
	}
	return v
}

// hasExpired reports whether the certificate that clients are shown has expired, or is not yet valid.
func (c *certificates) hasExpired() bool {
	v, now := c.validity.Load(), time.Now()
	return v != nil && (now.Before(v.from) || now.After(v.until))
}

// failsClients reports whether all handshakes since the expiry have failed. That takes at least one.
func (c *certificates) failsClients() bool { return c.wasRejected.Load() && !c.wasAccepted.Load() }

// noteHandshake records how a client's handshake has ended. Without a cipher suite it was shown no certificate.
func (c *certificates) noteHandshake(state *tls.ConnectionState) {
	switch {
	case !c.hasExpired():
	case state.HandshakeComplete:
		c.wasAccepted.Store(true)
	case state.CipherSuite != 0:
		c.wasRejected.Store(true)
	}
}

// toServer returns the configuration for dialing a server. It includes the front port's certificate only if the client
// presented a valid one, so the server still decides whether clients need certificates.
func (c *certificates) toServer(clientIsCertified bool) *tls.Config {
	if clientIsCertified {
		return c.certified.Load()
	}
	return c.anonymous.Load()
}

// follow picks up changes to the certificate files until ctx ends.
func (c *certificates) follow(ctx context.Context, o *Options) {
	for o.SessionTLS != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewEvery):
			c.renew(o)
		}
	}
}

func (c *certificates) renew(o *Options) {
	files := o.access().SessionTLS
	if files == nil {
		return
	}
	serving, servingErr := files.ToClients()
	dialing, dialingErr := files.ToServers()
	if c.serving.Swap(serving) != serving {
		c.validity.Store(validityOf(serving))
		c.wasAccepted.Store(false)
		c.wasRejected.Store(false)
	}
	// A loop retires its links when the pointer in certified changes. So that is stored last, and only after a change.
	if dialing != c.certified.Load() {
		c.anonymous.Store(withoutCertificate(dialing))
		c.certified.Store(dialing)
	}
	c.trouble = reportTLS(o.Log, c.trouble, errors.Join(servingErr, dialingErr))
}

func withoutCertificate(config *tls.Config) *tls.Config {
	anonymous := config.Clone()
	anonymous.Certificates, anonymous.GetClientCertificate = nil, nil
	return anonymous
}

// reportTLS logs an error with the certificate files unless its text equals before. It returns that text, or "" if err
// is nil.
func reportTLS(log zerolog.Logger, before string, err error) string {
	if err == nil {
		return ""
	}
	if err.Error() != before {
		log.Warn().Err(err).Msg("The changed certificate files cannot be used; keeping the previous certificates")
	}
	return err.Error()
}
