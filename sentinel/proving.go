package sentinel

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/sentinel/link"
)

// logins authenticates the connections between this sentinel and others, in both directions; sentinel/link has the
// protocols. Its fields are guarded by the sentinel's lock, and its methods expect that unless they say otherwise.
type logins struct {
	s       *Sentinel
	peers   map[*session.Client]*peerLogin // the clients that have used PROVE
	named   map[string]bool                // addresses of sentinels that have shown the password here
	pending int64                          // logins under way on detached connections

	legacyForced bool // allow-legacy-proof; it never changes
}

func newLogins(s *Sentinel) *logins {
	return &logins{
		s: s, peers: map[*session.Client]*peerLogin{}, named: map[string]bool{},
		legacyForced: s.config.Sentinel.AllowLegacyProof,
	}
}

// peerLogin is how far the client of PROVE has come.
type peerLogin struct {
	proved bool
	legacy link.LegacyProof // the challenge, if it uses the legacy proof
	seal   *link.Seal       // set once it has passed that
}

var proveSub = func() sentinelCommand {
	c := sub("prove", -3, "9.1.0", "Logs another Sentinel in that proves to know the password, and proves it in return.",
		prove, command.OneOf("step",
			command.Str("username").Tok("SCRAM"),
			command.Block("legacy", command.Str("proof-or-username"),
				command.Block("challenge", command.Str("id"), command.Str("nonce")).Opt())))
	c.Flags |= command.NoAuth
	return c
}()

// prove answers PROVE.
func prove(c *call) error {
	l, p := c.s.logins, c.s.logins.peers[c.Client]
	switch n := len(c.Argv); {
	case p != nil && p.proved:
	case n == 4 && c.Is(2, "scram"):
		return l.startLogin(c, string(c.Argv[3]))
	case n == 5:
		return l.challengeLegacy(c)
	case n == 3 && p != nil:
		return l.checkLegacy(c, p)
	}
	return session.ErrSyntax
}

// startLogin takes the connection away from its loop, for TLS and the proof.
func (l *logins) startLogin(c *call, user string) error {
	s := l.s
	origin, ok := c.Client.Link.(*netloop.Conn)
	switch {
	case !ok || len(user) > credentialBytesMax:
		return session.ErrSyntax
	case l.needsNoProof(user):
		return errNoPassword
	case l.pending >= s.config.Maxclients:
		return session.ErrMaxClients
	}
	account, client := l.account(user), string(s.front.DescribeClient(nil, c.Client))
	c.Reply.OK()
	origin.Detach(func(conn net.Conn) {
		s.running.Go(func() { l.serve(origin, conn, account, client) }) // ends with the connection, or with s.ctx
	})
	return nil
}

// serve runs a login, and hands the connection to the group or back to the loops. It takes the lock.
func (l *logins) serve(origin *netloop.Conn, conn net.Conn, account link.Account, client string) {
	s := l.s
	s.enter()
	l.pending++
	s.leave()
	stop := context.AfterFunc(s.ctx, func() { _ = conn.Close() })
	guest, err := link.Receive(conn, account)
	stop()

	s.enter()
	l.pending--
	if guest.Failed {
		l.logDenial(acl.Entry{Reason: acl.DeniedAuth, Object: "sentinel|prove", User: account.User, Client: client})
	}
	login := provedLogin{user: account.User, hash: guest.Hash}
	var refusal resp.Error
	if err == nil {
		refusal = l.judge(login, guest.Purpose, client)
	}
	s.leave()

	if refusal != "" {
		guest.Refuse(refusal)
	}
	switch {
	case err != nil || refusal != "" || guest.Admit() != nil:
		_ = conn.Close()
	case guest.Purpose == link.ForLog:
		_ = s.group.Accept(guest.Conn) // which takes it, or closes it
	default:
		if err := s.loops.Bridge(s.ctx, origin, guest.Conn, login); err != nil {
			s.log.Warn().Err(err).Msg("Another sentinel has logged in, and cannot be served")
		}
	}
}

// provedLogin is the outcome of a login: a user, and the hash of the password that was proved, empty for none.
type provedLogin struct{ user, hash string }

// userOf returns the user that a login has proved to be, or nil. The user may have changed since the login began.
func (l *logins) userOf(login provedLogin) *acl.User {
	u := l.s.front.Users.Find([]byte(login.user))
	if login.hash == "" || u == nil || !u.Enabled() || !slices.Contains(l.hashesOf(u), login.hash) {
		return nil
	}
	return u
}

// judge says why a login may not have its connection, or "".
func (l *logins) judge(login provedLogin, purpose link.Purpose, client string) resp.Error {
	switch u := l.userOf(login); {
	case u == nil && !l.isOpen():
		return session.ErrWrongPass
	case u != nil && purpose == link.ForLog && !l.mayLink(u):
		l.logDenial(acl.Entry{Reason: acl.DeniedCommand, Object: "sentinel|quorum", User: u.Name(), Client: client})
		cmd, _ := l.s.table.Find(bytes.Fields([]byte(linkCommand)))
		return session.ErrPermission(u, cmd, acl.DeniedCommand)
	}
	return ""
}

// opened logs in the client of a connection that serve has handed back to the loops; state is the connection's.
func (l *logins) opened(cl *session.Client, state any) {
	login, ok := state.(provedLogin)
	if !ok {
		return
	}
	if u := l.userOf(login); u != nil {
		l.s.front.LogIn(cl, u)
		l.peers[cl] = &peerLogin{proved: true}
	}
}

// logDenial adds to ACL LOG for a connection that has no client any more.
func (l *logins) logDenial(e acl.Entry) {
	f := &l.s.front
	e.Context = acl.TopLevel
	f.Stats.Denied[e.Reason]++
	f.ACLLog.Add(e, f.Clocks(), int(f.Config.AcllogMaxLen))
}

// hashesOf returns the hashes of the passwords that a sentinel may prove to log in as a user. For a user that needs
// none it is this sentinel's own: operators give sentinel-pass to all before they require it of any.
func (l *logins) hashesOf(u *acl.User) []string {
	if pass := l.s.global().Pass; u.NoPass() && pass != "" {
		return []string{link.HashOf(pass)}
	}
	return u.Passwords()
}

// needsNoProof reports whether a user has no password that could be proved, and needs none.
func (l *logins) needsNoProof(user string) bool {
	u := l.s.front.Users.Find([]byte(user))
	return u != nil && u.Enabled() && u.NoPass() && len(l.hashesOf(u)) == 0
}

// account sorts a user's passwords into those that the configuration has in the clear, and the others.
func (l *logins) account(user string) link.Account {
	a := link.Account{User: user}
	u := l.s.front.Users.Find([]byte(user))
	if u == nil || !u.Enabled() {
		return a
	}
	known := []string{l.s.config.Sentinel.Pass, l.s.config.Requirepass}
	for _, hash := range l.hashesOf(u) {
		if i := slices.IndexFunc(known, func(p string) bool { return p != "" && link.HashOf(p) == hash }); i >= 0 {
			a.Passwords = append(a.Passwords, known[i])
		} else {
			a.Hashes = append(a.Hashes, hash)
		}
	}
	return a
}

// acceptLink makes a client's connection a link of the group's log, for a peer that has used AUTH, the legacy proof or
// no password. What is sent behind the command before its answer has come ends it.
func acceptLink(c *call) error {
	conn, ok := c.Client.Link.(*netloop.Conn)
	if !ok {
		return errNoQuorum
	}
	s, p := c.s, c.s.logins.peers[c.Client]
	c.Reply.OK()
	conn.Detach(func(conn net.Conn) {
		if p != nil && p.seal != nil {
			conn = legacyConn{p.seal.Conn(conn), s.logins}
		}
		s.running.Go(func() { _ = s.group.Accept(conn) }) // which takes it, or closes it as the group has ended
	})
	return nil
}

// isForPeers reports whether a command is one that sentinels send each other. A client that has logged in by a proof
// may use no others.
func isForPeers(c *call) bool {
	switch c.Cmd.FullName {
	case "client|setname", "ping", "publish", "sentinel|master", "sentinel|myid", "sentinel|prove":
		return true
	case "sentinel|quorum":
		return c.Is(2, "status") || c.Is(2, "link")
	}
	return false
}

// admit says why a client may not run a command.
func (l *logins) admit(c *call) error {
	p := l.peers[c.Client]
	proved := p != nil && p.proved
	if proved && p.seal != nil && !l.allowsLegacy() {
		l.s.front.Kill(c.Client)
		return errNoLegacyProof
	}
	if !proved || !l.impliedByVote(c.Client.User, c.Cmd.FullName) {
		if why := l.s.front.Denied(&c.Call, 0, acl.TopLevel); why != acl.Allowed {
			return session.ErrPermission(c.Client.User, c.Cmd, why)
		}
	}
	if proved && !isForPeers(c) {
		return session.ErrPermission(c.Client.User, c.Cmd, acl.DeniedCommand)
	}
	return nil
}

const linkCommand = "sentinel quorum link"

// isOpen reports whether anybody may have a link without logging in.
func (l *logins) isOpen() bool {
	d := l.s.front.Users.Default
	return d.NoPass() && d.Enabled() && l.permits(d, linkCommand)
}

// mayLink reports whether a sentinel that has proved to be a user may have a link.
func (l *logins) mayLink(u *acl.User) bool {
	return l.permits(u, linkCommand) || l.impliedByVote(u, "sentinel|quorum")
}

// impliedByVote reports whether a user may run a SENTINEL subcommand because it may ask for votes. That is all that
// Valkey's sentinels ask each other, so a user that was written for them permits what ours ask instead, unless a rule
// denies the subcommand by name.
func (l *logins) impliedByVote(u *acl.User, name string) bool {
	denies := func(p acl.Permissions) bool { return slices.Contains(strings.Fields(p.Commands), "-"+name) }
	if !strings.HasPrefix(name, "sentinel|") || slices.ContainsFunc(u.Granted(), denies) {
		return false
	}
	return l.permits(u, "sentinel is-master-down-by-addr host 1 0 *") ||
		l.permits(u, "sentinel is-primary-down-by-addr host 1 0 *")
}

// permits reports whether a user may run a command. No user may run one that rename-command has removed.
func (l *logins) permits(u *acl.User, words string) bool {
	argv := bytes.Fields([]byte(words))
	cmd, found := l.s.table.Find(argv)
	if !found {
		return false
	}
	why, _ := l.s.front.Users.Check(u, acl.Request{Command: cmd, Argv: argv, Databases: 1})
	return why == acl.Allowed
}
