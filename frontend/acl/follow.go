package acl

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Fingerprint is a prefix of a password's hash. It identifies the password that a connection logged in with, and is
// zero if the connection gave none.
type Fingerprint uint64

// FingerprintOf returns the Fingerprint of password.
func FingerprintOf(password []byte) Fingerprint {
	return passwordHash(sha256.Sum256(password)).fingerprint()
}

func (h passwordHash) fingerprint() Fingerprint { return Fingerprint(binary.BigEndian.Uint64(h[:])) }

// Login describes the credentials and commands that a peer, such as a sentinel, depends on. Follow refuses changes that
// would lock the peer out.
type Login struct {
	// Owner names the peer in the log, such as "a sentinel".
	Owner    string
	User     string
	Password Fingerprint
	// Commands are the commands that the peer runs, each as a full name and its arguments. Commands[0] identifies the
	// peer: a user who may not run it gets no protection from lockout, even if a connection of that user claims to be the
	// peer.
	Commands []string
}

// Followed reports what Follow has changed.
type Followed struct {
	Removed  []*User  // deleted users, whose connections must be closed
	Narrowed []*User  // users who lost a channel rule, whose subscriptions must be rechecked
	Differs  []string // one sentence for each user or role that does not match the text, saying why
}

// Follow replaces the roles and users, one by one, with those in text, the result of [Users.Text] on another server. It
// skips any change that would lock out a peer that uses one of logins.
func (us *Users) Follow(text string, logins []Login) (done Followed) {
	named := make(map[string]bool, len(us.byName))
	namedRoles := make(map[string]bool)
	changed := false
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		keyword, rest, _ := strings.Cut(line, " ")
		name, _, _ := strings.Cut(rest, " ")
		if keyword == "role" {
			namedRoles[name] = true
			changed = us.followRole(name, line, logins, &done) || changed
			continue
		}
		named[name] = true
		if old := us.byName[name]; old == nil || old.line() != line {
			changed = us.followLine(name, line, logins, &done) || changed
		}
	}
	for name, u := range us.byName {
		if named[name] || u == us.Default {
			continue
		}
		if owner := us.lockedOut(u, us.blank(name), logins); owner != "" {
			done.differs("user", name, "is not removed, as that would lock out %s", owner)
			continue
		}
		delete(us.byName, name)
		done.Removed, changed = append(done.Removed, u), true
	}
	for name, r := range us.roles {
		switch {
		case namedRoles[name]:
		case len(us.Holders(r)) > 0:
			done.differs("role", name, "is not removed, as a user that differs holds it")
		default:
			delete(us.roles, name)
			changed = true
		}
	}
	slices.Sort(done.Differs)
	if changed {
		us.changed()
	}
	return done
}

func (f *Followed) differs(keyword, name, format string, args ...any) {
	f.Differs = append(f.Differs, fmt.Sprintf("%s %q ", keyword, name)+fmt.Sprintf(format, args...))
}

const notUnderstood = "is not taken over, as this server does not understand its rules (%s)"

// followRole sets one role from its line in another server's ACL text, and reports whether anything changed.
func (us *Users) followRole(name, line string, logins []Login, done *Followed) (changed bool) {
	old := us.roles[name]
	if old != nil && old.line() == line {
		return false
	}
	l := us.emptied().readWords("primary", 1, strings.Split(line, " "))
	if l.problems != "" {
		done.differs("role", name, notUnderstood, strings.TrimSpace(l.problems))
		return false
	}
	if old != nil && old.line() == l.role.line() {
		return false
	}
	for _, u := range us.Holders(old) {
		if owner := us.lockedOut(u, u.with(l.role), logins); owner != "" {
			done.differs("role", name, "stays as it is, as the change would lock out %s", owner)
			return false
		}
	}
	done.Narrowed = append(done.Narrowed, us.putRole(l.role)...)
	return true
}

// followLine sets one user from its line in another server's ACL text, and reports whether anything changed.
func (us *Users) followLine(name, line string, logins []Login, done *Followed) (changed bool) {
	reader := us.emptied()
	reader.roles = us.roles
	l := reader.readWords("primary", 1, strings.Split(line, " "))
	if l.problems != "" {
		done.differs("user", name, notUnderstood, strings.TrimSpace(l.problems))
		return false
	}
	old, draft := us.byName[name], l.user
	if old == nil {
		us.create(name).become(draft)
		return true
	}
	spared := us.sparePasswords(old, draft, logins)
	if owner := us.lockedOut(old, draft, logins); owner != "" {
		done.differs("user", name, "stays as it is, as the change would lock out %s", owner)
		return false
	}
	if spared != "" {
		done.differs("user", name, "keeps a former password, which %s still uses", spared)
	}
	if draft.Describe() == old.Describe() {
		return false
	}
	if narrows(old, draft) {
		done.Narrowed = append(done.Narrowed, old)
	}
	old.become(draft)
	return true
}

// sparePasswords copies from old to draft any password that one of logins still uses and draft would not accept. It
// returns the Owner of such a login, or "" if it copied nothing.
func (us *Users) sparePasswords(old, draft *User, logins []Login) (owner string) {
	for _, h := range old.passwords {
		n := slices.IndexFunc(logins, func(l Login) bool { return l.Password == h.fingerprint() && us.serves(old, l) })
		if n >= 0 && !draft.takes(h.fingerprint()) {
			draft.passwords, owner = append(draft.passwords, h), logins[n].Owner
		}
	}
	return owner
}

// lockedOut returns the Owner of a login that would fail, or lose one of its commands, if draft replaced old. It
// returns "" if there is no such login.
func (us *Users) lockedOut(old, draft *User, logins []Login) (owner string) {
	loses := func(words string) bool { return us.Permits(old, words) && !us.Permits(draft, words) }
	for _, l := range logins {
		if !us.serves(old, l) {
			continue
		}
		if !draft.enabled || old.takes(l.Password) && !draft.takes(l.Password) || slices.ContainsFunc(l.Commands, loses) {
			return l.Owner
		}
	}
	return ""
}

// Admits reports whether a login would succeed now, and could run its commands.
func (us *Users) Admits(l Login) bool {
	u := us.byName[l.User]
	denied := func(words string) bool { return !us.Permits(u, words) }
	return u != nil && u.enabled && u.takes(l.Password) && !slices.ContainsFunc(l.Commands, denied)
}

// serves reports whether u is the user that l depends on: it has l's user name, is enabled, and may run l's first
// command.
func (us *Users) serves(u *User, l Login) bool {
	return u.name == l.User && u.enabled && us.Permits(u, l.Commands[0])
}

// Permits reports whether a user may run a command, given as its full name and its arguments.
func (us *Users) Permits(u *User, words string) bool {
	name, _, _ := strings.Cut(words, " ")
	r := Request{Command: us.commands.find(name), Databases: 1}
	if r.Command == nil {
		return false
	}
	for word := range strings.FieldsFuncSeq(words, func(c rune) bool { return c == ' ' || c == '|' }) {
		r.Argv = append(r.Argv, []byte(word))
	}
	why, _ := us.Check(u, r)
	return why == Allowed
}

func (u *User) takes(password Fingerprint) bool {
	return u.noPass || slices.ContainsFunc(u.passwords, func(h passwordHash) bool { return h.fingerprint() == password })
}
