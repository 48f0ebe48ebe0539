package acl

import (
	"maps"
	"slices"
	"strings"

	"valkey/frontend/command"
)

// SetCommands reapplies the rules of all users and roles, after a module library has added or removed commands.
func (us *Users) SetCommands(c *Commands) {
	us.commands = c
	for s := range us.selectors {
		s.reapply(c)
	}
	for u := range us.unlisted {
		for _, s := range u.selectors {
			s.reapply(c)
		}
	}
}

// selectors yields the selectors of all roles and users, except those of unlisted users.
func (us *Users) selectors(yield func(*selector) bool) {
	var all selectors
	for _, r := range us.Roles() {
		all = append(all, r.selectors...)
	}
	for _, u := range us.All() {
		all = append(all, u.selectors...)
	}
	slices.Values(all)(yield)
}

// withUnlisted returns All, followed by the unlisted users that module libraries have created.
func (us *Users) withUnlisted() []*User { return slices.AppendSeq(us.All(), maps.Keys(us.unlisted)) }

// rebindUnlisted points the unlisted users, which Load does not replace, to the newly loaded roles of the same names.
func (us *Users) rebindUnlisted(loaded *Loaded) {
	for u := range us.unlisted {
		draft := *u
		draft.roles = nil
		for _, old := range u.roles {
			if r := us.roles[old.name]; r != nil {
				draft.roles = append(draft.roles, r)
			}
		}
		draft.derive()
		loaded.Replaced[u], loaded.Narrowed[u] = u, narrows(u, &draft)
		u.become(&draft)
	}
}

// reapply recomputes the bit set of permitted commands from s.rules, which it leaves unchanged.
func (s *selector) reapply(c *Commands) {
	rules := s.rules
	s.commands = make(bitset, c.words)
	s.allCommands(s.future)
	for _, rule := range rules {
		_ = s.apply(c, rule) // A rule on a command or category that is gone has no effect.
	}
	s.rules = rules
}

// RuleOnModule returns an ACL rule that names one of module's commands, or "". An ACL file with that rule would not
// load without the module.
func (us *Users) RuleOnModule(module string) string {
	return us.findRule(func(rule string) bool {
		name, _, _ := strings.Cut(rule[1:], "|")
		d := us.commands.find(name)
		return d != nil && d.Module == module
	})
}

// NamesCategory reports whether a rule of any user or role refers to the category called name.
func (us *Users) NamesCategory(name string) bool {
	return us.findRule(func(rule string) bool { return strings.EqualFold(rule[1:], "@"+name) }) != ""
}

func (us *Users) findRule(matches func(rule string) bool) string {
	for s := range us.selectors {
		if i := slices.IndexFunc(s.rules, matches); i >= 0 {
			return s.rules[i]
		}
	}
	return ""
}

// NewUnlisted creates a user that is private to a module library: it appears in no ACL command and no file. The user
// starts disabled and without permissions.
func (us *Users) NewUnlisted(name string) *User {
	if us.unlisted == nil {
		us.unlisted = make(map[*User]struct{})
	}
	u := us.blank(name)
	us.unlisted[u] = struct{}{}
	return u
}

// IsUnlisted reports whether u was created by NewUnlisted and has not been released.
func (us *Users) IsUnlisted(u *User) bool {
	_, ok := us.unlisted[u]
	return ok
}

// Release deletes a user made by NewUnlisted. The caller must close the user's connections.
func (us *Users) Release(u *User) { delete(us.unlisted, u) }

// SetUnlisted is like Set, for a user that is private to a module (see NewUnlisted).
func (us *Users) SetUnlisted(u *User, words []string) (narrowed bool, err error) {
	rules, unmatched := mergeSelectors(words)
	if unmatched != "" {
		return false, &UnmatchedError{unmatched}
	}
	draft := u.clone()
	for _, rule := range rules {
		if err := draft.apply(us, rule); err != nil {
			return false, &RuleError{rule, err}
		}
	}
	draft.derive()
	narrowed = narrows(u, draft)
	u.become(draft)
	return narrowed, nil
}

// KeyAllowed reports whether u may access key in the way given by use, regardless of the command.
func (u *User) KeyAllowed(key []byte, use command.KeyFlag) bool {
	return slices.ContainsFunc(u.granted, func(s *selector) bool { return s.anyKey || s.keyAllowed(key, use) })
}

// PrefixAllowed is KeyAllowed for all keys that begin with a prefix.
func (u *User) PrefixAllowed(prefix string, use command.KeyFlag) bool {
	return slices.ContainsFunc(u.granted, func(s *selector) bool { return s.prefixAllowed(prefix, use) })
}

// Powerless returns a user who is disabled and may do nothing.
func Powerless(name string) *User {
	u := &User{name: name, selectors: selectors{{}}}
	u.derive()
	return u
}
