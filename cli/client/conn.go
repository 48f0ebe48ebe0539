package client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"valkey/cli/options"
	"valkey/frontend/certs"
	"valkey/frontend/resp"
	"valkey/internal/vfs"
)

const (
	// keepAlive finds out that a server is gone while a long command is waited for.
	keepAlive = 15 * time.Second

	readerBytes = 16 << 10
)

// Conn is a connection to a server.
type Conn struct {
	// OnPush gets the messages that come while Do waits for a reply. It may be nil.
	OnPush func(resp.Value)

	// patience, if not 0, is how long the server may be silent.
	patience time.Duration

	net.Conn
	in  *resp.Reader
	out resp.Writer
}

// Dial connects, with the TLS handshake done, and says nothing yet.
func Dial(t *Target) (*Conn, error) {
	dialer := net.Dialer{Timeout: t.Timeout, KeepAlive: keepAlive}
	dialer.SetMultipathTCP(t.MPTCP)
	network := t.Network
	if t.Socket != "" {
		network = "unix"
	}
	conn, err := dialer.Dial(network, t.Address())
	if _, ok := errors.AsType[*net.AddrError](err); ok && network != "unix" {
		conn, err = dialer.Dial("tcp", t.Address()) // it has no address of the kind that is preferred
	}
	if err != nil {
		return nil, err
	}
	if t.TLS {
		if conn, err = secure(conn, t); err != nil {
			return nil, err
		}
	}
	c := &Conn{Conn: conn}
	c.in = resp.NewReaderSize(inflow{c}, readerBytes)
	return c, nil
}

// SetPatience limits each wait for the server, or with 0 none. Keep-alives do not find a frozen process, as its kernel
// answers them. A reply may take longer if it keeps coming. A wait that is given up closes the connection, because the
// late reply would pass for that of the next command.
func (c *Conn) SetPatience(limit time.Duration) {
	c.patience = limit
	_ = c.SetDeadline(time.Time{}) // A connection that cannot have one has ended.
}

// patiently does one read or write.
func (c *Conn) patiently(transfer func([]byte) (int, error), b []byte) (int, error) {
	if c.patience == 0 {
		return transfer(b)
	}
	if err := c.SetDeadline(time.Now().Add(c.patience)); err != nil {
		return 0, err
	}
	n, err := transfer(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		_ = c.Close() // It is given up.
	}
	return n, err
}

// inflow is the bytes that a connection receives.
type inflow struct{ c *Conn }

func (in inflow) Read(b []byte) (int, error) { return in.c.patiently(in.c.Conn.Read, b) }

// secure does the TLS handshake, within the limit that connecting has.
func secure(conn net.Conn, t *Target) (net.Conn, error) {
	cfg, err := certs.Client(vfs.OS{}, t.Certs, t.Insecure)
	if err == nil {
		cfg.ServerName = t.SNI
		if t.Timeout > 0 {
			err = conn.SetDeadline(time.Now().Add(t.Timeout))
		}
	}
	layer := tls.Client(&wire{Conn: conn}, cfg)
	if err == nil {
		err = layer.Handshake()
	}
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	if err != nil {
		_ = conn.Close() // it has said nothing yet
		return nil, options.Sayf("Could not negotiate a TLS connection: %v", err)
	}
	return layer, nil
}

// Greet logs in and selects the database, each if the target asks for it. A server's refusal is an error that begins
// with what was refused; the connection can be used nevertheless.
func (c *Conn) Greet(t *Target) error {
	var login []string
	switch {
	case t.Auth && t.User != "":
		login = []string{"AUTH", t.User, t.Password}
	case t.Auth:
		login = []string{"AUTH", t.Password}
	}
	if err := c.expect("AUTH", login); err != nil {
		return err
	}
	return c.Select(t.DB)
}

// Select changes the database; a new connection has 0.
func (c *Conn) Select(db int) error {
	if db == 0 {
		return nil
	}
	number := fmt.Sprint(db)
	return c.expect("SELECT "+number, []string{"SELECT", number})
}

func (c *Conn) expect(what string, command []string) error {
	if len(command) == 0 {
		return nil
	}
	v, err := c.Do(command...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%s failed: %s", what, v.Str)
	}
	return err
}

// Do sends a command and returns its reply. An error is the connection's: a server's refusal is a reply.
func (c *Conn) Do(args ...string) (resp.Value, error) {
	c.Queue(args...)
	if err := c.Flush(); err != nil {
		return resp.Value{}, err
	}
	return c.Reply()
}

// Queue prepares a command, which Flush sends with the others.
func (c *Conn) Queue(args ...string) {
	c.out.Array(len(args))
	for _, a := range args {
		c.out.BulkString(a)
	}
}

// Flush sends what was queued.
func (c *Conn) Flush() error {
	_, err := c.patiently(c.Write, c.out.Buf)
	c.out.Buf = c.out.Buf[:0]
	return err
}

// Reply reads the next reply. Pushes that come before it go to OnPush, attributes are passed over.
func (c *Conn) Reply() (resp.Value, error) {
	for {
		v, err := c.Read()
		if err != nil || v.Kind != resp.KindPush {
			return v, err
		}
		if c.OnPush != nil {
			c.OnPush(v)
		}
	}
}

// Read reads what comes next, a reply or a push.
func (c *Conn) Read() (resp.Value, error) {
	for {
		v, err := c.in.Read()
		if err != nil || v.Kind != resp.KindAttribute {
			return v, err
		}
	}
}

// Raw is the stream behind what was read, for protocols that begin in the middle of a connection.
func (c *Conn) Raw() io.Reader { return c.in.Buffered() }

// Wait returns nil when something has come, or the connection has ended, which Read tells; or, with nothing lost, what
// stop said before.
func (c *Conn) Wait(stop <-chan os.Signal) os.Signal {
	if c.in.Buffered().Buffered() > 0 {
		return nil
	}
	came := make(chan struct{})
	go func() { // ends with the deadline at the latest
		_, _ = c.in.Buffered().Peek(1) // Read tells of an error, too
		close(came)
	}()
	select {
	case <-came:
		return nil
	case signal := <-stop:
		_ = c.SetReadDeadline(time.Unix(1, 0)) // a connection that cannot have one has ended
		<-came
		_ = c.SetReadDeadline(time.Time{})
		return signal
	}
}

// Explain says in the words of the C library what has happened to a connection: people and scripts know them.
func Explain(err error) string {
	var dns *net.DNSError
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "Server closed the connection"
	case errors.As(err, &dns) && dns.IsNotFound:
		return "Name or service not known"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "Connection timed out"
	case errors.Is(err, resp.ErrReply):
		return "Protocol error, " + strings.TrimPrefix(err.Error(), resp.ErrReply.Error()+": ")
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		text := errno.Error()
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return err.Error()
}
