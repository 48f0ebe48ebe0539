package acl

import (
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/command"
	"valkey/internal/glob"
)

// selector is one set of permissions of a user. A command is allowed if a single selector permits all that it uses.
type selector struct {
	anyKey, anyChannel, anyDB bool
	// anyCommand allows every command, including those that modules add later.
	anyCommand bool
	// future is set by +@all, and stays set when single commands are forbidden afterwards. It decides whether commands
	// added later start out allowed, and whether the description begins with +@all or -@all.
	future bool

	commands bitset
	// firstArgs maps the ID of a forbidden command to the first arguments with which it is allowed.
	firstArgs map[int][]string
	keys      []keyPattern
	channels  []string
	// dbs are the allowed databases, sorted.
	dbs []int
	// lowDBs is a bit set of those dbs that are below 64, for a fast check.
	lowDBs uint64
	// rules are the command rules given since the last +@all or -@all, in order and without duplicates.
	rules []string
}

// access is what a key pattern permits.
type access uint8

const (
	reads access = 1 << iota
	writes
	readsAndWrites = reads | writes
)

type keyPattern struct {
	pattern string
	access  access
	// prefix is the pattern without its trailing star. isPrefix is set if that star is the only special character, as in
	// nearly all patterns; matching is then a plain prefix comparison.
	prefix   string
	isPrefix bool
}

func newKeyPattern(pattern string, a access) keyPattern {
	prefix, ok := strings.CutSuffix(pattern, "*")
	ok = ok && !strings.ContainsAny(prefix, `*?[\`)
	return keyPattern{pattern: pattern, access: a, prefix: prefix, isPrefix: ok}
}

// matches is equivalent to glob.Match, including the quirk that a pattern with a star never matches the empty key.
func (p *keyPattern) matches(key []byte) bool {
	if p.isPrefix {
		return len(key) > 0 && len(key) >= len(p.prefix) && string(key[:len(p.prefix)]) == p.prefix
	}
	return matches(p.pattern, key)
}

func (p keyPattern) String() string {
	switch p.access {
	case reads:
		return "%R~" + p.pattern
	case writes:
		return "%W~" + p.pattern
	default:
		return "~" + p.pattern
	}
}

// newSelector returns a selector that permits no commands or keys, all databases, and all channels if anyChannel is
// set.
func newSelector(c *Commands, anyChannel bool) *selector {
	return &selector{anyChannel: anyChannel, anyDB: true, commands: make(bitset, c.words)}
}

func (s *selector) clone() *selector {
	out := *s
	out.commands = slices.Clone(s.commands)
	out.keys = slices.Clone(s.keys)
	out.channels = slices.Clone(s.channels)
	out.dbs = slices.Clone(s.dbs)
	out.rules = slices.Clone(s.rules)
	if s.firstArgs != nil {
		out.firstArgs = make(map[int][]string, len(s.firstArgs))
		for id, args := range s.firstArgs {
			out.firstArgs[id] = slices.Clone(args)
		}
	}
	return &out
}

func (s *selector) unlimited() bool { return s.anyKey && s.anyChannel && s.anyDB && s.anyCommand }

// allCommands applies +@all if on is set, or else -@all.
func (s *selector) allCommands(on bool) {
	s.commands.fill(on)
	s.anyCommand, s.future = on, on
	s.rules = nil
	s.firstArgs = nil
}

// permit allows or forbids a command, together with its subcommands.
func (s *selector) permit(d *command.Decl, on bool) {
	s.commands.set(d.ID, on)
	delete(s.firstArgs, d.ID)
	for _, sub := range d.Subs {
		s.commands.set(sub.ID, on)
	}
	if !on {
		s.anyCommand = false
	}
}

// permitCategory allows or forbids all commands of a category.
func (s *selector) permitCategory(all *Commands, c command.Category, on bool) {
	for _, d := range all.byName {
		if d.Categories&c != 0 || !on && d.Withheld&c != 0 {
			s.permit(d, on)
		}
	}
}

// note records a command rule in s.rules. It drops the earlier rules that the new one overrides: those on the same
// name, and those on the command's subcommands or first arguments.
func (s *selector) note(name string, on bool) {
	name = strings.ToLower(name)
	s.rules = slices.DeleteFunc(s.rules, func(old string) bool {
		rest, ok := strings.CutPrefix(old[1:], name)
		return ok && (rest == "" || rest[0] == '|')
	})
	sign := "-"
	if on {
		sign = "+"
	}
	s.rules = append(s.rules, sign+name)
}

// allowsFirstArg reports whether a "+command|argument" rule allows this call of an otherwise forbidden command.
func (s *selector) allowsFirstArg(d *command.Decl, argv [][]byte) bool {
	at := 1
	if d.Parent != nil {
		at = 2
	}
	if at >= len(argv) {
		return false
	}
	for _, arg := range s.firstArgs[d.ID] {
		if strings.EqualFold(arg, string(argv[at])) {
			return true
		}
	}
	return false
}

// keyAllowed reports whether a key pattern permits the access to key that use requires.
func (s *selector) keyAllowed(key []byte, use command.KeyFlag) bool {
	want := accessOf(use)
	for i := range s.keys {
		p := &s.keys[i]
		if p.access&want == want && p.matches(key) {
			return true
		}
	}
	return false
}

// everyKeyAllowed reports whether the selector permits the access that use requires on every possible key.
func (s *selector) everyKeyAllowed(use command.KeyFlag) bool {
	want := accessOf(use)
	return s.anyKey || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return p.access&want == want && p.pattern == "*"
	})
}

// prefixAllowed reports whether the selector permits the access that use requires on all keys that begin with prefix. A
// pattern that matches the prefix and ends in a star matches whatever follows it.
func (s *selector) prefixAllowed(prefix string, use command.KeyFlag) bool {
	want := accessOf(use)
	return s.everyKeyAllowed(use) || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return p.access&want == want && endsInStar(p.pattern) && p.matches([]byte(prefix))
	})
}

// endsInStar reports whether the last byte of pattern is a wildcard star: not escaped, and not inside an unclosed
// [class].
func endsInStar(pattern string) (star bool) {
	inClass := false
	for i := 0; i < len(pattern); i++ {
		c := pattern[i]
		star, inClass = c == '*' && !inClass, c == '[' || inClass && c != ']'
		if c == '\\' {
			i++
		}
	}
	return star
}

func accessOf(use command.KeyFlag) (a access) {
	if use&command.Access != 0 {
		a |= reads
	}
	if use&(command.Insert|command.Delete|command.Update) != 0 {
		a |= writes
	}
	return a
}

// channelAllowed reports whether a pattern in list allows channel. If pattern is set, channel is itself a pattern and
// must be in list literally: there is no test for whether one pattern contains another.
func channelAllowed(list []string, channel []byte, pattern bool) bool {
	for _, p := range list {
		if pattern && p == string(channel) || !pattern && matches(p, channel) {
			return true
		}
	}
	return false
}

// dbAllowed reports whether database db may be used. databases is the number of databases in the server.
func (s *selector) dbAllowed(db, databases int) bool {
	if s.anyDB {
		return true
	}
	if db < bitsPerWord {
		return s.lowDBs&(1<<db) != 0 && db < databases
	}
	_, found := slices.BinarySearch(s.dbs, db)
	return found && db < databases
}

// matches is glob.Match for a string pattern, without copying the pattern.
func matches(pattern string, s []byte) bool { return glob.Match(bytesOf(pattern), s) }

// describeCommands returns the command rules as text, beginning with +@all or -@all.
func (s *selector) describeCommands() string {
	base := "-@all"
	if s.future {
		base = "+@all"
	}
	return strings.Join(append([]string{base}, s.rules...), " ")
}

func (s *selector) describeKeys() string {
	if s.anyKey {
		return "~*"
	}
	words := make([]string, len(s.keys))
	for i, p := range s.keys {
		words[i] = p.String()
		if words[i] == "~*" && i < len(words)-1 {
			words[i] = "%RW~*" // Equivalent to ~*, which no other pattern may follow.
		}
	}
	return strings.Join(words, " ")
}

func (s *selector) describeChannels() string {
	if s.anyChannel {
		return "&*"
	}
	words := make([]string, len(s.channels))
	for i, p := range s.channels {
		words[i] = "&" + p
	}
	return strings.Join(words, " ")
}

func (s *selector) describeDatabases() string {
	if s.anyDB {
		return "alldbs"
	}
	if len(s.dbs) == 0 {
		return ""
	}
	words := make([]string, len(s.dbs))
	for i, db := range s.dbs {
		words[i] = strconv.Itoa(db)
	}
	return "db=" + strings.Join(words, ",")
}

// describe returns the rules that recreate the selector. It omits alldbs, the usual case, so that older servers can
// parse the result.
func (s *selector) describe() string {
	var words []string
	add := func(word string) {
		if word != "" {
			words = append(words, word)
		}
	}
	add(s.describeKeys())
	if !s.anyChannel {
		add("resetchannels")
	}
	add(s.describeChannels())
	switch {
	case s.anyDB:
	case len(s.dbs) == 0:
		add("resetdbs")
	default:
		add(s.describeDatabases())
	}
	add(s.describeCommands())
	return strings.Join(words, " ")
}
