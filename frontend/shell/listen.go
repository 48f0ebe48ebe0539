package shell

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
)

// Network converts the configuration to a netloop.Config.
func Network(log zerolog.Logger, c *configs.Config, conns *Conns) netloop.Config {
	return netloop.Config{
		Loops: int(c.IoThreads), Backlog: int(c.TcpBacklog), AcceptMax: int(c.MaxNewConnectionsPerCycle),
		KeepAlive: time.Duration(c.TcpKeepalive) * time.Second, QueryBufferMax: int(c.ClientQueryBufferLimit),
		Limits: conns.Unauthenticated(), MPTCP: c.Mptcp, SocketMark: int(c.SocketMarkId),
		AcceptTLSMax: int(c.MaxNewTlsConnectionsPerCycle), Affinity: affinity(log, c),
		Refused: func(remote string, err error) {
			if errors.Is(err, netloop.ErrFull) {
				conns.rejected()
			}
			log.Debug().Err(err).Str("addr", remote).Msg("A new connection could not be accepted")
		},
		Warn: func(msg string, err error) { log.Warn().Err(err).Str("component", "netloop").Msg(msg) },
	}
}

// Listen opens the configured TCP, TLS and Unix listeners.
func Listen(log zerolog.Logger, c *configs.Config, loops *netloop.Server) error {
	if c.Port != 0 {
		if err := loops.Listen(c.Bind, int(c.Port)); err != nil {
			// Matched by Valkey's tests: "Failed listening on port".
			log.Warn().Msgf("Failed listening on port %d (tcp), aborting.", c.Port)
			return withRemedy(err)
		}
	}
	if c.TlsPort != 0 {
		if err := loops.ListenTLS(c.Bind, int(c.TlsPort)); err != nil {
			// Matched by Valkey's tests: "Failed listening on port".
			log.Warn().Msgf("Failed listening on port %d (tls), aborting.", c.TlsPort)
			return withRemedy(err)
		}
	}
	if c.Unixsocket != "" {
		err := loops.ListenUnix(c.Unixsocket, os.FileMode(c.Unixsocketperm), c.Unixsocketgroup)
		if err != nil {
			return err
		}
	}
	if len(loops.Addrs()) == 0 { // bind "", only optional addresses that are absent, or no port at all
		log.Warn().Msg("Cannot start: the configuration leaves no address to listen on")
		return errNowhere
	}
	return nil
}

// withRemedy adds advice to the common errors of opening a TCP port.
func withRemedy(err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%w; stop the program that uses the port, or choose another port", err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%w; bind takes addresses of this machine, not those of clients", err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%w; ports below 1024 need root or CAP_NET_BIND_SERVICE", err)
	}
	return err
}

var errNowhere = errors.New("there is no address to listen on: set port and bind, or unixsocket")

// Listeners are the addresses that Listen has listened on, for INFO.
func Listeners(c *configs.Config) []session.Listener {
	var out []session.Listener
	if c.Port != 0 {
		out = append(out, session.Listener{Name: "tcp", Binds: c.Bind, Port: int(c.Port)})
	}
	if c.TlsPort != 0 {
		out = append(out, session.Listener{Name: "tls", Binds: c.Bind, Port: int(c.TlsPort)})
	}
	if c.Unixsocket != "" {
		out = append(out, session.Listener{Name: "unix", Binds: []string{c.Unixsocket}})
	}
	return out
}
