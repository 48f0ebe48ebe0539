package tasks

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/retry"
)

// automation is one run of a task that a deployment tool calls from a probe, a hook or a playbook. Such a task shows no
// plan and asks no question. It writes its progress to standard error, and a one-line result to standard output.
type automation struct {
	*runner
	// name is the name under which the sentinels monitor the primary, or "" if they monitor several and none was chosen.
	name string
	// subject is the server named by the task's argument, or nil if the task takes none.
	subject *remote.Node
	// declared holds the servers listed in --servers.
	declared []*remote.Node
}

// nothingToDo returns the result line of hand-over and forget-retired when they have changed nothing. Playbooks match
// the code [unchanged], and older playbooks match the first words.
func nothingToDo(why string) string { return "Nothing to do: " + why + ". [unchanged]" }

// automated adapts work, which returns a result line, to the plan function of an entry in the task table.
func automated(work func(*automation, context.Context) (string, error)) planner {
	return func(_ context.Context, r *runner, args []string) (*plan, error) {
		out := r.ui.Out
		r.ui.Out = r.ui.Errs
		a, err := newAutomation(r, args)
		if err != nil {
			return nil, err
		}
		return &plan{direct: func(ctx context.Context) error {
			result, err := work(a, ctx)
			if err == nil {
				_, err = fmt.Fprintln(out, result)
			}
			return err
		}}, nil
	}
}

func newAutomation(r *runner, args []string) (a *automation, err error) {
	a = &automation{runner: r, name: r.dir.group.Name()}
	if len(args) > 0 {
		if a.subject, err = r.dir.serverAt(args[0]); err != nil {
			return nil, err
		}
	}
	for address := range strings.FieldsFuncSeq(r.opts.serverList, func(c rune) bool { return c == ',' }) {
		n, err := r.dir.serverAt(address)
		if err != nil {
			return nil, err
		}
		a.declared = append(a.declared, n)
	}
	if a.name != "" { // With a name, a task can begin while no sentinel answers.
		return a, nil
	}
	names, err := r.dir.watched()
	switch {
	case len(names) == 1:
		a.name = names[0]
	case err == nil && a.subject != nil:
		a.name, err = a.shardOfSubject(names)
	}
	return a, err
}

// shardOfSubject returns the name of the shard to which a.subject belongs. It queries no other server, as probes have
// short timeouts.
func (a *automation) shardOfSubject(names []string) (string, error) {
	primaries, err := a.dir.shardRecords()
	if len(primaries) == 0 {
		return "", cmp.Or(err, errChoose(names))
	}
	if err := a.subject.Refresh(); err != nil {
		return "", err
	}
	for _, p := range primaries {
		if p["shard-id"] == a.subject.Info["shard_id"] {
			return p["name"], nil
		}
	}
	return "", fmt.Errorf("%s has the slot map of no shard, and %w", a.subject, errChoose(names))
}

// byFleet returns just the receiver if a primary was chosen, and otherwise a separate automation for each shard of the
// cluster. Each of those gets only the servers in --servers that belong to its shard.
func (a *automation) byFleet() (within scope, all []*automation, err error) {
	if a.name != "" {
		return scope{names: []string{a.name}}, []*automation{a}, nil
	}
	if within, err = findScope(a.dir); err != nil {
		return within, nil, err
	}
	if within.cluster == nil {
		return within, nil, retry.Finalf("the sentinels have ceased to watch some primaries: run the task again")
	}
	byID := map[string]*automation{}
	for _, s := range within.cluster.shards {
		byID[s.id] = &automation{runner: a.runner, name: s.name}
		all = append(all, byID[s.id])
	}
	err = remote.Each(a.declared, func(n *remote.Node) error {
		if err := n.Refresh(); err != nil {
			return err
		}
		own := byID[n.Info["shard_id"]]
		if own == nil {
			return fmt.Errorf("%s has the slot map of no shard of %s", n, within)
		}
		own.declared = append(own.declared, n)
		return nil
	})
	return within, all, cmp.Or(err, checkComplete(a.dir, within.cluster))
}
