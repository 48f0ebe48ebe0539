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
	// keepAlive is the TCP keep-alive period, which detects a vanished server while a slow command is awaited.
	keepAlive = 15 * time.Second

	readerBytes = 16 << 10
)

// Conn is a connection to a server.
type Conn struct {
	// OnPush receives the RESP3 push messages that arrive while Do or Reply waits for a reply. It may be nil.
	OnPush func(resp.Value)

	// patience is the timeout for each read and write. 0 means none.
	patience time.Duration
	// hasTimedOut is set once that has closed the connection.
	hasTimedOut bool

	net.Conn
	in  *resp.Reader
	out resp.Writer
}

// Dial connects to t and completes the TLS handshake, if any. It sends no command; see Greet.
func Dial(t *Target) (*Conn, error) {
	dialer := net.Dialer{Timeout: t.Timeout, KeepAlive: keepAlive}
	dialer.SetMultipathTCP(t.MPTCP)
	network := t.Network
	if t.Socket != "" {
		network = "unix"
	}
	conn, err := dialer.Dial(network, t.Address())
	if _, ok := errors.AsType[*net.AddrError](err); ok && network != "unix" {
		conn, err = dialer.Dial("tcp", t.Address()) // The host has no address in the preferred IP family.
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

// SetPatience sets the timeout for each read and write; 0 means none. Keep-alives cannot detect a frozen server, since
// its kernel answers them. A reply may take longer than limit as long as bytes keep arriving. A timeout closes the
// connection, because the late reply would be mistaken for the reply to the next command.
func (c *Conn) SetPatience(limit time.Duration) {
	c.patience = limit
	_ = c.SetDeadline(time.Time{}) // This fails only on a closed connection.
}

// patiently performs one read or write under the timeout of SetPatience, and closes the connection if it expires.
func (c *Conn) patiently(transfer func([]byte) (int, error), b []byte) (int, error) {
	if c.hasTimedOut {
		return 0, fmt.Errorf("an earlier request has timed out: %w", net.ErrClosed)
	}
	if c.patience == 0 {
		return transfer(b)
	}
	if err := c.SetDeadline(time.Now().Add(c.patience)); err != nil {
		return 0, err
	}
	n, err := transfer(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.hasTimedOut = true
		_ = c.Close() // The timeout is the error to report.
	}
	return n, err
}

// inflow is an io.Reader that applies the connection's timeout to each read.
type inflow struct{ c *Conn }

func (in inflow) Read(b []byte) (int, error) { return in.c.patiently(in.c.Conn.Read, b) }

// secure performs the TLS handshake within t.Timeout. It closes conn on failure.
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
		_ = conn.Close() // The handshake's error is the one to report.
		return nil, options.Sayf("Could not negotiate a TLS connection: %v", err)
	}
	return layer, nil
}

// Greet sends AUTH and SELECT, each only if t requires it. If the server refuses one, the error begins with that
// command's name, and the connection remains usable.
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

// Select switches a new connection to db. It sends nothing for 0, the database in which a connection starts.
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

// Do sends a command and returns its reply. The error reports only a connection failure; an error reply from the server
// is returned as a value.
func (c *Conn) Do(args ...string) (resp.Value, error) {
	c.Queue(args...)
	if err := c.Flush(); err != nil {
		return resp.Value{}, err
	}
	return c.Reply()
}

// Queue appends a command to the output buffer, which Flush sends.
func (c *Conn) Queue(args ...string) {
	c.out.Array(len(args))
	for _, a := range args {
		c.out.BulkString(a)
	}
}

// Queued returns the output buffer, for a caller that encodes a command itself.
func (c *Conn) Queued() *resp.Writer { return &c.out }

// Flush sends what was queued.
func (c *Conn) Flush() error {
	_, err := c.patiently(c.Write, c.out.Buf)
	c.out.Buf = c.out.Buf[:0]
	return err
}

// Reply reads the next reply. It passes any pushes before it to OnPush, and skips attributes.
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

// Read reads the next reply or push, skipping attributes.
func (c *Conn) Read() (resp.Value, error) {
	for {
		v, err := c.in.Read()
		if err != nil || v.Kind != resp.KindAttribute {
			return v, err
		}
	}
}

// Raw returns the unparsed input that follows the last value read, for data that is not RESP, such as a snapshot.
func (c *Conn) Raw() io.Reader { return c.in.Buffered() }

// Wait blocks until input is available or the connection has ended, and returns nil; the next Read tells which. If a
// signal arrives on stop first, Wait returns the signal. It consumes no input.
func (c *Conn) Wait(stop <-chan os.Signal) os.Signal {
	if c.in.Buffered().Buffered() > 0 {
		return nil
	}
	came := make(chan struct{})
	go func() { // The goroutine ends with input, or with the deadline set below.
		_, _ = c.in.Buffered().Peek(1) // The next Read reports any error.
		close(came)
	}()
	select {
	case <-came:
		return nil
	case signal := <-stop:
		_ = c.SetReadDeadline(time.Unix(1, 0)) // This fails only if the connection is closed, which also ends Peek.
		<-came
		_ = c.SetReadDeadline(time.Time{})
		return signal
	}
}

// Explain describes a connection error in the wording of the C library, which people and scripts know.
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
