package acl

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"valkey/frontend/command"
)

// DefaultUser is the name of the user that connections have before they log in.
const DefaultUser = "default"

// Users are all users and roles of a server.
type Users struct {
	commands   *Commands
	anyChannel bool // a new user may use all channels (acl-pubsub-default)
	byName     map[string]*User
	roles      map[string]*Role
	unlisted   map[*User]struct{} // see NewUnlisted
	// Default is the user of connections that have not logged in. The pointer stays the same.
	Default *User

	changed func()           // see OnChange
	keys    []command.KeyRef // scratch of Check
}

// New makes the users of a new server: the default user, who may do everything without a password.
func New(c *Commands, anyChannel bool) *Users {
	us := (&Users{commands: c, anyChannel: anyChannel}).emptied()
	us.changed = func() {}
	us.Default = us.create(DefaultUser)
	us.Default.become(us.freshDefault())
	return us
}

// OnChange has a function called after users or roles have been set, loaded or deleted, even if they are as they were.
func (us *Users) OnChange(changed func()) { us.changed = changed }

// emptied has the settings of the users, but no user or role.
func (us *Users) emptied() *Users {
	return &Users{
		commands: us.commands, anyChannel: us.anyChannel, byName: make(map[string]*User), roles: make(map[string]*Role),
	}
}

// freshDefault is the default user as a server begins with it.
func (us *Users) freshDefault() *User {
	s := newSelector(us.commands, true)
	s.anyKey = true
	s.allCommands(true)
	u := &User{name: DefaultUser, enabled: true, noPass: true, selectors: selectors{s}}
	u.derive()
	return u
}

// blank is a user as SETUSER begins with it: disabled, without any permission.
func (us *Users) blank(name string) *User {
	return &User{name: name, selectors: selectors{newSelector(us.commands, us.anyChannel)}}
}

func (us *Users) create(name string) *User {
	u := us.blank(name)
	us.byName[name] = u
	return u
}

// SetPubSubDefault says what users that are made from now on may do with channels: everything or nothing.
func (us *Users) SetPubSubDefault(anyChannel bool) { us.anyChannel = anyChannel }

// Find returns a user by name, or nil.
func (us *Users) Find(name []byte) *User { return us.byName[string(name)] }

// Len is how many users there are.
func (us *Users) Len() int { return len(us.byName) }

// All lists the users by name.
func (us *Users) All() []*User {
	names := slices.Sorted(maps.Keys(us.byName))
	out := make([]*User, len(names))
	for i, n := range names {
		out[i] = us.byName[n]
	}
	return out
}

// ValidName reports whether a user may have this name: no blanks, no zero bytes.
func ValidName(name string) bool { return !hasBlanks(name) }

// SetPassword makes a password the only one of the default user; an empty one lets everyone in (requirepass).
func (us *Users) SetPassword(password string) {
	us.Default.setPassword(password)
	us.changed()
}

// DefaultIsPlain reports whether the default user is what SetPassword makes of that of a new server.
func (us *Users) DefaultIsPlain(password string) bool {
	plain := us.freshDefault()
	plain.setPassword(password)
	return plain.Describe() == us.Default.Describe()
}

func (u *User) setPassword(password string) {
	u.passwords = nil
	u.noPass = password == ""
	u.cached = cached{}
	if password != "" {
		u.passwords = []passwordHash{sha256.Sum256([]byte(password))}
	}
}

// A RuleError is a rule that was refused.
type RuleError struct {
	Rule string // may be a secret
	Err  error
}

// Error tells the rule and why.
func (e *RuleError) Error() string {
	return fmt.Sprintf("Error in ACL SETUSER modifier '%s': %v", e.Rule, e.Err)
}

// Unwrap gives the reason.
func (e *RuleError) Unwrap() error { return e.Err }

// An UnmatchedError is a parenthesis that is never closed.
type UnmatchedError struct{ Rule string }

// Error tells where it begins.
func (e *UnmatchedError) Error() string {
	return fmt.Sprintf("Unmatched parenthesis in acl selector starting at '%s'.", e.Rule)
}

// Set applies rules to a user, which is made if it does not exist: all of them or none. narrowed says that a rule about
// channels is gone: the user's subscribers must be looked at again (User.ChannelAllowed).
func (us *Users) Set(name string, words []string) (u *User, narrowed bool, err error) {
	rules, unmatched := mergeSelectors(words)
	if unmatched != "" {
		return nil, false, &UnmatchedError{unmatched}
	}
	u = us.byName[name]
	draft := us.blank(name)
	if u != nil {
		draft = u.clone()
	}
	for _, rule := range rules {
		if err := draft.apply(us, rule); err != nil {
			return nil, false, &RuleError{rule, err}
		}
	}
	if u == nil {
		u = us.create(name)
	} else {
		draft.derive()
		narrowed = narrows(u, draft)
	}
	u.become(draft)
	us.changed()
	return u, narrowed, nil
}

// narrows reports whether the new form of a user lacks a channel rule that the old one has.
func narrows(from, to *User) bool {
	var have []string
	for _, s := range to.granted {
		if s.anyChannel {
			return false
		}
		have = append(have, s.channels...)
	}
	for _, s := range from.granted {
		if s.anyChannel {
			return true
		}
		for _, c := range s.channels {
			if !slices.Contains(have, c) {
				return true
			}
		}
	}
	return false
}

// Delete removes a user and returns it, or nil if there is none. Its connections must be closed. The default user
// cannot be removed.
func (us *Users) Delete(name []byte) *User {
	defer us.changed()
	u := us.byName[string(name)]
	if u == nil || u == us.Default {
		return nil
	}
	delete(us.byName, string(name))
	return u
}

// Lines gives all roles and then all users as an ACL file holds them, a line each, by name.
func (us *Users) Lines() []string {
	var out []string
	for _, r := range us.Roles() {
		out = append(out, r.line())
	}
	for _, u := range us.All() {
		out = append(out, u.line())
	}
	return out
}

// Text is Lines as one file.
func (us *Users) Text() string {
	var b strings.Builder
	for _, l := range us.Lines() {
		b.WriteString(l)
		b.WriteByte('\n')
	}
	return b.String()
}

// TextWithoutRoles is Text for a server that knows no roles. Each user has the selectors of its roles in parentheses,
// which permit the same.
func (us *Users) TextWithoutRoles() string {
	var b strings.Builder
	for _, u := range us.All() {
		line := u.line()
		if len(u.roles) > 0 {
			line = "user " + u.name + " " + u.describeLogin() + " " + u.granted.describe()
		}
		b.WriteString(line)
		b.WriteByte('\n')
	}
	return b.String()
}
