package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/history"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	dialMax = 500 * time.Millisecond
	// hasty and patient are the clients' reply timeouts. A hasty client finds a new primary soon. A patient client is
	// still waiting when a paused primary resumes, or when a held reply is released.
	hasty, patient = time.Second, 10 * time.Second
)

func (f *sentinelFleet) clients() ([]*client, error) {
	var all []*client
	for _, h := range []*lab.Host{f.near, f.far} {
		unchanged, err := f.unchangedClients(h)
		if err != nil {
			return nil, err
		}
		all = append(all, unchanged...)
		for _, patience := range []time.Duration{hasty, patient} {
			library := newLibraryClient(h, &f.view, patience)
			raw := newRawClient(h, f.view.SentinelAddrs(), patience)
			all = append(all, &client{host: h, session: library}, &client{host: h, session: raw})
		}
	}
	return all, nil
}

// dialPrimary connects to a server, and checks its role as Sentinel's guidelines for clients require.
func dialPrimary(from *lab.Host, addr string) (*testenv.Client, error) {
	conn, err := from.Dialer().Connect(addr, dialMax)
	if err != nil {
		return nil, err
	}
	reply, err := conn.Ask(dialMax, "ROLE")
	if role, _ := reply.([]any); err == nil && (len(role) == 0 || role[0] != "master") {
		err = fmt.Errorf("%s is not a primary", addr)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

func subscribe(n *ha.Node, channel string) (*testenv.Client, error) {
	c, err := n.Dial(patient)
	if err != nil {
		return nil, err
	}
	if _, err := c.Ask(patient, "SUBSCRIBE", channel); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// newRawClient returns a client that asks the next sentinel for the primary after each failure.
func newRawClient(from *lab.Host, sentinels []string, patience time.Duration) session {
	return &traffic.Sticky{Limit: patience, Find: func(failures int, _ error) (*testenv.Client, error) {
		sentinel := &ha.Node{Addr: sentinels[failures%len(sentinels)], Dialer: from.Dialer()}
		reply, err := ha.Ask(sentinel, dialMax, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", ha.Name)
		if err != nil {
			return nil, err
		}
		return dialPrimary(from, strings.Join(flatten(reply), ":"))
	}}
}

// libraryClient is go-redis' FailoverClient with custom timeouts. It does not check the server's role, and it resends a
// request that got no reply. Its dialer only opens connections from a lab host and wraps them in watchedConn.
type libraryClient struct {
	goRedis

	// The fields below describe the current request. They need no lock, because the library does its I/O in the caller's
	// goroutine.
	// name is the name of the request's first command, as on the wire. The library's internal commands are in lower case,
	// so they do not match.
	name []byte
	// open counts how often the request was sent without being refused, and so may have been executed.
	open int
}

func newLibraryClient(h *lab.Host, view *ha.Fleet, patience time.Duration) *libraryClient {
	o, sentinels := view.FailoverOptions(), view.SentinelAddrs()
	c := &libraryClient{}
	o.DialTimeout, o.ReadTimeout = patience/2, patience
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := h.Dialer().Within(o.DialTimeout)(ctx, network, addr)
		if err != nil || slices.Contains(sentinels, addr) {
			return conn, err
		}
		return &watchedConn{TCPConn: conn.(*net.TCPConn), client: c}, nil
	}
	c.client = redis.NewFailoverClient(o)
	return c
}

// watchedConn counts how many times a request may have been executed, which the library does not report.
type watchedConn struct {
	*net.TCPConn
	client *libraryClient
	// awaited is true from the write of the request until the next read.
	awaited bool
}

func (c *watchedConn) Write(b []byte) (int, error) {
	if c.awaited = bytes.Contains(b, c.client.name); c.awaited {
		c.client.open++
	}
	return c.TCPConn.Write(b)
}

func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.TCPConn.Read(b)
	if c.awaited && refuses(string(b[:n])) {
		c.client.open--
	}
	c.awaited = false
	return n, err
}

// refuses reports whether the first bytes of an answer promise that the request was not executed.
func refuses(answer string) bool {
	text, failed := strings.CutPrefix(answer, "-")
	return failed && history.IsRefusal(text) || strings.Contains(answer, "\r\n-EXECABORT ")
}

func (c *libraryClient) Do(commands ...[]any) (any, error) {
	c.name, c.open = fmt.Appendf(nil, "\r\n%s\r\n", commands[0][0]), 0
	reply, err := c.goRedis.Do(commands...)
	switch {
	case err == nil:
		return reply, nil
	case c.open == 0:
		return nil, fmt.Errorf("%w: %w", history.ErrNotSent, err)
	default:
		// The prefix keeps err from counting as a refusal (not executed), since an earlier attempt may have been executed.
		return nil, fmt.Errorf("sent, and then: %w", err)
	}
}

func (c *libraryClient) repeats() int { return max(c.open-1, 0) }
