package front

import (
	"context"
	"crypto/tls"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// SessionTLS is the TLS of kept sessions. Each function is as Options.TLS, and one goroutine calls both.
type SessionTLS struct{ ToClients, ToServers func() (*tls.Config, error) }

// certificates are the present configurations of SessionTLS. All are nil without TLS.
type certificates struct {
	serving, certified, anonymous atomic.Pointer[tls.Config]

	trouble string // The files were last unusable for this reason.
}

func (c *certificates) toClient() *tls.Config { return c.serving.Load() }

// toServer shows the front port's certificate only for a client that has shown one. So it is still the server that
// decides whether clients need one.
func (c *certificates) toServer(clientIsCertified bool) *tls.Config {
	if clientIsCertified {
		return c.certified.Load()
	}
	return c.anonymous.Load()
}

// follow keeps up with the files until ctx ends.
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
	if o.SessionTLS == nil {
		return
	}
	serving, servingErr := o.SessionTLS.ToClients()
	dialing, dialingErr := o.SessionTLS.ToServers()
	c.serving.Store(serving)
	if dialing != c.certified.Load() { // A new configuration costs new links.
		anonymous := dialing.Clone()
		anonymous.Certificates, anonymous.GetClientCertificate = nil, nil
		c.certified.Store(dialing)
		c.anonymous.Store(anonymous)
	}
	c.trouble = reportTLS(o.Log, c.trouble, errors.Join(servingErr, dialingErr))
}

// reportTLS logs trouble with the certificate files unless it is the same as before, and returns it as text.
func reportTLS(log zerolog.Logger, before string, err error) string {
	if err == nil {
		return ""
	}
	if err.Error() != before {
		log.Warn().Err(err).Msg("The changed certificate files cannot be used; keeping the previous certificates")
	}
	return err.Error()
}
