package session

import "slices"

// Login holds the credentials with which a kept session (one that a proxy carries across failovers) has logged in. It
// is immutable.
type Login struct {
	User, Password string
	// ByHello says that the login used HELLO, not AUTH.
	ByHello bool

	// former are the session's earlier logins as other users, oldest first. They are kept because they may have changed
	// settings that this user may not change.
	former []Login
}

// LogIn records a login with a password as the session's latest.
func (k *Kept) LogIn(login Login) {
	former := slices.DeleteFunc(k.logins(), func(l Login) bool { return l.User == login.User })
	login.former = former[max(len(former)-formerLoginsMax, 0):]
	k.Login = &login
}

// logins returns a new list of the session's logins, which ends with the current one.
func (k *Kept) logins() []Login {
	if k.Login == nil {
		return nil
	}
	present := *k.Login
	present.former = nil
	return append(slices.Clone(k.Login.former), present)
}
