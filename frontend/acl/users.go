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
	commands *Commands
	// anyChannel says whether a new user may use all channels (acl-pubsub-default).
	anyChannel bool
	byName     map[string]*User
	roles      map[string]*Role
	// unlisted holds the private users of module libraries; see NewUnlisted.
	unlisted map[*User]struct{}
	// Default is the user of connections that have not logged in. The pointer stays the same.
	Default *User

	// changed is the callback set by OnChange.
	changed func()
	// keys is scratch space for Check.
	keys []command.KeyRef
}

// New makes the users of a new server: the default user, who may do everything without a password.
func New(c *Commands, anyChannel bool) *Users {
	us := (&Users{commands: c, anyChannel: anyChannel}).emptied()
	us.changed = func() {}
	us.Default = us.create(DefaultUser)
	us.Default.become(us.freshDefault())
	return us
}

// OnChange registers a callback that runs after users or roles are set, loaded or deleted, even if the result is the
// same as before.
func (us *Users) OnChange(changed func()) { us.changed = changed }

// emptied returns a new Users with the same settings, but without users or roles.
func (us *Users) emptied() *Users {
	return &Users{
		commands: us.commands, anyChannel: us.anyChannel, byName: make(map[string]*User), roles: make(map[string]*Role),
	}
}

// freshDefault returns the default user in its initial state: enabled, without a password, and allowed everything.
func (us *Users) freshDefault() *User {
	s := newSelector(us.commands, true)
	s.anyKey = true
	s.allCommands(true)
	u := &User{name: DefaultUser, enabled: true, noPass: true, selectors: selectors{s}}
	u.derive()
	return u
}

// blank returns the user that ACL SETUSER starts from: disabled and without permissions.
func (us *Users) blank(name string) *User {
	return &User{name: name, selectors: selectors{newSelector(us.commands, us.anyChannel)}}
}

func (us *Users) create(name string) *User {
	u := us.blank(name)
	us.byName[name] = u
	return u
}

// SetPubSubDefault sets whether users created from now on may use all channels or none (acl-pubsub-default).
func (us *Users) SetPubSubDefault(anyChannel bool) { us.anyChannel = anyChannel }

// Find returns a user by name, or nil.
func (us *Users) Find(name []byte) *User { return us.byName[string(name)] }

// Len is how many users there are.
func (us *Users) Len() int { return len(us.byName) }

// All returns all users, sorted by name.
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

// SetPassword makes password the default user's only password (requirepass). An empty password lets everyone in.
func (us *Users) SetPassword(password string) {
	us.Default.setPassword(password)
	us.changed()
}

// DefaultIsPlain reports whether the default user is in its initial state, apart from SetPassword(password).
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
	// Rule may contain a password.
	Rule string
	Err  error
}

// Error returns the message for clients, which quotes the rule.
func (e *RuleError) Error() string {
	return fmt.Sprintf("Error in ACL SETUSER modifier '%s': %v", e.Rule, e.Err)
}

// Unwrap returns the reason why the rule was refused.
func (e *RuleError) Unwrap() error { return e.Err }

// An UnmatchedError reports a selector whose parenthesis is never closed. Rule is its first word.
type UnmatchedError struct{ Rule string }

// Error returns the message for clients, which quotes the start of the selector.
func (e *UnmatchedError) Error() string {
	return fmt.Sprintf("Unmatched parenthesis in acl selector starting at '%s'.", e.Rule)
}

// Set atomically applies rules to a user, creating it if necessary. narrowed reports that the user has lost a channel
// rule, so that its subscriptions must be rechecked with User.ChannelAllowed.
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

// narrows reports whether to, the new version of a user, lacks a channel rule that the old version, from, has.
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

// Lines returns the lines of an ACL file: all roles and then all users, each sorted by name.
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

// TextWithoutRoles is Text for a server that does not support roles. The selectors of each user's roles are inlined in
// parentheses, which grants the same permissions.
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
