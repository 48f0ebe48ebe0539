package acl

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// The errors for an invalid rule. Their texts are sent to clients.
//
//nolint:staticcheck // they are quoted to clients
var (
	// ErrUnknown means that a rule names a command or category that does not exist.
	ErrUnknown = errors.New("Unknown command or category name in ACL")
	// ErrSyntax means that a word is not a rule, or that a pattern contains white space.
	ErrSyntax = errors.New("Syntax error")
	// ErrAfterAllKeys means that a key pattern follows ~* or allkeys.
	ErrAfterAllKeys = errors.New("Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does " +
		"not have any effect. Try 'resetkeys' to start with an empty list of patterns")
	// ErrAfterAllChannels means that a channel pattern follows &* or allchannels.
	ErrAfterAllChannels = errors.New("Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and " +
		"does not have any effect. Try 'resetchannels' to start with an empty list of channels")
	// ErrNoPassword means that a rule removes a password that the user does not have.
	ErrNoPassword = errors.New("The password you are trying to remove from the user does not exist")
	// ErrHash means that a password hash is malformed.
	ErrHash = errors.New("The password hash must be exactly 64 characters and contain only lowercase hexadecimal " +
		"characters")
	// ErrDuplicate means that a user is defined twice.
	ErrDuplicate = errors.New("Duplicate user found. A user can only be defined once in config files")
	// ErrFirstArg means that a rule tries to allow a subcommand only with a certain first argument.
	ErrFirstArg = errors.New("Allowing first-arg of a subcommand is not supported")
	// ErrRange means that a database number is negative or too large.
	ErrRange = errors.New("The provided database ID is out of range")
)

// apply applies one rule to the selector. An error may leave it half changed, so callers work on a copy.
func (s *selector) apply(all *Commands, rule string) error {
	switch lower := strings.ToLower(rule); {
	case lower == "allkeys" || lower == "~*":
		s.anyKey, s.keys = true, nil
	case lower == "resetkeys":
		s.anyKey, s.keys = false, nil
	case lower == "allchannels" || lower == "&*":
		s.anyChannel, s.channels = true, nil
	case lower == "resetchannels":
		s.anyChannel, s.channels = false, nil
	case lower == "alldbs":
		s.anyDB = true
		s.dbs = nil
		s.lowDBs = 0
	case lower == "resetdbs":
		s.anyDB = false
		s.dbs = nil
		s.lowDBs = 0
	case strings.HasPrefix(lower, "db="):
		return s.setDatabases(rule[len("db="):])
	case lower == "allcommands" || lower == "+@all":
		s.allCommands(true)
	case lower == "nocommands" || lower == "-@all":
		s.allCommands(false)
	case rule[0] == '~' || rule[0] == '%':
		return s.addKeys(rule)
	case rule[0] == '&':
		return s.addChannels(rule[1:])
	case strings.HasPrefix(lower, "+@") || strings.HasPrefix(lower, "-@"):
		return s.applyCategory(all, lower)
	case rule[0] == '+':
		return s.allow(all, lower[1:])
	case rule[0] == '-':
		return s.forbid(all, lower[1:])
	default:
		return ErrSyntax
	}
	return nil
}

func (s *selector) applyCategory(all *Commands, rule string) error {
	c := all.categories.ByName([]byte(rule[2:]))
	if c == 0 {
		return ErrUnknown
	}
	on := rule[0] == '+'
	lifts := on && slices.Contains(s.rules, "-"+strings.ToLower(rule[1:]))
	s.note(rule[1:], on)
	s.permitCategory(all, c, on)
	// The earlier -@category also forbade the commands that +@category does not allow (Spec.Withheld), so this rule cannot
	// simply undo it. Rebuild the set without the earlier rule.
	if lifts && all.withholds(c) {
		s.reapply(all)
	}
	return nil
}

func (s *selector) forbid(all *Commands, name string) error {
	d := all.find(name)
	if d == nil {
		return ErrUnknown
	}
	s.permit(d, false)
	s.note(strings.ToLower(d.FullName), false)
	return nil
}

// allow applies a + rule. name is "command", "container|subcommand", or "command|first argument" for a command without
// subcommands.
func (s *selector) allow(all *Commands, name string) error {
	parent, arg, hasArg := strings.CutLast(name, "|")
	if !hasArg {
		d := all.find(name)
		if d == nil {
			return ErrUnknown
		}
		s.permit(d, true)
		s.note(strings.ToLower(d.FullName), true)
		return nil
	}
	d := all.find(parent)
	switch {
	case d == nil:
		return ErrUnknown
	case d.Parent != nil:
		return ErrFirstArg
	case arg == "", strings.ContainsAny(arg, " \n"), strings.TrimRight(arg, "\t\r") != arg:
		// An ACL file could not represent such an argument.
		return ErrSyntax
	case d.IsContainer():
		sub := all.find(name)
		if sub == nil {
			return ErrUnknown
		}
		s.permit(sub, true)
	case !slices.Contains(s.firstArgs[d.ID], arg):
		if s.firstArgs == nil {
			s.firstArgs = make(map[int][]string)
		}
		s.firstArgs[d.ID] = append(s.firstArgs[d.ID], arg)
	}
	s.note(name, true)
	return nil
}

// addKeys applies a key rule: "~pattern", or "%RW~pattern" with either letter or both.
func (s *selector) addKeys(rule string) error {
	if s.anyKey {
		return ErrAfterAllKeys
	}
	kind, pattern, _ := strings.Cut(rule, "~") // Without a ~ the pattern is empty, and matches only the empty key.
	p := newKeyPattern(pattern, readsAndWrites)
	if kind != "" {
		var ok bool
		if p.access, ok = accessLetters(kind[1:]); !ok {
			return ErrSyntax
		}
	}
	if hasBlanks(pattern) {
		return ErrSyntax
	}
	if i := slices.IndexFunc(s.keys, func(q keyPattern) bool { return q.pattern == pattern }); i >= 0 {
		s.keys[i].access |= p.access
		return nil
	}
	s.keys = append(s.keys, p)
	return nil
}

func accessLetters(letters string) (a access, ok bool) {
	for _, c := range []byte(letters) {
		var one access
		switch c {
		case 'R', 'r':
			one = reads
		case 'W', 'w':
			one = writes
		}
		if one == 0 || a&one != 0 {
			return 0, false
		}
		a |= one
	}
	return a, a != 0
}

func (s *selector) addChannels(pattern string) error {
	if s.anyChannel {
		return ErrAfterAllChannels
	}
	if hasBlanks(pattern) {
		return ErrSyntax
	}
	if !slices.Contains(s.channels, pattern) {
		s.channels = append(s.channels, pattern)
	}
	return nil
}

// setDatabases applies a db= rule, whose value is a comma-separated list of database numbers.
func (s *selector) setDatabases(list string) error {
	var dbs []int
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.ParseInt(word, 10, 32)
		switch {
		case errors.Is(err, strconv.ErrRange) || err == nil && n < 0:
			return ErrRange
		case err != nil:
			return ErrSyntax
		}
		dbs = append(dbs, int(n))
	}
	slices.Sort(dbs)
	s.anyDB = false
	s.dbs = slices.Compact(dbs)
	s.lowDBs = 0
	for _, db := range s.dbs {
		if db < bitsPerWord {
			s.lowDBs |= 1 << db
		}
	}
	return nil
}

// hasBlanks reports whether s contains white space or NUL, which a name or pattern in a line of rules cannot contain.
func hasBlanks(s string) bool {
	return strings.ContainsAny(s, " \t\n\v\f\r\x00")
}

// apply applies one rule to the user. A rule that is not about the user's state, passwords or roles goes to its
// selectors.
func (u *User) apply(us *Users, rule string) error {
	if rule == "" {
		return nil
	}
	switch strings.ToLower(rule) {
	case "on":
		u.enabled = true
	case "off":
		u.enabled = false
	case "skip-sanitize-payload", "sanitize-payload": // Accepted for old files; payloads are always checked.
	case "nopass":
		u.noPass, u.passwords = true, nil
	case "resetpass":
		u.noPass, u.passwords = false, nil
	case "resetroles":
		u.roles = nil
	case "reset":
		*u = *us.blank(u.name)
	default:
		return u.applyFurther(us, rule)
	}
	return nil
}

func (u *User) applyFurther(us *Users, rule string) error {
	switch {
	case rule[0] == '>' || rule[0] == '#':
		h, err := hashOf(rule)
		if err != nil {
			return err
		}
		if !slices.Contains(u.passwords, h) {
			u.passwords = append(u.passwords, h)
		}
		u.noPass = false
	case rule[0] == '<' || rule[0] == '!':
		h, err := hashOf(rule)
		if err != nil {
			return err
		}
		i := slices.Index(u.passwords, h)
		if i < 0 {
			return ErrNoPassword
		}
		u.passwords = slices.Delete(u.passwords, i, i+1)
	case strings.HasPrefix(strings.ToLower(rule), "role="):
		roles, err := us.findRoles(rule[len("role="):])
		if err != nil {
			return err
		}
		u.roles = roles
	default:
		return u.selectors.apply(us, rule)
	}
	return nil
}

// mergeSelectors rejoins the words of each parenthesized selector, which were split at spaces. unmatched is the word
// that opens a selector that is never closed, or "".
func mergeSelectors(words []string) (rules []string, unmatched string) {
	open := -1
	for i, w := range words {
		if open < 0 {
			if strings.HasPrefix(w, "(") && !strings.HasSuffix(w, ")") {
				open = i
				continue
			}
			rules = append(rules, w)
			continue
		}
		if strings.HasSuffix(w, ")") {
			rules = append(rules, strings.Join(words[open:i+1], " "))
			open = -1
		}
	}
	if open >= 0 {
		return nil, words[open]
	}
	return rules, ""
}
