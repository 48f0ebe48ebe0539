package replica

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"time"

	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

var errTryLarge = errors.New("it is time to try large packets again")

// dial connects, from bind-source-addr where that is set, and over TLS with tls-replication.
func (f *primaryLink) dial() (*link.Link, error) {
	r := f.r
	var source string
	var secured *tls.Config
	var limit time.Duration
	if err := f.locked(func() error {
		source, secured = r.Config.BindSourceAddr, r.Certificates()
		f.hasSmallPackets = r.packets.Choose(f.name(), r.now())
		if secured != nil {
			limit = r.packets.HandshakeMax(r.Config.MinSyncReplicas > 0)
		}
		return f.step(core.Dialing{})
	}); err != nil {
		return nil, err
	}
	// Matched by Valkey's tests: the whole text.
	r.Log.Info().Msg("Connecting to PRIMARY " + f.name())
	byName := shell.ByName(r.Names, source, secured)
	if f.hasSmallPackets {
		r.Log.Warn().Msg("Using small packets, since the stream has kept stalling while heartbeats passed. Check the MTU")
		byName.Connect = func(ctx context.Context, to string) (net.Conn, error) { return shell.DialSmall(ctx, to, source) }
	}
	address := net.JoinHostPort(f.address.Host, strconv.FormatInt(f.address.Port, 10))
	return link.Dial(f.ctx, link.Options{
		Dial:    func(ctx context.Context) (net.Conn, error) { return byName.Dial(ctx, address) },
		Secure:  func(ctx context.Context, c net.Conn) (net.Conn, error) { return shell.Secure(ctx, c, secured) },
		DialMax: limit,
		Note:    func(text string) { r.Log.Line(session.LogNotice, text) },
		Durable: f.durable,
		Paired:  r.Pause.Here,
		Lend:    r.Engine.Lend,
		Limits:  &r.limits,
	})
}

// expireSmallPackets ends a link that has had small packets for long enough, at a moment when it has caught up.
func (f *primaryLink) expireSmallPackets() error {
	if f.r.packets.IsSmall(f.r.now()) {
		return nil
	}
	if executed, arrived := f.link.Progress(); !f.live || executed != arrived {
		return nil
	}
	return errTryLarge
}
