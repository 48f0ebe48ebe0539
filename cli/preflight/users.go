package preflight

import (
	"maps"
	"slices"
	"strings"

	"valkey/cli/remote"
)

// Users are the users and roles, with their rules and passwords.
var Users = Aspect{"users", readUsers, withRemedy("compare ACL LIST, and make each change on every shard")}

// CommonUsers is like Users, but only for those that both servers have.
var CommonUsers = Aspect{"users", readUsers, func(d difference) string {
	if d.missing || d.extra {
		return ""
	}
	return Users.describe(d)
}}

// MissingUsers returns the lines of model's ACL LIST for the users and roles that each server lacks, roles first. It
// leaves out what cannot be read, which Compare reports.
func MissingUsers(model *remote.Node, servers []*remote.Node) map[*remote.Node][]string {
	missing := map[*remote.Node][]string{}
	wanted, _ := aclLines(model)
	for _, n := range servers {
		found, err := aclLines(n)
		for _, name := range slices.Sorted(maps.Keys(wanted)) {
			if err == nil && found[name] == "" {
				missing[n] = append(missing[n], wanted[name])
			}
		}
	}
	return missing
}

// aclLines returns the lines of ACL LIST by their keyword and name, such as "user default".
func aclLines(n *remote.Node) (map[string]string, error) {
	list, err := n.Repeatable("ACL", "LIST")
	lines := map[string]string{}
	for _, line := range list.Elems {
		if words := strings.Fields(line.Str); len(words) >= 2 {
			lines[words[0]+" "+words[1]] = line.Str
		}
	}
	return lines, err
}

func readUsers(n *remote.Node) (map[string]string, error) {
	users, err := aclLines(n)
	for name, line := range users {
		users[name] = normalRules(line)
	}
	return users, err
}

// normalRules removes from a line of ACL LIST what depends only on how the user was created: sanitize-payload, and the
// order among neighbouring rules of one kind. The order of a grant and a denial matters.
func normalRules(line string) string {
	rules := slices.DeleteFunc(strings.Fields(line), func(rule string) bool {
		return strings.HasSuffix(rule, "sanitize-payload")
	})
	first := 0
	for i, rule := range rules {
		if i+1 == len(rules) || rules[i+1][0] != rule[0] {
			slices.Sort(rules[first : i+1])
			first = i + 1
		}
	}
	return strings.Join(rules, " ")
}
