package acl

import (
	"slices"
	"strings"
	"unsafe"
)

// User is an account that connections log in as. Sessions keep pointers to it, so rules change a User in place.
type User struct {
	name      string
	enabled   bool
	noPass    bool
	passwords []passwordHash
	selectors selectors
	// roles are in the order given. The slice is replaced, never modified, so clones can share it.
	roles []*Role
	// granted holds the user's selectors, followed by those of its roles.
	granted   selectors
	unlimited bool
	cached    cached
}

// cached holds results that are expensive to derive from a user, until the user changes. The zero value is an empty
// cache.
type cached struct {
	line string
	sum  []byte
}

// Name is the user's name.
func (u *User) Name() string { return u.name }

// Enabled reports whether one can log in as this user.
func (u *User) Enabled() bool { return u.enabled }

// NoPass reports whether the user accepts any password.
func (u *User) NoPass() bool { return u.noPass }

// Unlimited reports whether the user may do everything: no command needs to be checked.
func (u *User) Unlimited() bool { return u.unlimited }

// Authenticate reports whether one can log in as this user with a password.
func (u *User) Authenticate(password []byte) bool {
	return u.enabled && (u.noPass || u.matches(password))
}

// HasPassword reports whether password is one of the user's. As in requirepass, the empty password stands for nopass.
func (u *User) HasPassword(password string) bool {
	return password == "" && u.noPass || u.matches([]byte(password))
}

func (u *User) clone() *User {
	out := *u
	out.passwords = slices.Clone(u.passwords)
	out.selectors = u.selectors.clone()
	return &out
}

// become overwrites u in place with other, keeping only u's name.
func (u *User) become(other *User) {
	name := u.name
	*u = *other
	u.name = name
	u.derive()
}

// derive recomputes granted and unlimited from the selectors and roles, and clears the cache.
func (u *User) derive() {
	u.granted = slices.Clone(u.selectors)
	for _, r := range u.roles {
		u.granted = append(u.granted, r.selectors...)
	}
	u.unlimited, u.cached = slices.ContainsFunc(u.granted, (*selector).unlimited), cached{}
}

// with returns a copy of the user in which next replaces the role of the same name.
func (u *User) with(next *Role) *User {
	out := *u
	out.roles = slices.Clone(u.roles)
	for i, r := range out.roles {
		if r.name == next.name {
			out.roles[i] = next
		}
	}
	out.derive()
	return &out
}

// Flags returns the user's flags as ACL GETUSER shows them.
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.enabled {
		flags[0] = "on"
	}
	if u.noPass {
		flags = append(flags, "nopass")
	}
	return flags
}

// Passwords are the hashes of the user's passwords, in hexadecimal digits.
func (u *User) Passwords() []string {
	out := make([]string, len(u.passwords))
	for i, h := range u.passwords {
		out[i] = h.String()
	}
	return out
}

// Permissions lists the user's root permissions, then those of each selector in parentheses.
func (u *User) Permissions() []Permissions { return u.selectors.permissions() }

// Granted is Permissions, followed by those of the user's roles.
func (u *User) Granted() []Permissions { return u.granted.permissions() }

// Roles are the names of the roles that the user holds.
func (u *User) Roles() []string {
	names := make([]string, len(u.roles))
	for i, r := range u.roles {
		names[i] = r.name
	}
	return names
}

// Describe returns the rules that recreate the user, as they appear after "user NAME" in ACL LIST and in files.
func (u *User) Describe() string {
	text := u.describeLogin() + " " + u.selectors.describe()
	if len(u.roles) > 0 {
		text += " role=" + strings.Join(u.Roles(), ",")
	}
	return text
}

func (u *User) describeLogin() string {
	words := u.Flags()
	for _, p := range u.Passwords() {
		words = append(words, "#"+p)
	}
	return strings.Join(words, " ")
}

// line is the user as a line of an ACL file.
func (u *User) line() string {
	if u.cached.line == "" {
		u.cached.line = "user " + u.name + " " + u.Describe()
	}
	return u.cached.line
}

// bytesOf views a string as bytes, which must not be written to.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
