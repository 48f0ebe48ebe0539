// Package peer is the client with which a server sends commands to the client port of another server.
//
// A login discloses the fleet's password, so an Access takes its address only from the configuration or from the
// cluster's membership, never from a client's data or from a reply.
package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/shell"
)

// errNoAddress rejects an address with an empty host. A dialer would take that to mean this machine, and send the login
// there.
var errNoAddress = errors.New("the address of the node is unknown")

// Access holds the address and credentials for connecting to a server.
type Access struct {
	Address        string        // host:port
	Source         string        // the local IP address; empty for any
	TLS            *tls.Config   // nil for plain TCP
	User, Password string        // without a password, no AUTH is sent
	DialMax        time.Duration // 0 leaves the limit to the context
	// KeptSilenceMax, unless 0, is how long the other machine may leave a request on a [Pool]'s kept connection
	// unacknowledged. The request is then repeated on a new connection.
	KeptSilenceMax time.Duration
}

// Conn is a connection to a server. One goroutine may read it while another writes.
type Conn struct {
	net.Conn
	Replies *resp.Reader
}

// Dial connects without logging in. The context limits only the connecting.
func (a Access) Dial(ctx context.Context) (*Conn, error) {
	if host, _, _ := net.SplitHostPort(a.Address); host == "" {
		return nil, errNoAddress
	}
	if a.DialMax > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.DialMax)
		defer cancel()
	}
	conn, err := shell.Dial(ctx, a.Address, a.Source, a.TLS)
	if err != nil {
		return nil, err
	}
	return &Conn{Conn: conn, Replies: resp.NewReader(conn)}, nil
}

// Login sends AUTH, if there is a password.
func (c *Conn) Login(a Access) (err error) {
	switch {
	case a.Password == "":
	case a.User == "":
		_, err = c.Ask("AUTH", a.Password)
	default:
		_, err = c.Ask("AUTH", a.User, a.Password)
	}
	return err
}

// Ask sends a command and returns its reply. An error reply is a resp.Error.
func (c *Conn) Ask(command ...string) (resp.Value, error) {
	if _, err := c.Write(resp.AppendCommand(nil, command...)); err != nil {
		return resp.Value{}, err
	}
	v, err := c.Replies.Read()
	if err == nil && v.IsError() {
		err = resp.Error(v.Str)
	}
	return v, err
}

// Interrupt makes all pending and future reads and writes fail. Unlike Close, it never waits to send a TLS alert.
func (c *Conn) Interrupt() {
	_ = c.SetDeadline(time.Unix(1, 0)) // fails only if the connection is closed
}
