package sentinel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/internal/hosts"
	"valkey/quorum"
	"valkey/sentinel/link"
)

// This file is the dialling side of a connection between sentinels; proving.go is the accepting side.

// namedMax limits the number of addresses in logins.named.
const namedMax = 256

var (
	errUnproven = errors.New("the peer neither proves that it knows the password nor has shown it here")
	errRefused  = errors.New("the peer refuses the password")
	errLegacy   = &quorum.VersionError{Version: quorum.WireLegacy, Remedy: "it knows only the legacy password proof, " +
		"which no member of this group needs; upgrade it, or set `sentinel allow-legacy-proof yes` here and restart"}
)

// credentials are what this sentinel uses to log in to another sentinel.
type credentials struct {
	user, pass, myid string
	// guarded is set if this sentinel itself requires its peers to log in before they may send Raft traffic.
	guarded bool
}

func (l *logins) credentials() credentials {
	g := l.s.global()
	c := credentials{user: g.User, pass: g.Pass, myid: l.s.config.Sentinel.MyID, guarded: !l.isOpen()}
	if c.user == "" {
		c.user = acl.DefaultUser
	}
	return c
}

// dialPeer opens a connection to another sentinel and turns it into a link of the group's log.
func (l *logins) dialPeer(ctx context.Context, p quorum.Peer) (net.Conn, error) {
	s := l.s
	s.enter()
	dialer := s.dialer()
	_, member := s.places[p.ID]
	s.leave()
	host, portText, err := net.SplitHostPort(p.Addr)
	if err != nil {
		return nil, fmt.Errorf("peer %q: %w", p.Addr, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("peer %q: %w", p.Addr, err)
	}
	dialer.Unacknowledged = quorum.SilenceMax
	conn, err := dialer.Dial(ctx, host, port, member)
	if err != nil {
		return nil, err
	}
	// A deadline in the past interrupts any blocked read or write.
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	linked, err := l.logIn(conn, p, link.ForLog)
	if !stop() || err != nil {
		_ = conn.Close()
		return nil, errors.Join(ctx.Err(), err)
	}
	return linked, nil
}

// logIn authenticates a connection that was dialled to another sentinel, and returns the connection to use from then
// on. The peer's myid may be unknown. It takes the lock itself.
//
// Normally both ends prove that they know the password. A peer that cannot, such as Valkey's sentinel, is sent the
// password with AUTH, but only if its address is in l.named: any other address could belong to anyone. A peer that
// requires no password is accepted only if this sentinel requires none either.
func (l *logins) logIn(conn net.Conn, p quorum.Peer, purpose link.Purpose) (net.Conn, error) {
	addrs := []string{p.Addr, conn.RemoteAddr().String()}
	l.s.enter()
	c := l.credentials()
	legacy := l.allowsLegacy()
	reveal := l.mayReveal(addrs)
	named := slices.ContainsFunc(addrs, func(a string) bool { return l.named[a] })
	l.s.leave()
	if c.pass == "" {
		return conn, begin(conn, purpose)
	}
	login := link.Login{User: c.user, Password: c.pass, Purpose: purpose, Reveal: reveal, Optional: !c.guarded}
	secured, err := login.Run(conn)
	if err == nil {
		l.unname(addrs)
		return secured, nil
	}
	if errors.Is(err, link.ErrLegacy) && legacy {
		var seal *link.Seal
		if seal, err = link.ProveLegacy(conn, c.user, c.pass, c.myid, p.ID); err == nil {
			return l.beginLegacy(conn, seal, purpose)
		}
	}
	open, tooOld := errors.Is(err, link.ErrOpen), errors.Is(err, link.ErrLegacy)
	unproven := open || tooOld || errors.Is(err, link.ErrNoProof)
	switch {
	case errors.Is(err, link.ErrBroken):
	case unproven && named:
		err = showPassword(conn, c, open && purpose == link.ForCommands)
	case !c.guarded && answersStrangers(conn):
		err = nil
	case tooOld:
		err = errLegacy
	case unproven:
		err = errUnproven
	}
	if err != nil {
		return nil, err
	}
	return conn, begin(conn, purpose)
}

// begin turns conn into a connection for Raft traffic, by sending QUORUM LINK, if purpose is ForLog. It is for
// connections that have not used link.Login. It reads nothing past the reply.
func begin(conn net.Conn, purpose link.Purpose) error {
	if purpose != link.ForLog {
		return nil
	}
	line, err := link.Ask(conn, "SENTINEL", "QUORUM", "LINK")
	if err == nil && line != "+OK" {
		err = fmt.Errorf("the peer refuses a link: %.100q", line)
	}
	return err
}

// beginLegacy is like begin, for a connection that has logged in with the older password proof ([link.LegacyProof]).
// Only a connection for Raft traffic is then encrypted with seal; command connections are not.
func (l *logins) beginLegacy(conn net.Conn, seal *link.Seal, purpose link.Purpose) (net.Conn, error) {
	if err := begin(conn, purpose); err != nil {
		return nil, err
	}
	if purpose == link.ForLog {
		conn = seal.Conn(conn)
	}
	return legacyConn{conn, l}, nil
}

// showPassword logs in with a plain AUTH. If optional is set, the peer requires no password, so a refusal is not an
// error.
func showPassword(conn net.Conn, c credentials, optional bool) error {
	words := []string{"AUTH", c.user, c.pass}
	if c.user == acl.DefaultUser {
		words = []string{"AUTH", c.pass}
	}
	line, err := link.Ask(conn, words...)
	if err == nil && line != "+OK" && !optional {
		err = fmt.Errorf("%w: %.100s", errRefused, line)
	}
	return err
}

// answersStrangers reports whether the peer serves unauthenticated clients.
func answersStrangers(conn net.Conn) bool {
	line, _ := link.Ask(conn, "PING") // An error counts as no PONG.
	return line == "+PONG"
}

// mayReveal reports whether a peer that has only the password's hash may be sent the password, inside TLS. The hash is
// no secret, so the address must be a member's or one that the operator listed. This sentinel must also accept a second
// password from its peers: if it accepted only this one, every genuine peer would know it already.
func (l *logins) mayReveal(addrs []string) bool {
	trusted := slices.ContainsFunc(l.s.config.Sentinel.QuorumPeers, func(p configs.HostPort) bool {
		return slices.Contains(addrs, net.JoinHostPort(p.Host, strconv.FormatInt(p.Port, 10)))
	})
	for _, addr := range l.s.places {
		trusted = trusted || slices.Contains(addrs, addr)
	}
	own := link.HashOf(l.s.global().Pass)
	return trusted && slices.ContainsFunc(l.s.front.Users.All(), func(u *acl.User) bool {
		return u.Enabled() && l.mayLink(u) && slices.ContainsFunc(u.Passwords(), func(h string) bool { return h != own })
	})
}

// name adds the sender's address from a hello to l.named, the addresses that may be sent the password with AUTH. It
// does so if the client logged in with AUTH and its user has this sentinel's password, since the password then tells
// the sender nothing new.
func (l *logins) name(c *call, hello string) {
	pass := l.s.global().Pass
	if pass == "" || l.peers[c.Client] != nil || !c.Client.Authenticated ||
		!slices.Contains(c.Client.User.Passwords(), link.HashOf(pass)) {
		return
	}
	fields := strings.SplitN(hello, ",", 3)
	if len(fields) < 3 || !hosts.IsHost(fields[0], true) {
		return
	}
	addr := net.JoinHostPort(fields[0], fields[1])
	if len(l.named) >= namedMax && !l.named[addr] {
		clear(l.named) // Live sentinels are added again by their next hello, within two seconds.
	}
	l.named[addr] = true
}

// unname removes addresses from l.named once the peers there have proved that they know the password, so that no later
// peer at those addresses is sent the password itself. It takes the lock itself.
func (l *logins) unname(addrs []string) {
	l.s.enter()
	defer l.s.leave()
	for _, addr := range addrs {
		delete(l.named, addr)
	}
}
