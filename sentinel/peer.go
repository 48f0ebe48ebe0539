package sentinel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"valkey/frontend/netloop"
	"valkey/quorum"
	"valkey/sentinel/link"
)

// dialPeer opens a connection to another sentinel and turns it into a link of the group's log.
func (s *Sentinel) dialPeer(ctx context.Context, p quorum.Peer) (net.Conn, error) {
	s.enter()
	dialer, cred := s.dialer(), s.credentials()
	_, member := s.places[p.ID]
	s.leave()
	host, portText, err := net.SplitHostPort(p.Addr)
	if err != nil {
		return nil, fmt.Errorf("sentinel: peer %q: %w", p.Addr, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("sentinel: peer %q: %w", p.Addr, err)
	}
	dialer.Unacknowledged = quorum.SilenceMax
	conn, err := dialer.Dial(ctx, host, port, member)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // which ends what waits
	seal, err := s.logIn(conn, cred, p.Addr, p.ID, true)
	if err == nil {
		err = becomeLink(conn)
	}
	if !stop() || err != nil {
		_ = conn.Close()
		return nil, errors.Join(ctx.Err(), err)
	}
	if seal != nil {
		conn = seal.Conn(conn)
	}
	return conn, nil
}

// becomeLink asks for the link. Not a byte behind the answer is read: it is the link's.
func becomeLink(conn net.Conn) error {
	line, err := link.Ask(conn, "SENTINEL", "QUORUM", "LINK")
	if err == nil && line != "+OK" {
		err = fmt.Errorf("sentinel: the peer refuses a link: %.100q", line)
	}
	return err
}

// acceptLink makes a client's connection a link of the group's log. What is sent behind the command before its answer
// has come ends it.
func acceptLink(c *call) error {
	conn, ok := c.Client.Link.(*netloop.Conn)
	if !ok {
		return errNoQuorum
	}
	s, p := c.s, c.s.proving[c.Client]
	c.Reply.OK()
	conn.Detach(func(conn net.Conn) {
		if p != nil && p.seal != nil {
			conn = p.seal.Conn(conn)
		}
		s.running.Go(func() { _ = s.group.Accept(conn) }) // which takes it, or closes it as the group has ended
	})
	return nil
}
