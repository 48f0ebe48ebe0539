package tasks

import (
	"context"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/reply"
	"valkey/cli/report"
)

// definition is a line of ACL LIST, in words: "user" or "role", a name, and the rules.
type definition []string

func parseDefinition(line string) definition {
	return strings.Split(strings.TrimSuffix(line, "\n"), " ")
}

func (d definition) subject() string { return strings.Join(d[:min(len(d), 2)], " ") }

func definitionsOn(n *remote.Node) (map[string]definition, error) {
	lines, err := n.Repeatable("ACL", "LIST")
	all := map[string]definition{}
	for _, line := range lines.Elems {
		d := parseDefinition(line.Str)
		all[d.subject()] = d
	}
	return all, err
}

// planUsers adds a step that creates the archived users and roles which a primary lacks. It changes none that exists,
// since the replicas, the sentinels and the operator log in with those.
func (s *restore) planUsers(p *plan) error {
	var missing []definition
	var created, kept []string
	present := make([]map[string]definition, len(s.shards))
	for i, to := range s.shards {
		var err error
		if present[i], err = definitionsOn(to.primary); err != nil {
			return err
		}
	}
	for line := range strings.Lines(s.shell.Archived.Users) {
		d := parseDefinition(line)
		if slices.ContainsFunc(present, func(on map[string]definition) bool { return on[d.subject()] == nil }) {
			missing, created = append(missing, d), append(created, d.subject())
		} else if !slices.Equal(present[0][d.subject()], d) {
			kept = append(kept, d.subject())
		}
	}
	if len(kept) > 0 {
		p.note("these stay as they are, although the archive has other passwords or rules: %s", someOf(kept))
	}
	if len(missing) > 0 {
		p.add(func(context.Context) error { return s.createUsers(missing) }, "create %s", someOf(created))
	}
	return nil
}

func someOf(subjects []string) string {
	const shown = 20
	text := strings.Join(subjects[:min(len(subjects), shown)], ", ")
	if len(subjects) > shown {
		text += " and " + report.Count(len(subjects)-shown, "other")
	}
	style := reply.Style{Terminal: true}
	return string(style.Clean(nil, text))
}

// createUsers comes to each primary after its replicas, so that a repeated task finishes an interrupted one.
func (s *restore) createUsers(wanted []definition) error {
	return every(s.shards, func(to *shard) error {
		return remote.Each(append(slices.Clone(to.replicas), to.primary), func(n *remote.Node) error {
			return s.createUsersOn(n, wanted)
		})
	})
}

func (s *restore) createUsersOn(n *remote.Node, wanted []definition) error {
	present, err := definitionsOn(n)
	if err != nil {
		return err
	}
	for _, d := range wanted {
		if present[d.subject()] != nil {
			continue
		}
		err := n.Order(append([]string{"ACL", "SET" + d[0]}, d[1:]...)...)
		if strings.HasPrefix(remote.Refusal(err), "READONLY") && n.Info["role"] != "master" {
			return nil // Under replicate-acl it gets them from its primary.
		} else if err != nil {
			return err
		}
	}
	if err := saveUsers(n); err != nil {
		s.ui.Say("Note: the new users may last only until a restart: %v", err)
	}
	return nil
}
