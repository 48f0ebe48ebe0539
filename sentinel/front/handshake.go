package front

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// This file has what waits for a server, and so runs beside the loops.

// connect runs a dial on a goroutine, and then gives its outcome to a loop. Every dial ends with its route.
func (d *dispatcher) connect(l *loop, dial func() (*wire, error), done func(*wire, error)) {
	if d.ctx.Err() != nil { // The loop is closing its sessions.
		return
	}
	d.port.running.Go(func() {
		w, err := dial()
		if !l.post(d.ctx, func() { done(w, err) }) && err == nil {
			w.drop()
		}
	})
}

// dialWire connects to a route's primary, and has greet talk to it unless that is nil. limit is for the dial itself.
func (d *dispatcher) dialWire(
	r *route, from entry, config *tls.Config, limit time.Duration, greet func(io.ReadWriter) error,
) (*wire, error) {
	plain, err := dial(r, from, limit)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	spare := context.AfterFunc(r.ctx, func() { _ = plain.Close() }) // That ends any wait.
	conn, err := d.introduce(plain, config, greet)
	switch {
	case !spare():
		return nil, r.ctx.Err()
	case err != nil:
		return nil, err
	}
	return newWire(conn)
}

func (d *dispatcher) introduce(conn net.Conn, config *tls.Config, greet func(io.ReadWriter) error) (net.Conn, error) {
	err := conn.SetDeadline(time.Now().Add(d.port.options.Wait))
	if err == nil && config != nil {
		t := secured(conn, tls.Client, config)
		conn, err = t, t.Handshake()
	}
	if err == nil && greet != nil {
		err = greet(conn)
	}
	return conn, err
}

// dialLink makes a link. It returns errNoLinks for a server that knows none, and notes that in the route.
func (d *dispatcher) dialLink(r *route, key linkKey, limit time.Duration) (*wire, error) {
	return d.dialWire(r, key.entry, key.config, limit, func(server io.ReadWriter) error {
		answer, err := request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.Link, fmt.Sprint(key.number)))
		if err != nil {
			return err
		}
		if text, accepted := strings.CutPrefix(answer, keep.LinkOK); accepted {
			loops, _ := strconv.Atoi(strings.TrimSpace(text)) // Garbage counts as one loop.
			d.serverLoops.Store(int32(min(max(loops, 1), linksMax)))
			return nil
		}
		if err = refusalOf(answer); errors.Is(err, errNoSessions) {
			r.refusedLinkAt.Store(new(time.Now()))
			return errNoLinks
		}
		return err
	})
}

// takesLinks reports whether a link to the route's primary is worth trying.
func (r *route) takesLinks() bool {
	at := r.refusedLinkAt.Load()
	return at == nil || time.Since(*at) > probeEvery
}

// askForSessions returns nil if a route's primary keeps sessions, and errNoSessions if it keeps none.
func (d *dispatcher) askForSessions(r *route, from entry, limit time.Duration) error {
	config := d.certificates.toServer(true)
	w, err := d.dialLink(r, linkKey{entry: from, config: config}, limit)
	if errors.Is(err, errNoLinks) {
		w, err = d.dialWire(r, from, config, limit, func(server io.ReadWriter) error {
			answer, err := request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.New))
			if err != nil || answer == keep.OK {
				return err
			}
			return refusalOf(answer)
		})
	}
	if err == nil {
		w.drop()
	}
	return err
}

// request sends something, and returns the line that answers it. It may read beyond that line.
func request(server io.ReadWriter, b []byte) (answer string, err error) {
	_, _ = server.Write(b) // A server that has hung up may have said why.
	line, err := bufio.NewReaderSize(server, refusalBytesMax).ReadSlice('\n')
	if len(line) >= len(keep.OK) { // A part of a refusal will do.
		return string(line), nil
	}
	return string(line), err
}

// refusalOf returns the error that an answer other than OK stands for.
func refusalOf(answer string) error {
	text, isError := strings.CutPrefix(strings.TrimSpace(answer), "-")
	switch {
	case !isError:
		return fmt.Errorf("the server answers %.32q, so it may need TLS", text)
	case knowsNoSessions(text):
		return errNoSessions
	}
	return errOfServer(text)
}

// isFinal reports whether another try could not improve on a result.
func isFinal(err error) bool {
	refusal, refused := errors.AsType[resp.Error](err)
	return err == nil || refused && refusal != keep.ErrNotPrimary
}
