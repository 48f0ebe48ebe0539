package upgrade

import (
	"slices"
	"strings"

	"valkey/configs"
	"valkey/frontend/resp"
)

const usersChange = "ACL categories allow other commands of the modules in releases after 0.4.0. To keep the former " +
	"ones, run this command on every server, and save the users or add its rules to their file"

// account is a user or a role, parsed from a line of ACL LIST.
type account struct {
	kind, name string
	// selectors[0] is the account's root selector; the others are those in parentheses.
	selectors []selector
	roles     []string
}

// selector is the words of one ACL selector, as ACL LIST prints them. Words that are not permissions are ignored.
type selector []string

func parseAccount(line string) (a account, ok bool) {
	words := strings.Split(line, " ")
	if len(words) < 2 {
		return a, false
	}
	a = account{kind: words[0], name: words[1], selectors: []selector{nil}}
	open := 0
	for _, word := range words[2:] {
		if rest, opens := strings.CutPrefix(word, "("); opens && open == 0 {
			word, open = rest, len(a.selectors)
			a.selectors = append(a.selectors, nil)
		}
		at := open
		if rest, closes := strings.CutSuffix(word, ")"); closes && open > 0 {
			word, open = rest, 0
		}
		if roles, found := strings.CutPrefix(word, "role="); found {
			a.roles = strings.Split(roles, ",")
		} else if word != "" {
			a.selectors[at] = append(a.selectors[at], word)
		}
	}
	return a, true
}

// allows reports whether the selector permits c, under the ACL categories from before or after the upgrade, as e says.
// The last matching rule decides. A rule that forbids a category still applies to the commands that used to be in it.
func (s selector) allows(c *command, e era) bool {
	container, _, _ := strings.Cut(c.name, "|")
	for _, rule := range slices.Backward(s) {
		if rule[0] != '+' && rule[0] != '-' {
			continue
		}
		category, isCategory := strings.CutPrefix(rule[1:], "@")
		has := func(e era) bool { return isCategory && slices.Contains(c.categories[e], category) }
		if rule[1:] == "@all" || rule[1:] == c.name || rule[1:] == container || has(e) || rule[0] == '-' && has(before) {
			return rule[0] == '+'
		}
	}
	return false
}

// covers reports whether s certainly permits all keys and databases that other does.
func (s selector) covers(other selector) bool {
	only := func(s selector, prefixes ...string) []string {
		return slices.DeleteFunc(slices.Clone(s), func(word string) bool {
			return !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(word, p) })
		})
	}
	keys, dbs := only(s, "~", "%"), only(s, "db=", "resetdbs")
	lacks := func(pattern string) bool { return !slices.Contains(keys, pattern) }
	return (!lacks("~*") || !slices.ContainsFunc(only(other, "~", "%"), lacks)) &&
		(len(dbs) == 0 || slices.Equal(dbs, only(other, "db=", "resetdbs")))
}

// restoring returns the ACL rules that make s allow exactly the commands that it did before the upgrade. It skips a
// command that some selector in granted allows both before and after the upgrade.
func (s selector) restoring(commands []command, granted []selector) (rules []string) {
	for _, m := range configs.Modules() {
		var single []string
		hadAll := true
		for i := range commands {
			c := &commands[i]
			if c.module != m {
				continue
			}
			had := s.allows(c, before)
			hadAll = hadAll && had
			keeps := func(o selector) bool { return o.allows(c, before) && o.allows(c, after) && o.covers(s) }
			switch {
			case had == s.allows(c, after) || slices.ContainsFunc(granted, keeps):
			case had:
				single = append(single, "+"+c.name)
			default:
				single = append(single, "-"+c.name)
			}
		}
		if hadAll && len(single) > 1 {
			single = []string{"+@" + categoryOf(m)}
		}
		rules = append(rules, single...)
	}
	return rules
}

func (s *Server) users() (found []Finding) {
	commands := s.commands()
	var accounts []account
	roles, holders := map[string][]selector{}, map[string][]string{}
	for _, line := range s.Users {
		a, ok := parseAccount(line)
		if !ok {
			continue
		}
		accounts = append(accounts, a)
		if a.kind == "role" {
			roles[a.name] = a.selectors
		}
		for _, role := range a.roles {
			holders[role] = append(holders[role], a.name)
		}
	}
	for _, a := range accounts {
		granted := slices.Clone(a.selectors)
		for _, role := range a.roles {
			granted = append(granted, roles[role]...)
		}
		rules := a.restoring(commands, granted)
		if len(rules) == 0 {
			continue
		}
		f := Finding{Kind: a.kind, Name: a.name, Change: usersChange}
		f.Restore = "ACL SET" + strings.ToUpper(a.kind) + " " + quoted(a.name) + " " + strings.Join(rules, " ")
		if a.kind == "role" && len(holders[a.name]) > 0 {
			f.Detail = "it is held by " + strings.Join(holders[a.name], ", ")
		}
		found = append(found, f)
	}
	return found
}

// restoring returns the ACL SETUSER arguments that restore the account's former commands. A selector in parentheses
// cannot be edited, so if one needs a change, all of them are replaced.
func (a *account) restoring(commands []command, granted []selector) []string {
	rules := a.selectors[0].restoring(commands, granted)
	replaced, changed := []string{"clearselectors"}, false
	for _, s := range a.selectors[1:] {
		more := s.restoring(commands, granted)
		changed = changed || len(more) > 0
		replaced = append(replaced, quoted("("+strings.Join(slices.Concat(s, more), " ")+")"))
	}
	if changed {
		rules = append(rules, replaced...)
	}
	return rules
}

// quoted quotes text if it has characters that a command line would interpret. Spaces need no quotes, because the
// server rejoins the words of a selector.
func quoted(text string) string {
	if strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || strings.ContainsRune(`"'\`, c) }) {
		return string(resp.AppendQuoted(nil, text))
	}
	return text
}
