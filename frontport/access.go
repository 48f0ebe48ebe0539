package frontport

import (
	"cmp"
	"crypto/tls"

	"valkey/frontport/core/discovery"
)

// Address is where a sentinel listens.
type Address = discovery.Address

// Access is how a front port finds its fleet, and is let in. It can change without closing a client.
type Access struct {
	// Sentinels are the first to be asked. The rest of their group is learned.
	Sentinels []Address
	// User and Password are the credentials for the sentinels; "" means none.
	User, Password string
	// TLS, unless nil, returns the configuration for each new connection to a sentinel, and to a server for a relayed
	// client of a Unix socket. On an error it also returns the last good configuration.
	TLS func() (*tls.Config, error)
	// SessionTLS configures TLS for kept sessions, the client connections that survive a failover. It is nil if clients
	// and servers use no TLS.
	SessionTLS *SessionTLS
}

// access returns the Access that applies now. Any goroutine may call it.
func (o *Options) access() *Access {
	if o.Renewed == nil {
		return &o.Access
	}
	return cmp.Or(o.Renewed.Load(), &o.Access)
}

// login returns the AUTH command for the sentinels, or nil if there is no password.
func (a *Access) login() [][]string {
	switch {
	case a.Password == "":
		return nil
	case a.User == "":
		return [][]string{{"AUTH", a.Password}}
	default:
		return [][]string{{"AUTH", a.User, a.Password}}
	}
}
