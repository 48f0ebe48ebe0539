package preflight

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

// UsersToCarry returns the commands that give to the users of from, and names what those leave out. The task's own
// user only gains passwords, since the servers and sentinels may log in as that user too.
func UsersToCarry(from, to *remote.Node) (commands [][]string, f Findings) {
	wanted, err := aclLines(from)
	found, otherErr := aclLines(to)
	if err = cmp.Or(err, otherErr); err != nil {
		f.doubt("the users cannot be copied: %v", err)
		return nil, f
	}
	fromCategories, err := readCategories(from)
	toCategories, otherErr := readCategories(to)
	if err = cmp.Or(err, otherErr); err != nil {
		f.note("not tried: whether the users' categories have the same commands on both sides: %v", err)
		toCategories = categories{}
	}
	own := "user " + cmp.Or(to.Target.User, "default")
	for _, item := range slices.Sorted(maps.Keys(wanted)) { // Roles come before users.
		line, dropped := withoutUnknown(wanted[item], to)
		if item != own {
			line = withSameCommands(fromCategories, toCategories, wanted[item], line)
		}
		words := strings.Fields(line)
		command, rules := []string{"ACL", "SET" + strings.ToUpper(words[0]), words[1]}, words[2:]
		if len(dropped) > 0 {
			f.note("the %s loses rules about commands that %s lacks: %s", item, to.Target.Address(),
				strings.Join(dropped, " "))
		}
		switch {
		case item == own:
			rules = f.addOwnUser(item, rules, strings.Fields(strings.TrimPrefix(found[item], item)), to)
		case hasForeignRules(line, to):
			f.doubt("the %s has roles or database rules, which %s lacks: create it there by hand", item, to.Target.Address())
			rules = nil
		case words[0] == "user":
			rules = append([]string{"reset"}, rules...)
		}
		if len(rules) > 0 {
			commands = append(commands, append(command, rules...))
		}
	}
	for _, item := range slices.Sorted(maps.Keys(found)) {
		if wanted[item] == "" {
			f.doubt("the %s is only on %s: if it has been revoked, delete it there afterwards", item, to.Target.Address())
		}
	}
	return commands, f
}

// hasForeignRules reports whether a line of ACL LIST has roles or database rules that the server to lacks.
func hasForeignRules(line string, to *remote.Node) bool {
	return !IsOurs(to) && (strings.HasPrefix(line, "role ") || roleRule.MatchString(line)) ||
		!hasVersion(to.Info["valkey_version"], 9, 1) && databaseRule.MatchString(line)
}

// addOwnUser names the differences in the task's user, and returns the passwords that it lacks on to.
func (f *Findings) addOwnUser(item string, wanted, found []string, to *remote.Node) (passwords []string) {
	wasOpen, isOpen := slices.Contains(wanted, "nopass"), slices.Contains(found, "nopass")
	switch {
	case wasOpen && !isOpen:
		f.doubt("the %s needs no password now, and will need the fleet's. Clients without a login will get NOAUTH, so "+
			"first give each application a user", item)
	case isOpen && !wasOpen:
		f.doubt("the %s has no password on %s, which refuses an AUTH that names no user", item, to.Target.Address())
	default:
		passwords = slices.DeleteFunc(slices.Clone(wanted), func(rule string) bool {
			return rule[0] != '#' || slices.Contains(found, rule)
		})
	}
	if len(passwords) > 0 {
		f.doubt("the %s has %s that %s lacks, and will get. If you have retired one, first remove it with ACL SETUSER",
			item, report.Count(len(passwords), "password"), to.Target.Address())
	}
	if permissions(wanted) != permissions(found) {
		f.doubt("the %s has the rules %q now, and will have %q", item, permissions(wanted), permissions(found))
	}
	return passwords
}

func permissions(rules []string) string {
	return normalRules(strings.Join(slices.DeleteFunc(slices.Clone(rules), func(rule string) bool {
		return rule[0] == '#' || rule == "nopass" || rule == "alldbs"
	}), " "))
}

var (
	// optionalRule matches the rules that another product may not know. alldbs is the default where it is known.
	optionalRule = regexp.MustCompile(` ([+-][^ )]+|alldbs\b)`)
	databaseRule = regexp.MustCompile(` (db=|resetdbs)`)
	roleRule     = regexp.MustCompile(` role=`)
)

// withoutUnknown removes from a line of ACL LIST the rules about commands and categories that n lacks.
func withoutUnknown(line string, n *remote.Node) (rest string, dropped []string) {
	list, err := n.Repeatable("ACL", "CAT")
	if err != nil {
		return line, nil // ACL SETUSER names what it cannot take.
	}
	categories := append(strings.Fields(sentinels.Word(list)), "all")
	isKnown := func(name string) bool {
		if category, is := strings.CutPrefix(name, "@"); is {
			return slices.Contains(categories, category)
		}
		const subcommands = 9 // the index in an entry of COMMAND INFO
		parent, _, hasMore := strings.Cut(name, "|")
		v, err := n.Repeatable("COMMAND", "INFO", name, parent)
		if err != nil || len(v.Elems) != 2 || len(v.Elems[0].Elems) > 0 {
			return true
		}
		// A command without subcommands may be limited to a first argument, as in +select|0.
		spec := v.Elems[1].Elems
		return hasMore && len(spec) > 0 && (len(spec) <= subcommands || len(spec[subcommands].Elems) == 0)
	}
	head := strings.Join(strings.Fields(line)[:2], " ")
	return head + optionalRule.ReplaceAllStringFunc(strings.TrimPrefix(line, head), func(rule string) string {
		switch {
		case rule == " alldbs":
		case isKnown(rule[2:]):
			return rule
		default:
			dropped = append(dropped, rule[1:])
		}
		return ""
	}), dropped
}
