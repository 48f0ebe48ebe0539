package tasks

import (
	"context"
	"maps"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// sharedDirectives should be equal on all shards: a difference breaks slot moves, or changes what clients can rely on.
var sharedDirectives = []string{
	"databases", "cluster-databases", "primaryuser", "primaryauth", "tls-cluster", "tls-replication", "min-sync-replicas",
	"appendfsync", "maxmemory-policy", "notify-keyspace-events",
}

// compareWithModel compares the listed servers with the model shard in what does not move with slots: settings, modules
// and users. It plans to copy missing users, and asks the operator about any other difference.
func (t *addition) compareWithModel(p *plan) error {
	model := t.model.speaker
	wanted, err := traitsOf(model)
	if err != nil {
		return err
	}
	differing, missing := map[string][]*remote.Node{}, map[*remote.Node][]string{}
	for _, n := range t.listed {
		found, err := traitsOf(n)
		if err != nil {
			return err
		}
		for trait, value := range wanted.settings {
			if other, shown := found.settings[trait]; shown && other != value {
				differing[trait] = append(differing[trait], n)
			}
		}
		for _, user := range wanted.users {
			switch i := slices.IndexFunc(found.users, user.hasName); {
			case i < 0:
				missing[n] = append(missing[n], user.line)
			case found.users[i].rules() != user.rules():
				differing["the "+user.name()] = append(differing["the "+user.name()], n)
			}
		}
	}
	for _, trait := range slices.Sorted(maps.Keys(differing)) {
		p.doubt("%s and %s differ in %s", t.model.name, remote.Addresses(differing[trait]), trait)
	}
	if wanted.users == nil {
		p.note("%s does not show its users, so make sure that the new servers have them", model)
	}
	if len(missing) > 0 {
		p.add(func(ctx context.Context) error {
			return t.wait.settle(ctx, func() error { return t.copyUsers(missing) })
		},
			"copy the users of %s that the servers lack", t.model.name)
	}
	return nil
}

// traits are a server's settings, modules and users. Whatever the task's login may not read is left out.
type traits struct {
	settings sentinels.Row
	users    []aclEntry
}

func traitsOf(n *remote.Node) (traits, error) {
	modules, err := n.Repeatable("INFO", "modules")
	if err != nil {
		return traits{}, err
	}
	var found traits
	found.settings, _ = n.Record(append([]string{"CONFIG", "GET"}, sharedDirectives...)...)
	found.settings["their modules"] = sentinels.Modules(modules)
	list, _ := n.Repeatable("ACL", "LIST")
	for _, line := range list.Elems {
		if len(strings.Fields(line.Str)) >= 2 {
			found.users = append(found.users, aclEntry{line.Str})
		}
	}
	return found, nil
}

// aclEntry is a line of ACL LIST, for a user or a role.
type aclEntry struct{ line string }

// name returns the entry's keyword and name, such as "user default".
func (e aclEntry) name() string { return strings.Join(strings.Fields(e.line)[:2], " ") }

func (e aclEntry) hasName(other aclEntry) bool { return e.name() == other.name() }

// rules returns the entry's words in sorted order, for comparison. It omits sanitize-payload, which depends on how the
// user was created.
func (e aclEntry) rules() string {
	rules := slices.DeleteFunc(strings.Fields(e.line), func(rule string) bool {
		return strings.HasSuffix(rule, "sanitize-payload")
	})
	slices.Sort(rules)
	return strings.Join(rules, " ")
}

// copyUsers creates the missing users and roles from their lines of ACL LIST, roles first. A replica with replicate-acl
// refuses them, and gets them from its primary instead.
func (t *addition) copyUsers(missing map[*remote.Node][]string) error {
	return remote.Each(t.listed, func(n *remote.Node) error {
		for _, line := range slices.Sorted(slices.Values(missing[n])) {
			words := strings.Fields(line)
			err := n.Order(append([]string{"ACL", "SET" + strings.ToUpper(words[0])}, words[1:]...)...)
			if err != nil && !client.Code("READONLY").In(remote.Refusal(err)) {
				return err
			}
		}
		if len(missing[n]) == 0 || n.Info["config_file"] == "" {
			return nil
		}
		return saveUsers(n)
	})
}

func (t *addition) copyFunctions(ctx context.Context) error {
	return t.wait.within(ctx, t.cluster.failoverPatience(), func() error {
		model, err := servingShard(t.dir, t.model.name)
		if err != nil {
			return err
		}
		libraries, err := model.primary.Repeatable("FUNCTION", "LIST")
		if err != nil || len(libraries.Elems) == 0 {
			return err
		}
		dump, err := model.primary.Repeatable("FUNCTION", "DUMP")
		if err != nil {
			return err
		}
		f, err := t.dir.locate(t.name)
		if err != nil {
			return err
		}
		return f.primary.Order("FUNCTION", "RESTORE", dump.Str, "REPLACE")
	})
}
