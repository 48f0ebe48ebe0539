package web

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Opener opens a listening socket, as net.Listen does.
type Opener func(network, address string) (net.Listener, error)

// listenAll opens a socket for each word of http-bind, which has the syntax of bind. After an error none is left open.
func listenAll(open Opener, binds []string, port int) (all []net.Listener, err error) {
	for _, word := range binds {
		host, optional := strings.CutPrefix(word, "-")
		network := "tcp4"
		if strings.Contains(host, ":") {
			network = "tcp6"
		}
		if host == "*" || host == "::*" {
			host = ""
		}
		l, err := open(network, net.JoinHostPort(host, strconv.Itoa(port)))
		absent := errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)
		switch {
		case err == nil:
			all = append(all, l)
		case !optional || !absent:
			for _, l := range all {
				l.Close()
			}
			return nil, fmt.Errorf("cannot serve HTTP: %w; check http-port and http-bind", err)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("cannot serve HTTP: http-bind names no address of this machine")
	}
	return all, nil
}

// limitedListener keeps at most connsMax connections open. When it is full, it closes the oldest connection that is not
// streaming events. Refusing the newest would let idle connections lock out health checks, and a load balancer would
// then drop a healthy primary. Only one goroutine may call Accept.
type limitedListener struct {
	net.Listener
	connsMax int
	secure   bool    // connections carry TLS
	open     []*conn // oldest first; some may have been closed since the last Accept
}

func (l *limitedListener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.open = slices.DeleteFunc(l.open, func(c *conn) bool { return c.closed.Load() })
	if len(l.open) >= l.connsMax {
		oldest := slices.IndexFunc(l.open, func(c *conn) bool { return !c.streaming.Load() })
		_ = l.open[max(oldest, 0)].Close()
	}
	c := &conn{Conn: accepted, secure: l.secure}
	l.open = append(l.open, c)
	return c, nil
}

// conn is a client's socket.
type conn struct {
	net.Conn
	secure            bool
	closed, streaming atomic.Bool
	// incomplete says that a request has begun to arrive, but has not reached its handler.
	incomplete atomic.Bool
}

// tooSlow is the reply to a request that has not arrived in time, where net/http would only close the connection.
const tooSlow = "HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\nthe request took too long to arrive\n"

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && !c.secure {
		c.incomplete.Store(true)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) && c.incomplete.Load() {
		_ = c.SetWriteDeadline(time.Now().Add(time.Second)) // the connection is closed whatever fails
		_, _ = io.WriteString(c.Conn, tooSlow)
		_ = c.Close()
	}
	return n, err
}

func (c *conn) Close() error {
	c.closed.Store(true)
	return c.Conn.Close()
}

// CloseWrite lets net/http half-close after an error reply. A full close could send a reset that overtakes the reply.
func (c *conn) CloseWrite() error { return c.Conn.(*net.TCPConn).CloseWrite() }

type connKey struct{}

// withConn stores the socket in the context of its requests, for connOf.
func withConn(ctx context.Context, c net.Conn) context.Context {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

func connOf(r *http.Request) *conn { return r.Context().Value(connKey{}).(*conn) }
