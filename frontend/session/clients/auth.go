package clients

import (
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Auth is the command AUTH.
var Auth = session.Command{
	Spec: command.Spec{
		Name: "auth", Group: command.GroupConnection, Since: "1.0.0",
		Complexity: "O(N) for N passwords of the user",
		Summary:    "Logs the connection in with a password, and a user name if need be.",
		Arity:      -2,
		Flags: command.NoScript | command.Loading | command.Stale | command.Fast | command.NoAuth |
			command.SentinelToo | command.AllowBusy,
		Args: []command.Arg{command.Str("username").Opt().From("6.0.0"), command.Str("password")},
		History: []command.Change{
			{Version: "6.0.0", Text: "Takes a user name before the password."},
		},
	},
	Run: auth,
}

func auth(c *session.Call) error {
	// Redact every argument, since an extra one may be a part of a password that contains a space.
	for i := 1; i < len(c.Argv); i++ {
		c.Redact(i)
	}
	if len(c.Argv) > 3 {
		return session.ErrSyntax
	}
	if len(c.Argv) == 3 {
		return logInOK(c, c.Argv[1], c.Argv[2])
	}
	if c.Front.Users.Default.NoPass() {
		return errNoPassword
	}
	return logInOK(c, []byte(acl.DefaultUser), c.Argv[1])
}

func logInOK(c *session.Call, user, password []byte) error {
	if err := logIn(c, user, password); err != nil || c.Client.Block != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

// logIn authenticates the client as user, or blocks it while a module library decides.
func logIn(c *session.Call, user, password []byte) error {
	err := checkLogin(c, user, password)
	if k := c.Client.Kept; k != nil && err == nil && c.Client.Block == nil {
		k.LogIn(session.Login{User: string(user), Password: string(password), ByHello: c.Cmd.Name == "hello"})
	}
	return err
}

func checkLogin(c *session.Call, user, password []byte) error {
	libraries := c.Front.Logins
	if libraries == nil {
		return checkPassword(c, user, password)
	}
	decided, err := libraries.Attempt(c, user, password)
	if !decided {
		err = checkPassword(c, user, password)
		libraries.Checked(c.Client, user, err == nil)
	}
	return err
}

func checkPassword(c *session.Call, user, password []byte) error {
	u := c.Front.Users.Find(user)
	if u == nil || !u.Authenticate(password) {
		context := acl.TopLevel
		if c.Client.Multi != nil {
			context = acl.InMulti
		}
		c.Front.LogDenial(c.Client, acl.Entry{
			Reason: acl.DeniedAuth, Context: context, Object: string(c.Argv[0]), User: string(user),
		})
		return session.ErrWrongPass
	}
	c.Front.LogIn(c.Client, u)
	c.Client.Password = acl.FingerprintOf(password)
	return nil
}
