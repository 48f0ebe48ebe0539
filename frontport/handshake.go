package frontport

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/protocol/keep"
)

// This file has the code that blocks on a server, which therefore runs on goroutines outside the event loops.

// dialWire connects to the primary of r, and calls greet on the connection unless greet is nil. limit is the timeout of
// the TCP dial alone. ctx must end with r at the latest.
func (d *dispatcher) dialWire(
	ctx context.Context, r *route, how core.Dial, limit time.Duration, greet func(io.ReadWriter) error,
) (*wire, error) {
	plain, err := d.port.dial(ctx, r, how, limit)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	spare := context.AfterFunc(ctx, func() { _ = plain.Close() }) // Closing interrupts a blocked read or write.
	conn, err := d.introduce(plain, r, d.certificates.toServer(how.From.Certified), greet)
	switch {
	case !spare():
		return nil, ctx.Err()
	case err != nil:
		return nil, err
	}
	return newWire(conn)
}

func (d *dispatcher) introduce(
	conn net.Conn, r *route, config *tls.Config, greet func(io.ReadWriter) error,
) (net.Conn, error) {
	err := conn.SetDeadline(time.Now().Add(d.port.timeouts().Wait))
	if err == nil && config != nil {
		stuck := time.AfterFunc(handshakeStuckAfter, func() { r.stuckHandshakeAt.Store(new(time.Now())) })
		defer stuck.Stop()
		t := secured(conn, tls.Client, config)
		conn, err = t, t.Handshake()
	}
	if err == nil && greet != nil {
		err = greet(conn)
	}
	return conn, err
}

// dialLink opens a link: one connection that carries many clients. If the server does not support links, dialLink
// records that in r and returns core.ErrNoLinks.
func (d *dispatcher) dialLink(
	ctx context.Context, r *route, how core.Dial, limit time.Duration,
) (w *wire, level keep.LinkLevel, err error) {
	number := fmt.Sprint(how.Number | keep.AsksForMigration)
	greeting := resp.AppendCommand(nil, keep.Command, keep.Version, keep.Link, number)
	w, err = d.dialWire(ctx, r, how, limit, func(server io.ReadWriter) error {
		answer, err := request(server, greeting)
		if err != nil {
			return err
		}
		if loops, known, accepted := keep.ParseLinkAnswer(answer); accepted {
			d.serverLoops.Store(int32(min(loops, linksMax)))
			level = known
			return nil
		}
		if err = core.RefusalOf(answer); errors.Is(err, core.ErrNoSessions) {
			r.refusedLinkAt.Store(new(time.Now()))
			return core.ErrNoLinks
		}
		return err
	})
	return w, level, err
}

// takesLinks reports whether it is worth trying to open a link (one connection that carries many clients) to the
// route's primary.
func (r *route) takesLinks() bool {
	at := r.refusedLinkAt.Load()
	return at == nil || time.Since(*at) > probeEvery
}

// askForSessions uses a throwaway connection to find out whether the primary of r supports kept sessions (client
// connections that survive a failover). It returns nil if so, and core.ErrNoSessions if not.
func (d *dispatcher) askForSessions(r *route, from core.Entry, limit time.Duration) error {
	from.Certified = true
	w, _, err := d.dialLink(r.ctx, r, core.Dial{From: from}, limit)
	if errors.Is(err, core.ErrNoLinks) {
		w, err = d.dialWire(r.ctx, r, core.Dial{From: from}, limit, func(server io.ReadWriter) error {
			answer, err := request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.New))
			if err != nil || answer == keep.OK {
				return err
			}
			return core.RefusalOf(answer)
		})
	}
	if err == nil {
		w.Close()
	}
	return err
}

// request sends b and returns the first line of the answer. It may read and discard bytes after that line.
func request(server io.ReadWriter, b []byte) (answer string, err error) {
	_, _ = server.Write(b) // Even if this fails, the server may have sent an error before it hung up.
	line, err := bufio.NewReaderSize(server, core.RefusalBytesMax).ReadSlice('\n')
	if len(line) >= len(keep.OK) { // A truncated error reply is good enough.
		return string(line), nil
	}
	return string(line), err
}
