package session

import (
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
)

// Denied checks the client's permission to run c in database db, and logs a denial. It returns acl.Allowed or the
// reason.
func (f *Front) Denied(c *Call, db int, context acl.Context) acl.Reason {
	return f.DeniedAs(c.Client.User, c, db, context)
}

// DeniedAs is Denied with the permissions of u instead of the client's user.
func (f *Front) DeniedAs(u *acl.User, c *Call, db int, context acl.Context) acl.Reason {
	if u == nil || u.Unlimited() {
		return acl.Allowed
	}
	r := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: db, Databases: int(f.Config.Databases)}
	why, at := f.Users.Check(u, r)
	if why != acl.Allowed {
		object := c.Cmd.FullName
		if at > 0 {
			object = string(c.Argv[at])
		}
		f.LogDenial(c.Client, acl.Entry{Reason: why, Context: context, Object: object, User: u.Name()})
	}
	return why
}

// LogDenial counts a denial and puts it into the log that ACL LOG shows.
func (f *Front) LogDenial(cl *Client, d acl.Entry) {
	f.Stats.Denied[d.Reason]++
	if f.Config.AcllogMaxLen > 0 {
		d.Client = string(f.DescribeClient(nil, cl))
	}
	f.ACLLog.Add(d, f.Clocks(), int(f.Config.AcllogMaxLen))
}

// Permission describes a denial as ACL DRYRUN does. argument is the denied key, channel or database.
func Permission(u *acl.User, cmd *command.Decl, why acl.Reason, argument []byte) string {
	text := "User " + u.Name() + " has no permissions to "
	switch why {
	case acl.DeniedKey:
		return text + "access the '" + string(argument) + "' key"
	case acl.DeniedChannel:
		return text + "access the '" + string(argument) + "' channel"
	case acl.DeniedDatabase:
		return text + "access database " + string(argument)
	default:
		return text + "run the '" + cmd.FullName + "' command"
	}
}

// ErrPermission returns the NOPERM error for a denial. Unlike Permission, it does not name the key, channel or
// database.
func ErrPermission(u *acl.User, cmd *command.Decl, why acl.Reason) resp.Error {
	switch why {
	case acl.DeniedKey:
		return errNoKey
	case acl.DeniedChannel:
		return errNoChannel
	case acl.DeniedDatabase:
		return errNoDatabase
	default:
		return errDenied(Permission(u, cmd, why, nil))
	}
}

// SetUser creates or changes a user. It disconnects the user's clients that have subscriptions which the new rules
// forbid.
func (f *Front) SetUser(name string, rules []string) error {
	u, narrowed, err := f.Users.Set(name, rules)
	if narrowed {
		f.killSubscribers(u)
	}
	return err
}

// SetRole creates or changes a role, and disconnects subscribers as SetUser does.
func (f *Front) SetRole(name string, rules []string) error {
	narrowed, err := f.Users.SetRole(name, rules)
	for _, u := range narrowed {
		f.killSubscribers(u)
	}
	return err
}

// DeleteUser removes a user and disconnects all clients logged in as it. It reports whether the user existed.
func (f *Front) DeleteUser(name []byte) bool {
	u := f.Users.Delete(name)
	if u == nil {
		return false
	}
	f.expelAll(u)
	return true
}

// SetUnlistedUser is like SetUser, for a user that is private to a module library.
func (f *Front) SetUnlistedUser(u *acl.User, rules []string) error {
	narrowed, err := f.Users.SetUnlisted(u, rules)
	if narrowed {
		f.killSubscribers(u)
	}
	return err
}

// DeleteUnlistedUser is like DeleteUser, for a user that is private to a module library.
func (f *Front) DeleteUnlistedUser(u *acl.User) {
	f.Users.Release(u)
	f.expelAll(u)
}

func (f *Front) expelAll(u *acl.User) {
	for cl := range f.Clients.All {
		if cl.User == u {
			f.Expel(cl)
		}
	}
}

// FollowUsers takes over the users of another server, as acl.Users.Follow does, and disconnects the clients that
// SetUser and DeleteUser would. It returns why some users still differ.
func (f *Front) FollowUsers(text string, logins []acl.Login) (differs []string) {
	done := f.Users.Follow(text, logins)
	for _, u := range done.Removed {
		f.expelAll(u)
	}
	for _, u := range done.Narrowed {
		f.killSubscribers(u)
	}
	return done.Differs
}

// LoadUsers replaces all users by those of a file's text, or none if anything is wrong with it. Clients whose user is
// gone are disconnected. It returns warnings for the log.
func (f *Front) LoadUsers(file, text string) (warnings []string, err error) {
	loaded, err := f.Users.Load(file, text)
	if err != nil {
		return nil, err
	}
	for cl := range f.Clients.All {
		if cl.User == nil || f.Users.IsUnlisted(cl.User) {
			continue
		}
		u := loaded.Replaced[cl.User]
		switch {
		case u == nil:
			f.Expel(cl)
		case loaded.Narrowed[u] && !mayListen(u, cl):
			f.killOrClose(cl)
		default:
			cl.User = u
		}
	}
	return loaded.Warnings, nil
}

// Expel disconnects a client whose user is gone. The client is logged out at once.
func (f *Front) Expel(cl *Client) {
	f.endLogin(cl)
	cl.User, cl.Authenticated = f.Users.Default, false
	f.killOrClose(cl)
}

// killOrClose disconnects a client. If its command is executing, the reply is sent first.
func (f *Front) killOrClose(cl *Client) {
	if cl.Executing {
		cl.CloseAfter = true
	} else {
		f.Kill(cl)
	}
}

func (f *Front) killSubscribers(u *acl.User) {
	for cl := range f.Clients.All {
		if cl.User == u && !mayListen(u, cl) {
			f.killOrClose(cl)
		}
	}
}

// mayListen reports whether a user may have all of a client's subscriptions.
func mayListen(u *acl.User, cl *Client) bool {
	for _, list := range []struct {
		names   *Set[string]
		pattern bool
	}{{&cl.Subs.Channels, false}, {&cl.Subs.Patterns, true}, {&cl.Subs.Shards, false}} {
		for _, name := range list.names.List() {
			if !u.ChannelAllowed([]byte(name), list.pattern) {
				return false
			}
		}
	}
	return true
}
