package acl

import (
	"slices"

	"valkey/frontend/command"
	"valkey/internal/integer"
)

// Reason says why access was denied. If several selectors deny a command for different reasons, the greatest Reason is
// reported.
type Reason uint8

// The reasons for a denial. Allowed means that nothing was denied.
const (
	Allowed Reason = iota
	DeniedDatabase
	DeniedCommand
	DeniedKey
	DeniedChannel
	DeniedAuth    // a login failed
	DeniedTLSCert // a client certificate names a user that cannot log in
	Reasons       // the number of Reason values
)

// String returns the reason as ACL LOG shows it.
func (r Reason) String() string {
	switch r {
	case DeniedDatabase:
		return "database"
	case DeniedCommand:
		return "command"
	case DeniedKey:
		return "key"
	case DeniedChannel:
		return "channel"
	case DeniedAuth:
		return "auth"
	case DeniedTLSCert:
		return "tls-cert"
	case Allowed, Reasons:
	}
	return "unknown"
}

// Request is a command call whose permissions are to be checked.
type Request struct {
	Command   *command.Decl
	Argv      [][]byte // already checked against the command's arity
	DB        int      // the client's selected database
	Databases int      // the number of databases in the server
}

// Check decides whether u may run a command. If not, it returns the reason and the index in Argv of the denied
// argument, which is 0 if the command itself is denied.
func (us *Users) Check(u *User, r Request) (why Reason, at int) {
	why, at, us.keys = u.check(&r, us.keys)
	return why, at
}

// Allows is Check for concurrent callers. Each caller passes its own scratch slice, and gets it back for reuse.
func (u *User) Allows(r Request, scratch []command.KeyRef) (bool, []command.KeyRef) {
	why, _, scratch := u.check(&r, scratch)
	return why == Allowed, scratch
}

func (u *User) check(r *Request, scratch []command.KeyRef) (why Reason, at int, _ []command.KeyRef) {
	if u.unlimited {
		return Allowed, 0, scratch
	}
	if r.Command.OnlyKey {
		for _, s := range u.granted {
			if s.allowsOnlyKey(r) {
				return Allowed, 0, scratch
			}
		}
	}
	why = DeniedDatabase
	c := checking{Request: *r, scratch: scratch[:0]}
	for _, s := range u.granted {
		reason, arg := c.against(s)
		if reason == Allowed {
			return Allowed, 0, c.scratch
		}
		if reason > why || reason == why && arg > at {
			why, at = reason, arg
		}
	}
	return why, at, c.scratch
}

// allowsOnlyKey is the fast path of checking.against for commands with one key and nothing else to check. It skips rare
// cases, so a false result is not final: the full check may still allow the call.
func (s *selector) allowsOnlyKey(r *Request) bool {
	d := r.Command
	return s.commands.has(d.ID) && s.dbAllowed(r.DB, r.Databases) && d.FirstKey < len(r.Argv) &&
		(s.anyKey || s.keyAllowed(r.Argv[d.FirstKey], d.FirstKeyUse))
}

// CheckEveryKey reports whether u may run a command that can access any key in the way given by use, besides the keys
// that it names. SORT with patterns is such a command.
func (us *Users) CheckEveryKey(u *User, r Request, use command.KeyFlag) bool {
	if u.unlimited {
		return true
	}
	c := checking{Request: r, scratch: us.keys[:0]}
	defer func() { us.keys = c.scratch }()
	for _, s := range u.granted {
		if reason, _ := c.against(s); reason == Allowed && s.everyKeyAllowed(use) {
			return true
		}
	}
	return false
}

// CheckPrefixes reports whether u may run a command that accesses every key that begins with one of prefixes, such as
// the prefixes of a search index. A single selector must allow the command and all prefixes.
func (us *Users) CheckPrefixes(u *User, r Request, prefixes []string, use command.KeyFlag) bool {
	if u.unlimited {
		return true
	}
	c := checking{Request: r, scratch: us.keys[:0]}
	defer func() { us.keys = c.scratch }()
	for _, s := range u.granted {
		denied := func(prefix string) bool { return !s.prefixAllowed(prefix, use) }
		if reason, _ := c.against(s); reason == Allowed && !slices.ContainsFunc(prefixes, denied) {
			return true
		}
	}
	return false
}

// checking is the state of one request while it is checked against a user's selectors. It caches the request's keys in
// scratch, so that they are extracted only once.
type checking struct {
	Request
	scratch []command.KeyRef
	found   bool
}

// against checks the request against one selector, in the order database, command, keys, channels. It returns the same
// results as Check.
func (c *checking) against(s *selector) (Reason, int) {
	if at := c.deniedDatabase(s); at >= 0 {
		return DeniedDatabase, at
	}
	d := c.Command
	if !s.anyCommand && !d.Flags.Has(command.NoAuth) && !s.commands.has(d.ID) && !s.allowsFirstArg(d, c.Argv) {
		return DeniedCommand, 0
	}
	if !s.anyKey && d.HasKeys() {
		for _, k := range c.keys() {
			if !s.keyAllowed(c.Argv[k.Index], k.Flags) {
				return DeniedKey, k.Index
			}
		}
	}
	if !s.anyChannel {
		pattern := d.Channels == command.SubscribesPattern
		for i := range d.Channels.Count(len(c.Argv)) {
			if !channelAllowed(s.channels, c.Argv[i+1], pattern) {
				return DeniedChannel, i + 1
			}
		}
		if d.FindChannels != nil {
			for _, ch := range d.FindChannels(c.Argv) {
				if !channelAllowed(s.channels, c.Argv[ch.Index], ch.Pattern) {
					return DeniedChannel, ch.Index
				}
			}
		}
	}
	return Allowed, 0
}

// keys returns the keys of the call. If they cannot be extracted it returns none, as the handler will reject the call.
func (c *checking) keys() []command.KeyRef {
	if !c.found {
		c.found = true
		c.scratch, _ = c.Command.AppendKeys(c.Argv, c.scratch[:0])
	}
	return c.scratch
}

// dataCategories are the categories whose commands need permission for the client's database even if they name no key.
const dataCategories = command.CategoryKeyspace | command.CategoryRead | command.CategoryWrite

func isOnData(d *command.Decl) bool { return (d.Categories|d.Withheld)&dataCategories != 0 }

// deniedDatabase returns the index of an argument that names a forbidden database, 0 if the command would use a
// forbidden database without naming it, or -1 if s allows all that the call uses.
func (c *checking) deniedDatabase(s *selector) int {
	if s.anyDB {
		return -1
	}
	d := c.Command
	switch {
	case d.Databases.Any():
		if at := c.deniedArgument(s); at >= 0 {
			return at
		}
		// Keys are read and written in the client's own database too: without this, MOVE and COPY would carry away
		// what the user must not see.
		if d.HasKeys() && !s.dbAllowed(c.DB, c.Databases) {
			return 0
		}
	case d.Flags.Has(command.AllDBs):
		for db := range c.Databases {
			if !s.dbAllowed(db, c.Databases) {
				return 0
			}
		}
	case (isOnData(d) || d.HasKeys() && len(c.Argv) > 1) && !s.dbAllowed(c.DB, c.Databases):
		return 0 // a plain EXEC names no key, so it runs in any database
	}
	return -1
}

// deniedArgument returns the index of the first argument that names a forbidden database, or -1. It also returns -1 if
// any database argument is invalid, as the command will then reject the call.
func (c *checking) deniedArgument(s *selector) int {
	denied := -1
	d := &c.Command.Databases
	valid := true
	d.Each(c.Argv, func(at int) bool {
		db, ok := integer.Parse(c.Argv[at])
		valid = ok && db >= 0 && db < int64(c.Databases)
		if valid && denied < 0 && !s.dbAllowed(int(db), c.Databases) {
			denied = at
		}
		return valid
	})
	if !valid {
		return -1
	}
	return denied
}

// ChannelAllowed decides whether a user may use a channel, or a pattern of channels.
func (u *User) ChannelAllowed(channel []byte, pattern bool) bool {
	for _, s := range u.granted {
		if s.anyChannel || channelAllowed(s.channels, channel, pattern) {
			return true
		}
	}
	return false
}
