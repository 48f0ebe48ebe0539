package acl

import (
	"errors"
	"fmt"
	"strings"

	"valkey/internal/textfile"
)

// Loaded is what a Load has changed.
type Loaded struct {
	// Replaced maps each old user to its successor: itself for the default user, nil for one that is gone.
	Replaced map[*User]*User
	// Narrowed has the successors that may use fewer channels than before.
	Narrowed map[*User]bool
	// Warnings are about rules that were skipped, or that probably do not mean what was intended.
	Warnings []string
}

// Load replaces all users by those of an ACL file, or none if anything in the file is wrong; the error then lists every
// bad line. file is the name that messages use. A file without the default user leaves it as a new server has it.
func (us *Users) Load(file, text string) (Loaded, error) {
	fresh := us.emptied()
	var problems strings.Builder
	var warnings []string
	for number, line := range textfile.Lines(text) {
		if line == "" || line[0] == '#' {
			continue
		}
		l := fresh.readLine(file, number, line)
		problems.WriteString(l.problems)
		warnings = append(warnings, l.warnings...)
		if l.user != nil {
			fresh.create(l.user.name).become(l.user)
		}
	}
	if problems.Len() > 0 {
		return Loaded{}, errors.New(problems.String() +
			"WARNING: ACL errors detected, no change to the previously active ACL rules was performed")
	}
	replaced, narrowed := make(map[*User]*User), make(map[*User]bool)
	def := fresh.byName[DefaultUser]
	if def == nil {
		def = us.freshDefault()
	}
	for name, old := range us.byName {
		switch next := fresh.byName[name]; {
		case old == us.Default:
			replaced[old] = old
			narrowed[old] = narrows(old, def)
		case next == nil:
			replaced[old] = nil
		default:
			replaced[old] = next
			narrowed[next] = narrows(old, next)
		}
	}
	us.Default.become(def)
	fresh.byName[DefaultUser] = us.Default
	us.byName = fresh.byName
	us.changed()
	return Loaded{replaced, narrowed, warnings}, nil
}

// fileLine is the outcome of one line of an ACL file.
type fileLine struct {
	user     *User  // nil if the line names none
	problems string // in Valkey's words
	warnings []string
}

// readLine splits a line as Valkey does, at every single space, so that a file that Valkey loads means the same here.
// Only if that fails do tabs and runs of spaces separate words.
func (us *Users) readLine(file string, number int, line string) fileLine {
	words := strings.Split(line, " ")
	l := us.readWords(file, number, words)
	if l.problems != "" {
		words = strings.FieldsFunc(line, func(c rune) bool { return c == ' ' || c == '\t' })
		l = us.readWords(file, number, words)
	}
	if l.problems != "" {
		if hint := refusalHint(line, words); hint != "" {
			l.problems = strings.TrimSuffix(l.problems, " ") + " " + hint + " "
		}
	} else if doubt := doubt(line, words); doubt != "" {
		l.warnings = append(l.warnings, doubt)
	}
	for i, w := range l.warnings {
		l.warnings[i] = fmt.Sprintf("%s:%d: %s", file, number, w)
	}
	return l
}

func (us *Users) readWords(file string, number int, words []string) (l fileLine) {
	complain := func(format string, args ...any) fileLine {
		l.problems += fmt.Sprintf(format, args...)
		return l
	}
	switch {
	case len(words) < 2 || words[0] != "user":
		return complain("%s:%d should start with user keyword followed by the username. ", file, number)
	case hasBlanks(words[1]):
		return complain("'%s:%d: username '%s' contains invalid characters. ", file, number, words[1])
	case us.byName[words[1]] != nil:
		return complain("WARNING: Duplicate user '%s' found on line %d. ", words[1], number)
	}
	rules, unmatched := mergeSelectors(words[2:])
	if unmatched != "" {
		return complain("%s:%d: Unmatched parenthesis in selector definition.", file, number)
	}
	l.user = us.blank(words[1])
	told := false
	for i, rule := range rules {
		rule, skipped := us.commands.withoutRedisRules(strings.Trim(rule, "\t\r\n"))
		l.warnings = append(l.warnings, skipped...)
		err := l.user.apply(us, rule)
		switch {
		case err == nil:
		case errors.Is(err, ErrUnknown): // which holds no secret
			complain("%s:%d: Error in applying operation '%s': %v. ", file, number, rule, err)
		case !told: // the others may follow from the first
			told = true
			complain("%s:%d: %v. ", file, number, err)
			if errors.Is(err, ErrSyntax) {
				complain("Rule %d is not valid: a password begins with >, keys with ~, commands with + or -. ", i+1)
			}
		}
	}
	return l
}

// Configure sets up a user of a configuration file, at the start of a server. It returns warnings about skipped rules.
func (us *Users) Configure(name string, words []string) (warnings []string, err error) {
	if !ValidName(name) {
		return nil, errors.New("a user's name cannot contain white space")
	}
	rules, unmatched := mergeSelectors(words)
	if unmatched != "" {
		return nil, &UnmatchedError{unmatched}
	}
	u := us.blank(name)
	for i, rule := range rules {
		rule, skipped := us.commands.withoutRedisRules(rule)
		warnings = append(warnings, skipped...)
		if err := u.apply(us, rule); errors.Is(err, ErrUnknown) {
			return nil, fmt.Errorf("rule %d, %s: %w", i+1, rule, err)
		} else if err != nil {
			return nil, fmt.Errorf("rule %d: %w", i+1, err) // the rule itself may be a secret
		}
	}
	if name == DefaultUser {
		us.Default.become(u)
	} else {
		us.create(name).become(u)
	}
	return warnings, nil
}
