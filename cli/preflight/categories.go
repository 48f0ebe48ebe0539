package preflight

import (
	"maps"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// categories has the ACL categories of each command of one server. Products and versions differ in them: Redis 6.2 has
// SELECT in @keyspace, for example, and does not tell subcommands apart.
type categories struct {
	// of is by the command's name, such as get or config|get.
	of map[string][]string
	// containers has the commands whose subcommands are in of.
	containers map[string]bool
}

func readCategories(n *remote.Node) (categories, error) {
	c := categories{map[string][]string{}, map[string]bool{}}
	names, err := n.Repeatable("ACL", "CAT")
	if err != nil {
		return c, err
	}
	for category := range strings.FieldsSeq(sentinels.Word(names)) {
		list, err := n.Repeatable("ACL", "CAT", category)
		if err != nil {
			return c, err
		}
		for command := range strings.FieldsSeq(strings.ToLower(sentinels.Word(list))) {
			c.add(command, category)
		}
	}
	return c, nil
}

func (c categories) add(command, category string) {
	c.of[command] = append(c.of[command], category)
	if parent, _, isSub := strings.Cut(command, "|"); isSub {
		c.containers[parent] = true
	}
}

// lookUp returns the categories that decide about command, or nil if the server lacks it.
func (c categories) lookUp(command string) []string {
	if parent, _, _ := strings.Cut(command, "|"); !c.containers[parent] {
		return c.of[parent]
	}
	return c.of[command]
}

// isNewToOperators reports whether the destination has command as an @admin subcommand, while the source lists only
// its parent, outside @admin. The source then lacks the subcommand.
func isNewToOperators(from, to categories, command string) bool {
	return from.of[command] == nil && slices.Contains(to.of[command], "admin") &&
		!slices.Contains(from.lookUp(command), "admin")
}

// judge reports whether rules permit command. If not, firstArguments has the rules that permit it in part, such as
// +select|0.
func (c categories) judge(rules []string, command string) (isPermitted bool, firstArguments []string) {
	parent, _, _ := strings.Cut(command, "|")
	for _, rule := range rules {
		if rule[0] != '+' && rule[0] != '-' {
			continue
		}
		name := strings.ToLower(rule[1:])
		category, isCategory := strings.CutPrefix(name, "@")
		switch {
		case name == command, name == parent, name == "@all", isCategory && slices.Contains(c.lookUp(command), category):
			isPermitted, firstArguments = rule[0] == '+', nil
		case strings.HasPrefix(name, command+"|"):
			firstArguments = append(firstArguments, rule)
		}
	}
	return isPermitted, firstArguments
}

// corrections returns the rules to put behind carried, so that they permit on the server to what original permits on
// the server from. Commands that one of the two lacks are left to the categories.
func corrections(from, to categories, original, carried []string) (rules []string) {
	for _, command := range slices.Sorted(maps.Keys(to.of)) {
		if to.containers[command] || from.lookUp(command) == nil || isNewToOperators(from, to, command) {
			continue
		}
		was, firstArguments := from.judge(original, command)
		switch is, _ := to.judge(carried, command); {
		case was && !is:
			rules = append(rules, "+"+command)
		case is && !was:
			rules = append(append(rules, "-"+command), firstArguments...)
		}
	}
	return rules
}

// selectorStart begins a selector in a line of ACL LIST. Patterns of keys and channels have no spaces.
const selectorStart = " ("

// withSameCommands completes carried, which is the line original of ACL LIST as far as the server to takes it.
func withSameCommands(from, to categories, original, carried string) string {
	const head = 2 // the keyword and the name, which may look like rules
	words, carriedWords := strings.Fields(original), strings.Fields(carried)
	before := strings.Split(" "+strings.Join(words[head:], " "), selectorStart)
	after := strings.Split(" "+strings.Join(carriedWords[head:], " "), selectorStart)
	if len(before) != len(after) {
		return carried
	}
	for i := range after {
		end := ""
		if i > 0 {
			end = ")"
		}
		rules := strings.Fields(strings.TrimSuffix(after[i], end))
		rules = append(rules, corrections(from, to, strings.Fields(strings.TrimSuffix(before[i], end)), rules)...)
		after[i] = strings.Join(rules, " ") + end
	}
	return strings.Join(words[:head], " ") + " " + strings.Join(after, selectorStart)
}
