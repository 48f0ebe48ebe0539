//go:build cgo

package modhost

import (
	"cmp"
	"slices"
	"syscall"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
)

// User is a user that a module has made, or one of the server's.
type User struct {
	handle
	name string
	// own is the user that the module has made. It is nil for a user of the server, which is looked up by name because ACL
	// LOAD and ACL DELUSER may replace or remove it.
	own *acl.User
}

// current returns the ACL user. If the server's user has been removed, it returns a user without permissions.
func (u *User) current() *acl.User {
	if u.own != nil {
		return u.own
	}
	return cmp.Or(host.engine.Front.Users.Find([]byte(u.name)), acl.Powerless(u.name))
}

func newUser(name string, own *acl.User) *User {
	u := &User{name: name, own: own}
	u.handle = newHandle(u)
	return u
}

func apiCreateModuleUser(name string) *User {
	return newUser(name, host.engine.Front.Users.NewUnlisted(name))
}

func apiGetModuleUserFromUserName(name *String) *User {
	if host.engine.Front.Users.Find(name.bytes()) == nil {
		return nil
	}
	return newUser(name.String(), nil)
}

func apiFreeModuleUser(u *User) error {
	if u.own != nil {
		host.engine.Front.DeleteUnlistedUser(u.own)
	}
	u.release()
	return nil
}

// set applies rules, all or none.
func (u *User) set(rules []string) error {
	front := &host.engine.Front
	switch {
	case u.own != nil:
		return front.SetUnlistedUser(u.own, rules)
	case front.Users.Find([]byte(u.name)) == nil:
		return errUserGone
	}
	return front.SetUser(u.name, rules)
}

func apiSetModuleUserACL(u *User, rule string) error { return u.set([]string{rule}) }

func apiSetModuleUserACLString(ctx *Context, u *User, text string, why **String) error {
	words, ok := resp.SplitWords([]byte(text), nil)
	var rules []string
	for _, word := range words {
		rules = append(rules, string(word))
	}
	err := acl.ErrSyntax
	if ok {
		err = u.set(rules)
	}
	if err != nil && why != nil {
		*why = newString(ctx, err.Error())
	}
	return err
}

func apiGetModuleUserACLString(u *User) *String { return newString(nil, u.current().Describe()) }

func apiSetContextUser(ctx *Context, u *User) {
	ctx.user = nil
	if u != nil {
		ctx.user = u.current()
	}
}

func apiGetCurrentUserName(ctx *Context) (*String, error) {
	if ctx == nil || ctx.client.User == nil {
		return nil, syscall.EINVAL
	}
	return newString(ctx, ctx.client.User.Name()), nil
}

// logReasons are the reasons of a denial by their numbers in the API.
var logReasons = []acl.Reason{acl.DeniedAuth, acl.DeniedCommand, acl.DeniedKey, acl.DeniedChannel, acl.DeniedDatabase}

// check reports whether u may run the command args in database db. The error is EACCES, with a reason, for a denial,
// the argument unknown for an unknown command, and EINVAL for a wrong number of arguments.
func (u *User) check(args []*String, db int, unknown error) (acl.Reason, error) {
	e, argv := host.engine, appendBytes(nil, args)
	cmd, known := e.Cmds.Find(argv)
	switch {
	case !known:
		return acl.Allowed, unknown
	case !cmd.ArityOK(len(argv)):
		return acl.Allowed, syscall.EINVAL
	}
	request := acl.Request{Command: cmd, Argv: argv, DB: db, Databases: e.Store.Databases()}
	why, _ := e.Front.Users.Check(u.current(), request)
	return why, deniedUnless(why == acl.Allowed)
}

func deniedUnless(allowed bool) error {
	if allowed {
		return nil
	}
	return syscall.EACCES
}

// apiACLCheckCommandPermissions checks whether u may run a command. The module API passes no database, so it checks
// against a database number that does not exist, which only a user with access to all databases passes.
func apiACLCheckCommandPermissions(u *User, args []*String) error {
	_, err := u.check(args, host.engine.Store.Databases(), syscall.ENOENT)
	return err
}

func apiACLCheckPermissions(u *User, args []*String, db int, reason *int32) error {
	if db < 0 || db >= host.engine.Store.Databases() {
		return syscall.EINVAL
	}
	why, err := u.check(args, db, syscall.EINVAL)
	if why != acl.Allowed {
		setOptional(reason, int32(slices.Index(logReasons, why)))
	}
	return err
}

func apiACLCheckKeyPermissions(u *User, key *String, flags int) error {
	if flags&^int(keyUses) != 0 {
		return syscall.EINVAL
	}
	return deniedUnless(u.current().KeyAllowed(key.bytes(), command.KeyFlag(flags)))
}

func apiACLCheckKeyPrefixPermissions(u *User, prefix []byte, flags int) error {
	if u == nil || flags&^int(keyUses) != 0 {
		return syscall.EINVAL
	}
	return deniedUnless(u.current().PrefixAllowed(string(prefix), command.KeyFlag(flags)))
}

func apiACLCheckChannelPermissions(u *User, channel *String, flags int) error {
	if flags&^(channelFlagEnd-1) != 0 {
		return syscall.EINVAL
	}
	leaves := flags&channelUnsubscribe != 0
	return deniedUnless(leaves || u.current().ChannelAllowed(channel.bytes(), flags&channelIsPattern != 0))
}

func apiACLAddLogEntry(ctx *Context, u *User, object *String, reason int) error {
	return logDenial(ctx, u.name, object, reason)
}

func apiACLAddLogEntryByUserName(ctx *Context, user, object *String, reason int) error {
	return logDenial(ctx, user.String(), object, reason)
}

func logDenial(ctx *Context, user string, object *String, reason int) error {
	if reason < 0 || reason >= len(logReasons) {
		return errFailed
	}
	host.engine.Front.LogDenial(ctx.client, acl.Entry{
		Reason: logReasons[reason], Context: acl.InModule, Object: object.String(), User: user,
	})
	return nil
}

func apiRedactClientCommandArgument(ctx *Context, at int) error {
	if ctx == nil || ctx.origin == nil || at <= 0 || at >= len(ctx.origin.Argv) {
		return errFailed
	}
	ctx.origin.Redact(at)
	return nil
}
