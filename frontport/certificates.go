package frontport

import (
	"context"
	"crypto/tls"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// SessionTLS supplies the TLS configurations of kept sessions (those that survive a failover), whose TLS ends at the
// front port. Each function behaves like Access.TLS, and a single goroutine calls both.
type SessionTLS struct{ ToClients, ToServers func() (*tls.Config, error) }

// certificates holds the current configurations from SessionTLS: serving for clients, and certified and anonymous for
// dialing servers with and without the front port's certificate. All are nil without TLS.
type certificates struct {
	serving, certified, anonymous atomic.Pointer[tls.Config]

	// acceptedAt and rejectedAt are when a client last did so to the certificate, in Unix nanoseconds.
	acceptedAt, rejectedAt atomic.Int64

	// trouble is the last error from loading the certificate files, or "".
	trouble string
}

func (c *certificates) toClient() *tls.Config { return c.serving.Load() }

// expiry reports whether the certificate that clients are shown has expired, and whether all handshakes since then
// have failed. That takes at least one.
func (c *certificates) expiry() (hasExpired, failsClients bool) {
	config := c.toClient()
	if config == nil {
		return false, false
	}
	isPastEnd := config.Certificates[0].Leaf.NotAfter.Before
	acceptedAt, rejectedAt := time.Unix(0, c.acceptedAt.Load()), time.Unix(0, c.rejectedAt.Load())
	return isPastEnd(time.Now()), isPastEnd(rejectedAt) && !isPastEnd(acceptedAt)
}

// noteHandshake records how a client's handshake has ended. Without a cipher suite it was shown no certificate.
func (c *certificates) noteHandshake(state *tls.ConnectionState) {
	if state.HandshakeComplete {
		c.acceptedAt.Store(time.Now().UnixNano())
	} else if state.CipherSuite != 0 {
		c.rejectedAt.Store(time.Now().UnixNano())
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
	if c.serving.Swap(serving) != serving { // The new certificate may have expired already.
		c.acceptedAt.Store(0)
		c.rejectedAt.Store(0)
	}
	// A loop retires its links when the pointer in certified changes. So that is stored last, and only after a change.
	if dialing != c.certified.Load() {
		anonymous := dialing.Clone()
		anonymous.Certificates, anonymous.GetClientCertificate = nil, nil
		c.anonymous.Store(anonymous)
		c.certified.Store(dialing)
	}
	c.trouble = reportTLS(o.Log, c.trouble, errors.Join(servingErr, dialingErr))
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
