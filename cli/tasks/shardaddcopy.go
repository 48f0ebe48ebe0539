package tasks

import (
	"context"
	"strings"

	"valkey/cli/client"
	"valkey/cli/preflight"
	"valkey/cli/remote"
)

// compareWithModel compares the listed servers with the model shard in what does not move with slots: settings, modules
// and users. It plans to copy missing users, and asks the operator about any other difference.
func (t *addition) compareWithModel(p *plan) error {
	model := t.model.speaker
	if err := preflight.CheckBusProtocol(append([]*remote.Node{model}, t.listed...)); err != nil {
		return err
	}
	p.include(preflight.Compare(t.model.name, model, t.listed, preflight.VitalSettings, preflight.Modules,
		preflight.CommonUsers))
	p.caution(preflight.Compare(t.model.name, model, t.listed, preflight.Settings))
	if missing := preflight.MissingUsers(model, t.listed); len(missing) > 0 {
		p.add(func(ctx context.Context) error {
			return t.wait.settle(ctx, func() error { return t.copyUsers(missing) })
		},
			"copy the users of %s that the servers lack", t.model.name)
	}
	return nil
}

// copyUsers creates the missing users and roles from their lines of ACL LIST, roles first. A replica with replicate-acl
// refuses them, and gets them from its primary instead.
func (t *addition) copyUsers(missing map[*remote.Node][]string) error {
	return remote.Each(t.listed, func(n *remote.Node) error {
		for _, line := range missing[n] {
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
