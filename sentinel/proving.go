package sentinel

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/sentinel/link"
)

// namedMax is how many addresses are remembered that were named by sentinels which showed the password.
const namedMax = 256

// credentials are what this sentinel logs in with at another one.
type credentials struct {
	user, pass, myid string
	guarded          bool // this sentinel gives no link to one that has not logged in
}

func (s *Sentinel) credentials() credentials {
	g, d := s.global(), s.front.Users.Default
	open := d.NoPass() && d.Enabled() && s.permits(d, "sentinel quorum link")
	c := credentials{user: g.User, pass: g.Pass, myid: s.config.Sentinel.MyID, guarded: !open}
	if c.user == "" {
		c.user = acl.DefaultUser
	}
	return c
}

var (
	errUnproven = errors.New("sentinel: the peer neither proves that it knows the password nor has shown it here")
	errRefused  = errors.New("sentinel: the peer refuses the password")
)

// logIn has both ends of a connection to another sentinel prove that they know the password. Sentinels that cannot, as
// Valkey's and those of the version before, are shown it where the address is one that a sentinel which has shown it
// here gave as its own: an address that was only heard of may be anybody's. A peer that wants no password is taken
// where this sentinel wants none either; strict refuses one that was shown the password and does not accept it. There
// is no seal where nothing was proven.
func (s *Sentinel) logIn(conn net.Conn, c credentials, addr, wanted string, strict bool) (*link.Seal, error) {
	if c.pass == "" {
		return nil, nil
	}
	seal, err := link.Prove(conn, c.user, c.pass, c.myid, wanted)
	open := errors.Is(err, link.ErrOpen)
	unproven := open || errors.Is(err, link.ErrNoProof)
	switch {
	case unproven && s.hasNamed(addr, conn.RemoteAddr().String()):
		words := []string{"AUTH", c.user, c.pass}
		if c.user == acl.DefaultUser {
			words = []string{"AUTH", c.pass}
		}
		line, err := link.Ask(conn, words...)
		if err == nil && line != "+OK" && (strict || !open) {
			err = fmt.Errorf("%w: %.100s", errRefused, line)
		}
		return nil, err
	case err != nil && !c.guarded && isOpen(conn):
		return nil, nil
	case unproven:
		return nil, errUnproven
	}
	return seal, err
}

// isOpen reports whether the peer serves unauthenticated clients.
func isOpen(conn net.Conn) bool {
	line, _ := link.Ask(conn, "PING") // no answer is no PONG
	return line == "+PONG"
}

// keysOf are the passwords that a sentinel may prove to log in as a user. For one that needs none it is this sentinel's
// own: operators give sentinel-pass to all before they require it of any.
func (s *Sentinel) keysOf(u *acl.User) []string {
	if pass := s.global().Pass; u.NoPass() && pass != "" {
		return []string{link.KeyOf(pass)}
	}
	return u.Passwords()
}

// hasNamed reports whether a sentinel that has shown the password here gave one of these addresses as its own.
func (s *Sentinel) hasNamed(addrs ...string) bool {
	s.enter()
	defer s.leave()
	return slices.ContainsFunc(addrs, func(a string) bool { return s.named[a] })
}

// name remembers the address that a hello gives as its sender's, if that has shown the very password that it would be
// shown. Who has only proved it may pass on another's proofs.
func (s *Sentinel) name(c *call, hello string) {
	pass := s.global().Pass
	if pass == "" || s.proving[c.Client] != nil || !c.Client.Authenticated ||
		!slices.Contains(c.Client.User.Passwords(), link.KeyOf(pass)) {
		return
	}
	fields := strings.SplitN(hello, ",", 3)
	if len(fields) < 3 || !hosts.IsHost(fields[0], true) {
		return
	}
	addr := net.JoinHostPort(fields[0], fields[1])
	if len(s.named) >= namedMax && !s.named[addr] {
		clear(s.named) // each of them says hello every two seconds
	}
	s.named[addr] = true
}

// proving is how far the client of PROVE has come.
type proving struct {
	link.Proof
	seal *link.Seal // set once it has proved itself
}

var proveSub = func() sentinelCommand {
	c := sub("prove", -3, "9.1.0", "Logs another Sentinel in that proves to know the password, and proves it in return.",
		prove, command.Str("proof-or-username"), command.Block("challenge", command.Str("id"), command.Str("nonce")).Opt())
	c.Flags |= command.NoAuth
	return c
}()

// prove answers PROVE; sentinel/link has the protocol.
func prove(c *call) error {
	s, p := c.s, c.s.proving[c.Client]
	switch n := len(c.Argv); {
	case n == 5 && (p == nil || p.seal == nil):
		return challenge(c)
	case n != 3 || p == nil || p.seal != nil:
		return session.ErrSyntax
	}
	if u := s.front.Users.Find([]byte(p.User)); u != nil && u.Enabled() {
		if answer, seal, ok := p.Check(s.keysOf(u), string(c.Argv[2])); ok {
			p.seal = seal
			s.front.LogIn(c.Client, u)
			c.Reply.Simple(answer)
			return nil
		}
	}
	delete(s.proving, c.Client)
	s.front.LogDenial(c.Client, acl.Entry{
		Reason: acl.DeniedAuth, Context: acl.TopLevel, Object: "sentinel|prove", User: p.User,
	})
	return session.ErrWrongPass
}

// challenge answers the first half.
func challenge(c *call) error {
	s := c.s
	p := &proving{Proof: link.Proof{
		User: string(c.Argv[2]), Dialler: string(c.Argv[3]), Dialled: string(c.Argv[4]),
		Callee: s.config.Sentinel.MyID, Replied: link.NewNonce(),
	}}
	u := s.front.Users.Find(c.Argv[2])
	switch {
	case u != nil && u.Enabled() && u.NoPass() && len(s.keysOf(u)) == 0:
		return errNoPassword
	case p.Dialler == p.Callee:
		return errTwin
	case len(p.Dialler) > idMax || len(p.User) > idMax || len(p.Dialled) > idMax:
		return session.ErrSyntax
	}
	s.proving[c.Client] = p
	c.Reply.Simple(p.Callee + " " + p.Replied)
	return nil
}

// idMax bounds what is kept of a client that has not logged in yet.
const idMax = 128

// forPeers are the commands that sentinels send each other. One that has proved to know the password may use no others,
// since it may be in between two that do know it.
var forPeers = []string{
	"client|setname", "ping", "publish", "sentinel|master", "sentinel|myid", "sentinel|prove", "sentinel|quorum",
}

// strays reports whether a command is not for the client as it has only proved to know the password.
func (s *Sentinel) strays(c *call) bool {
	p := s.proving[c.Client]
	return p != nil && p.seal != nil && (!slices.Contains(forPeers, c.Cmd.FullName) ||
		c.Cmd.FullName == "sentinel|quorum" && !c.Is(2, "status") && !c.Is(2, "link"))
}

// asksAsVoter reports whether a SENTINEL command comes from a sentinel whose user may ask for votes. That is all that
// Valkey's sentinels ask each other, so a user that was written for them permits what ours ask instead.
func (s *Sentinel) asksAsVoter(c *call) bool {
	p := s.proving[c.Client]
	if p == nil || p.seal == nil || !strings.HasPrefix(c.Cmd.FullName, "sentinel|") {
		return false
	}
	return slices.ContainsFunc([]string{"is-master-down-by-addr", "is-primary-down-by-addr"}, func(name string) bool {
		return s.permits(c.Client.User, "sentinel "+name+" host 1 0 *")
	})
}

// permits reports whether a user may run a command, which has to be in the table.
func (s *Sentinel) permits(u *acl.User, words string) bool {
	argv := bytes.Fields([]byte(words))
	cmd, _ := s.table.Find(argv)
	why, _ := s.front.Users.Check(u, acl.Request{Command: cmd, Argv: argv, Databases: 1})
	return why == acl.Allowed
}
