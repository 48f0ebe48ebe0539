package names

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"valkey/internal/hosts"
)

// Dialer says how to reach a peer. Its methods take a host:port, whose host may also be an IP address.
type Dialer struct {
	// Book is nil if nothing is to be remembered.
	Book *Book
	// Connect opens a TCP connection to an ip:port, and gives up when ctx ends. Several goroutines call it, also after
	// Dial has returned.
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// TLS is what the peer requires, or nil. Only the question for its identity uses it.
	TLS *tls.Config
	// ReportsRefusal makes a refusal at the last known address end the dial, for a caller that takes it as evidence of a
	// crash, and soon dials again.
	ReportsRefusal bool
}

func hasName(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && hosts.IsName(host)
}

// Learn finds out, in the background, which process address leads to. It has to be repeated after that has restarted.
func (d Dialer) Learn(address string) {
	if d.Book != nil && hasName(address) {
		d.Book.lookUp(d, address, true)
	}
}

// Check returns the error that a dial of address would get from its lookup, if there were no last known address.
func (d Dialer) Check(ctx context.Context, address string) error {
	if d.Book == nil || !hasName(address) {
		return nil
	}
	l := d.Book.lookUp(d, address, false)
	select {
	case <-l.ended.Done():
		return l.err
	case <-ctx.Done():
		return errUnanswered(ctx, address)
	}
}

// Dial returns a connection from Connect, on which nothing has been sent. If that leads to the last known address, and
// the late answer then has only others, it is closed.
func (d Dialer) Dial(ctx context.Context, address string) (net.Conn, error) {
	if !hasName(address) {
		return d.Connect(ctx, address)
	}
	if d.Book == nil {
		d.Book = new(Book)
	}
	l := d.Book.lookUp(d, address, false)
	var stranger *process
	for pause := lateAfter - time.Since(l.began); ; pause = retryAfter {
		select {
		case <-l.ended.Done():
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, errUnanswered(ctx, address)
		}
		if p := d.Book.lastKnown(l.entry); p != nil && p != stranger && !l.hasAnswer() {
			conn, err := d.dialLastKnown(ctx, l, p)
			switch {
			case err == nil:
				d.Book.warn(address)
				return conn, nil
			case errors.Is(err, errStranger):
				stranger = p
			case errors.Is(err, syscall.ECONNREFUSED) && d.ReportsRefusal:
				return nil, err
			}
		}
		if earlier := d.Book.slowAnswer(l.entry); earlier != nil && !l.hasAnswer() {
			l = earlier
		}
		if l.isDone() {
			break
		}
	}
	if l.err != nil {
		return nil, l.err
	}
	reached := d.connectAny(ctx, l.addresses)
	return reached.conn, reached.err
}

// dialLastKnown connects to p, unless l is answered first.
func (d Dialer) dialLastKnown(ctx context.Context, l *lookup, p *process) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, questionMax)
	defer cancel()
	defer context.AfterFunc(l.ended, func() {
		if l.hasAnswer() {
			cancel()
		}
	})()
	conn, err := d.connectTo(ctx, p)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(l.ended, func() {
		if l.err == nil && !slices.Contains(l.addresses, p.address) {
			_ = conn.Close() // Its owner sees a broken connection, and dials again.
		}
	})
	return conn, nil
}

// errUnanswered returns the error of package net for a dial that ends during its lookup.
func errUnanswered(ctx context.Context, address string) error {
	failure := &net.DNSError{Name: hosts.Of(address), Err: "operation was canceled", UnwrapErr: ctx.Err()}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		failure.Err, failure.IsTimeout = "i/o timeout", true
	}
	return &net.OpError{Op: "dial", Net: "tcp", Err: failure}
}
