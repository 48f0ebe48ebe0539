package sentinel

import (
	"net"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/sentinel/link"
)

// The legacy proof is an older login between sentinels. Its key is the password's SHA-256, which ACL LIST shows, so it
// is weak. It exists so that a fleet whose release has no other proof can upgrade one sentinel at a time.

// idMax limits the length of the id, user name and nonce that are stored for a client that has not logged in yet.
const idMax = 128

// allowsLegacy reports whether the legacy proof is accepted and offered. Nothing that a connecting peer says affects
// the answer, so no peer can force a downgrade. It needs no lock.
func (l *logins) allowsLegacy() bool { return l.legacyForced || l.s.group.HasLegacyMember() }

// challengeLegacy answers the first PROVE of the legacy proof with this sentinel's id and a nonce.
func (l *logins) challengeLegacy(c *call) error {
	p := link.LegacyProof{
		User: string(c.Argv[2]), Dialler: string(c.Argv[3]), Dialled: string(c.Argv[4]),
		Callee: l.s.config.Sentinel.MyID, Replied: link.NewNonce(),
	}
	switch {
	case l.needsNoProof(p.User):
		return errNoPassword
	case !l.allowsLegacy():
		return errNoLegacyProof
	case p.Dialler == p.Callee:
		return errTwin
	case len(p.Dialler) > idMax || len(p.User) > idMax || len(p.Dialled) > idMax:
		return session.ErrSyntax
	}
	l.peers[c.Client] = &peerLogin{legacy: p}
	c.Reply.Simple(p.Callee + " " + p.Replied)
	return nil
}

// checkLegacy verifies the HMAC in the second PROVE of the legacy proof, and logs the client in.
func (l *logins) checkLegacy(c *call, p *peerLogin) error {
	front := &l.s.front
	if u := front.Users.Find([]byte(p.legacy.User)); u != nil && u.Enabled() && l.allowsLegacy() {
		if answer, seal, ok := p.legacy.Check(l.hashesOf(u), string(c.Argv[2])); ok {
			p.proved, p.seal = true, seal
			front.LogIn(c.Client, u)
			c.Reply.Simple(answer)
			return nil
		}
	}
	delete(l.peers, c.Client)
	front.LogDenial(c.Client, acl.Entry{
		Reason: acl.DeniedAuth, Context: acl.TopLevel, Object: "sentinel|prove", User: p.legacy.User,
	})
	return session.ErrWrongPass
}

// legacyConn is a connection that was authenticated by the legacy proof. Its reads and writes fail once that proof is
// no longer allowed.
type legacyConn struct {
	net.Conn
	logins *logins
}

func (c legacyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if !c.logins.allowsLegacy() {
		return 0, errLegacy
	}
	return n, err
}

func (c legacyConn) Write(b []byte) (int, error) {
	if !c.logins.allowsLegacy() {
		return 0, errLegacy
	}
	return c.Conn.Write(b)
}
