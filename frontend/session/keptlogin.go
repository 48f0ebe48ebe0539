package session

import "slices"

// Login is what a kept session has logged in with. It never changes.
type Login struct {
	User, Password string
	ByHello        bool // The command was HELLO, and not AUTH.

	// former are the session's earlier logins as other users, the oldest first. They may have made settings that this user
	// may not make.
	former []Login
}

// LogIn notes a login with a password.
func (k *Kept) LogIn(login Login) {
	former := slices.DeleteFunc(k.logins(), func(l Login) bool { return l.User == login.User })
	login.former = former[max(len(former)-formerLoginsMax, 0):]
	k.Login = &login
}

// logins returns a new list of the session's logins, which ends with the present one.
func (k *Kept) logins() []Login {
	if k.Login == nil {
		return nil
	}
	present := *k.Login
	present.former = nil
	return append(slices.Clone(k.Login.former), present)
}
