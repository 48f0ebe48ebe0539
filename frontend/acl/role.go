package acl

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The errors for an invalid role. Their texts are sent to clients.
//
//nolint:staticcheck // they are quoted to clients
var (
	// ErrNoRole means that a user is given a role that does not exist.
	ErrNoRole = errors.New("The specified ACL role does not exist")
	// ErrDuplicateRole means that a role is defined twice.
	ErrDuplicateRole = errors.New("Duplicate role found. A role can only be defined once in config files")

	errRoleEmpty       = errors.New("Role names can't be empty")
	errRoleUnprintable = errors.New("Role names can only contain printable ASCII characters")
	errRoleComma       = errors.New("Role names can't contain commas")
	errRoleQuote       = errors.New("Role names can't contain quotes or backslashes")
)

// Role is a named list of selectors. A user who holds the role has these selectors in addition to its own, so a user
// can add to a role but cannot narrow it. Users keep pointers to their roles, so rules change a Role in place.
type Role struct {
	name      string
	selectors selectors
}

// Name is the role's name.
func (r *Role) Name() string { return r.name }

// Permissions lists the role's root permissions, then those of each selector in parentheses.
func (r *Role) Permissions() []Permissions { return r.selectors.permissions() }

// line is the role as a line of an ACL file.
func (r *Role) line() string { return "role " + r.name + " " + r.selectors.describe() }

// checkRoleName rejects a name that could not be parsed back from a file or from a comma-separated list.
func checkRoleName(name string) error {
	switch {
	case name == "":
		return errRoleEmpty
	case strings.ContainsFunc(name, func(c rune) bool { return c <= ' ' || c > '~' }):
		return errRoleUnprintable
	case strings.Contains(name, ","):
		return errRoleComma
	case strings.ContainsAny(name, `"'\`):
		return errRoleQuote
	}
	return nil
}

// FindRole returns a role by name, or nil.
func (us *Users) FindRole(name []byte) *Role { return us.roles[string(name)] }

// HasRoles reports whether there is any role.
func (us *Users) HasRoles() bool { return len(us.roles) > 0 }

// Roles returns all roles, sorted by name.
func (us *Users) Roles() []*Role {
	return slices.SortedFunc(maps.Values(us.roles), func(a, b *Role) int { return strings.Compare(a.name, b.name) })
}

// Holders lists the users who hold a role.
func (us *Users) Holders(r *Role) []*User {
	return slices.DeleteFunc(us.withUnlisted(), func(u *User) bool { return !slices.Contains(u.roles, r) })
}

// SetRole atomically applies rules to a role, creating it if necessary. It returns the users who have lost a channel
// rule, and whose subscriptions must therefore be rechecked.
func (us *Users) SetRole(name string, words []string) (narrowed []*User, err error) {
	if err := checkRoleName(name); err != nil {
		return nil, err
	}
	rules, unmatched := mergeSelectors(words)
	if unmatched != "" {
		return nil, &UnmatchedError{unmatched}
	}
	draft := us.blankRole(name)
	if old := us.roles[name]; old != nil {
		draft.selectors = old.selectors.clone()
	}
	for _, rule := range rules {
		if err := draft.selectors.apply(us, rule); err != nil {
			return nil, fmt.Errorf("Error in ACL SETROLE modifier '%s': %w", rule, err)
		}
	}
	narrowed = us.putRole(draft)
	us.changed()
	return narrowed, nil
}

// blankRole returns the role that ACL SETROLE starts from, which has no permissions.
func (us *Users) blankRole(name string) *Role {
	return &Role{name: name, selectors: selectors{newSelector(us.commands, us.anyChannel)}}
}

// putRole adds draft, or gives its selectors to the existing role of that name. It returns the users who have lost a
// channel rule.
func (us *Users) putRole(draft *Role) (narrowed []*User) {
	r := us.roles[draft.name]
	if r == nil {
		us.roles[draft.name] = draft
		return nil
	}
	holders := us.Holders(r)
	for _, u := range holders {
		if narrows(u, u.with(draft)) {
			narrowed = append(narrowed, u)
		}
	}
	r.selectors = draft.selectors
	for _, u := range holders {
		u.derive()
	}
	return narrowed
}

// DeleteRoles removes the named roles and returns how many existed. It removes none if a user holds one of them.
func (us *Users) DeleteRoles(names [][]byte) (deleted int, err error) {
	for _, name := range names {
		if r := us.FindRole(name); r != nil && len(us.Holders(r)) > 0 {
			//nolint:staticcheck // wire text
			return 0, fmt.Errorf("Role '%s' is assigned to one or more users. Remove it from them first.", name)
		}
	}
	before := len(us.roles)
	for _, name := range names {
		delete(us.roles, string(name))
	}
	us.changed()
	return before - len(us.roles), nil
}

// findRoles resolves a comma-separated list of role names. A role that is named twice counts once.
func (us *Users) findRoles(list string) (roles []*Role, err error) {
	for name := range strings.SplitSeq(list, ",") {
		switch r := us.roles[name]; {
		case name == "":
			return nil, ErrSyntax
		case r == nil:
			return nil, ErrNoRole
		case !slices.Contains(roles, r):
			roles = append(roles, r)
		}
	}
	return roles, nil
}
