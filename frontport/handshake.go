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

// dialWire connects to the primary of r, and calls greet on the connection unless greet is nil. ctx must end with r at
// the latest.
func (d *dispatcher) dialWire(
	ctx context.Context, r *route, how core.Dial, greet func(io.ReadWriter) error,
) (*wire, error) {
	plain, err := d.port.dial(ctx, r, how, dialMax)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	spare := context.AfterFunc(ctx, func() { _ = plain.Close() }) // Closing interrupts a blocked read or write.
	conn, err := d.introduce(plain, d.certificates.toServer(how.From.Certified), greet)
	switch {
	case !spare():
		return nil, ctx.Err()
	case err != nil:
		return nil, err
	}
	return newWire(conn)
}

func (d *dispatcher) introduce(conn net.Conn, config *tls.Config, greet func(io.ReadWriter) error) (net.Conn, error) {
	err := conn.SetDeadline(time.Now().Add(d.port.timeouts().Wait))
	if err == nil && config != nil {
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
	ctx context.Context, r *route, how core.Dial,
) (w *wire, level keep.LinkLevel, err error) {
	words := []string{keep.Command, keep.Version, keep.Link, fmt.Sprint(how.Number | keep.AsksForMigration)}
	removed := d.port.removedShard()
	if removed != "" { // No sentinel watches the address any more, and another server may have taken it.
		words = append(words, removed)
	}
	greeting := resp.AppendCommand(nil, words...)
	w, err = d.dialWire(ctx, r, how, func(server io.ReadWriter) error {
		answer, err := request(server, greeting)
		if err != nil {
			return err
		}
		if loops, known, accepted := keep.ParseLinkAnswer(answer); accepted {
			d.serverLoops.Store(int32(min(loops, linksMax)))
			level = known
			return nil
		}
		switch err = core.RefusalOf(answer); {
		case !errors.Is(err, core.ErrNoSessions):
			return err
		case removed != "":
			r.hasMetStranger.Store(true)
			return errStranger
		default:
			if d.port.follower.isMoving.Load() {
				r.isAdapted.Store(true)
			}
			r.refusedLinkAt.Store(new(time.Now()))
			return core.ErrNoLinks
		}
	})
	return w, level, err
}

// takesLinks reports whether it is worth trying to open a link (one connection that carries many clients) to the
// route's primary.
func (r *route) takesLinks() bool {
	at := r.refusedLinkAt.Load()
	return at == nil || time.Since(*at) > askSupportEvery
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
