//go:build cgo

package modhost

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"unsafe"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/waiting"
)

// logins is the modules' part in authentication. It implements session.Logins.
type logins struct {
	// deciders lists the auth callbacks, newest first. A change replaces the slice, since blocked attempts share it.
	deciders []*decider
	watched  map[*session.Client]loginWatch
	// resumed is the attempt whose command is running again after a wait, or nil.
	resumed *attempt
}

// decider is a module's auth callback, which is asked about each AUTH and HELLO.
type decider struct {
	module   *Module
	function callback
}

// loginWatch is a callback that is called once, when a client that the module has logged in changes its user or
// disconnects.
type loginWatch struct {
	module   *Module
	function callback
	data     unsafe.Pointer
}

// attempt is one login on its way through the modules' auth callbacks (deciders). Any of them may block it.
type attempt struct {
	// left lists the auth callbacks that have not been asked yet.
	left []*decider
	// blocked is the attempt's last wait, or nil.
	blocked *BlockedClient
	// granted is true if the running callback has logged the client in.
	granted bool
	// refusal says why the running callback could not block the client, or is nil.
	refusal error
}

// authHandled is what a module's authentication callback returns if it has granted or denied the login, or has blocked
// the client.
const authHandled = 0

func (l *logins) open(front *session.Front) {
	l.watched, front.Logins = map[*session.Client]loginWatch{}, l
}

// Attempt asks the modules' auth callbacks in turn, until one decides the login or blocks the client. It implements
// session.Logins.
func (l *logins) Attempt(_ *session.Call, user, password []byte) (decided bool, err error) {
	a := l.resumed
	l.resumed = nil
	if a == nil {
		a = &attempt{left: l.deciders}
	} else if b := a.blocked; b.onReply.exists() { // onReply is unset if the module has aborted the wait.
		decided, err = a.ask(decider{b.module, b.onReply}, forReply, user, password)
	}
	for !decided && len(a.left) > 0 {
		d := a.left[0]
		a.left = a.left[1:]
		if slices.Contains(l.deciders, d) { // The decider's module may have been unloaded during a wait.
			decided, err = a.ask(*d, forCommand, user, password)
		}
	}
	return decided, err
}

// ask calls one auth callback. AUTH or HELLO writes the reply, so whatever the callback replies is dropped.
func (a *attempt) ask(d decider, p purpose, user, password []byte) (decided bool, err error) {
	c := host.access.Innermost()
	ctx := host.enterCommand(d.module, c, p)
	ctx.attempt = a
	a.granted = false
	a.refusal = nil
	if p == forReply {
		ctx.blocked = a.blocked
	}
	ctx.args.fill(&host.strings, [][]byte{user, password})
	result, why := callWithReason(d.function, ctx.word(), address(ctx.args.all[0]), address(ctx.args.all[1]))
	ctx.args.empty(&host.strings)
	ctx.replies().discard()
	ctx.leave()
	switch {
	case c.Client.Block != nil:
		return true, nil
	case result != authHandled:
		return false, nil
	}
	granted := a.granted && c.Client.Authenticated
	host.logins.announce(c.Client, user, d.module, granted)
	switch {
	case granted:
		return true, nil
	case a.refusal != nil:
		return true, a.refusal
	case why != "":
		return true, errDeniedBy(why)
	}
	return true, session.ErrWrongPass
}

// Checked tells the modules the outcome of a password check. It implements session.Logins.
func (l *logins) Checked(cl *session.Client, user []byte, granted bool) {
	l.announce(cl, user, nil, granted)
}

// loginOutcome has the layout of the struct of eventAuthentication.
type loginOutcome struct {
	version, clientID uint64
	user, module      *byte
	denied            int32
}

// announce fires the authentication event for a finished login attempt. by is the module that granted or denied it, or
// nil if the password check did.
func (l *logins) announce(cl *session.Client, user []byte, by *Module, granted bool) {
	if !host.events.wanted(eventAuthentication) {
		return
	}
	outcome := loginOutcome{version: eventVersion, clientID: cl.ID, user: cString(string(user)), denied: cBool(!granted)}
	defer cFree(outcome.user)
	if by != nil {
		outcome.module = host.names.of(by.name)
	}
	fireWith(event{id: eventAuthentication}, outcome)
}

// Ending calls the module's callback, if any, that waits for the client's login to end. It implements session.Logins.
func (l *logins) Ending(cl *session.Client) {
	if w, ok := l.watched[cl]; ok {
		delete(l.watched, cl)
		w.function.call(uintptr(cl.ID), uintptr(w.data))
	}
}

// forget removes a module's callbacks, and disconnects the clients whose logins it watches.
func (l *logins) forget(m *Module) {
	// Change a clone, as blocked attempts share the old slice.
	l.deciders = slices.DeleteFunc(slices.Clone(l.deciders), func(d *decider) bool { return d.module == m })
	for cl, w := range l.watched {
		if w.module == m {
			host.engine.Front.Expel(cl)
		}
	}
}

func apiRegisterAuthCallback(ctx *Context, f callback) {
	l := &host.logins
	l.deciders = append([]*decider{{ctx.module, f}}, l.deciders...)
}

func apiBlockClientOnAuth(ctx *Context, onReply, freeData callback) (*BlockedClient, error) {
	a := ctx.attempt
	if a == nil {
		ctx.replyError(errBlockOutsideAuth)
		return nil, errFailed
	}
	b := &BlockedClient{onReply: onReply, freeData: freeData}
	if a.blocked != nil {
		b.workedNs.Store(a.blocked.workedNs.Load())
	}
	b.answer = func(c *engine.Call) error {
		host.logins.resumed, a.blocked = a, b
		// The command may fail before it reaches Attempt, which would clear resumed.
		defer func() { host.logins.resumed = nil }()
		entry, _ := host.engine.Cmds.Lookup(c.Argv)
		return entry.Run(c)
	}
	a.refusal = mayBlock(ctx, 0)
	return b.block(ctx, 0, waiting.For{Kind: session.BlockLibrary})
}

func apiAuthenticateClientWithUser(ctx *Context, u *User, onEnd callback, data unsafe.Pointer, id *uint64) error {
	return logIn(ctx, u.current(), loginWatch{ctx.module, onEnd, data}, id)
}

func apiAuthenticateClientWithACLUser(ctx *Context, name []byte, onEnd callback, data unsafe.Pointer,
	id *uint64) error {
	return logIn(ctx, host.engine.Front.Users.Find(name), loginWatch{ctx.module, onEnd, data}, id)
}

// logIn authenticates the client of ctx as the user u.
func logIn(ctx *Context, u *acl.User, w loginWatch, id *uint64) error {
	cl, front := ctx.client, &host.engine.Front
	if u == nil || !u.Enabled() || front.Clients.ByID(cl.ID) != cl {
		return errFailed
	}
	front.LogIn(cl, u)
	cl.Password = 0
	if ctx.attempt == nil { // No AUTH could repeat this login, so the session cannot move to another server.
		cl.Pin()
	}
	if ctx.attempt != nil {
		ctx.attempt.granted = true
	}
	if w.function.exists() {
		host.logins.watched[cl] = w
	}
	setOptional(id, cl.ID)
	return nil
}

func apiDeauthenticateAndCloseClient(_ *Context, id uint64) error {
	cl, err := clientByID(id)
	if err == nil {
		host.engine.Front.Expel(cl)
	}
	return err
}

func apiGetClientCertificate(ctx *Context, id uint64) *String {
	cl, err := clientByID(id)
	if err != nil {
		return nil
	}
	link, ok := cl.Link.(interface{ PeerCertificate() *x509.Certificate })
	if !ok || link.PeerCertificate() == nil {
		return nil
	}
	return newString(ctx, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: link.PeerCertificate().Raw}))
}
