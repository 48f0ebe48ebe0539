package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// fleet is a primary and its replicas, as a sentinel listed them at one moment.
type fleet struct {
	name     string
	primary  *remote.Node
	replicas []*remote.Node
	view
}

// servers returns the primary, followed by the replicas.
func (f *fleet) servers() []*remote.Node { return append([]*remote.Node{f.primary}, f.replicas...) }

// view is what one sentinel says of a primary.
type view struct {
	asked       *remote.Node
	record      sentinels.Row
	replicaRows []sentinels.Row
	// peerRows are the records of the other sentinels.
	peerRows []sentinels.Row
	// confirmed is set if the sentinel is in contact with a majority.
	confirmed bool
}

// local runs a SENTINEL query with the LOCAL prefix, and without it if that is refused. One of our sentinels that has
// lost its majority may answer only with LOCAL.
func local(sentinel *remote.Node, args ...string) (resp.Value, error) {
	v, err := sentinel.Repeatable(append([]string{"SENTINEL", "LOCAL"}, args...)...)
	if remote.Refusal(err) != "" {
		return sentinel.Repeatable(append([]string{"SENTINEL"}, args...)...)
	}
	return v, err
}

func viewOf(sentinel *remote.Node, name string) (view, error) {
	var replies [3]resp.Value
	for i, query := range []string{"MASTER", "REPLICAS", "SENTINELS"} {
		var err error
		if replies[i], err = local(sentinel, query, name); err != nil {
			return view{}, err
		}
	}
	return view{
		asked: sentinel, record: sentinels.Fields(replies[0]),
		replicaRows: sentinels.Rows(replies[1]), peerRows: sentinels.Rows(replies[2]),
	}, nil
}

// dropRetired removes from peerRows the dead sentinels that have left the group, which a sentinel lists until its next
// RESET. It keeps them if the group has fewer than three voters, since such a group may still be waiting for one of
// them.
func (v *view) dropRetired() {
	const votersWithSpare = 3
	isDown := func(peer sentinels.Row) bool { return strings.Contains(peer["flags"], "s_down") }
	if !slices.ContainsFunc(v.peerRows, isDown) {
		return
	}
	reply, _ := v.asked.Repeatable("SENTINEL", "QUORUM", "MEMBERS") // Valkey's sentinels have no group.
	roles, voters := map[string]string{}, 0
	for _, member := range sentinels.Rows(reply) {
		roles[member["id"]] = member["role"]
		if member["role"] == "voter" {
			voters++
		}
	}
	if voters >= votersWithSpare {
		v.peerRows = slices.DeleteFunc(v.peerRows, func(peer sentinels.Row) bool {
			return isDown(peer) && roles[peer["runid"]] == ""
		})
	}
}

// latestView returns the view of a sentinel in contact with a majority, or else the view with the highest config epoch.
// The first answer will not do, as that sentinel may be cut off together with a former primary.
func (r *runner) latestView(name string) (latest view, first error) {
	for _, s := range r.presentSentinels() {
		v, err := viewOf(s, name)
		if err != nil {
			first = cmp.Or(first, err)
			continue
		}
		v.confirmed = hasMajority(s, name)
		newer := v.record.Int("config-epoch") - latest.record.Int("config-epoch")
		if v.confirmed && newer >= 0 {
			return v, nil
		}
		if latest.asked == nil || newer > 0 {
			latest = v
		}
	}
	if latest.asked == nil {
		return latest, first
	}
	return latest, nil
}

// noMajority begins the messages that say that a sentinel's view of the primary is unconfirmed.
const noMajority = "no majority of the sentinels confirms the primary"

// hasMajority reports whether s is in contact with a majority, and so would know of a failover.
func hasMajority(s *remote.Node, name string) bool {
	status, _ := s.Record("SENTINEL", "QUORUM", "STATUS") // Valkey's sentinels refuse it.
	return sentinels.HasMajority(status, func() ([]sentinels.Row, error) {
		v, err := local(s, "SENTINELS", name)
		return sentinels.Rows(v), err
	})
}

func notWatched(err error) bool { return client.NoSuchPrimary.In(remote.Refusal(err)) }

// anySentinel calls try on each sentinel in turn, until a call succeeds. If none does, it returns the first error.
func (r *runner) anySentinel(try func(*remote.Node) error) (first error) {
	for _, s := range r.presentSentinels() {
		err := try(s)
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}

// watched returns the sorted names of all primaries that the sentinels watch.
func (r *runner) watched() (names []string, err error) {
	err = r.anySentinel(func(s *remote.Node) error {
		v, err := local(s, "MASTERS")
		for _, p := range sentinels.Rows(v) {
			names = append(names, p["name"])
		}
		if err == nil && len(names) == 0 {
			return fmt.Errorf("%s watches no primary", s)
		}
		return err
	})
	slices.Sort(names)
	return names, err
}

// chosen returns the name given with --primary-name, or else the names of all primaries.
func (r *runner) chosen() ([]string, error) {
	name := r.Group.Name()
	if name == "" {
		return r.watched()
	}
	err := r.anySentinel(func(s *remote.Node) error {
		_, err := local(s, "MASTER", name)
		return err
	})
	if notWatched(err) {
		err = fmt.Errorf("no primary is called %q", name)
	}
	return []string{name}, err
}

// only is like chosen, for a task that works on a single primary. It fails if there are several.
func (r *runner) only() (string, error) {
	names, err := r.chosen()
	if err != nil {
		return "", err
	}
	if len(names) > 1 {
		return "", errChoose(names)
	}
	return names[0], nil
}

// locate asks the sentinels for the servers of the primary name. It does not contact the servers.
func (r *runner) locate(name string) (*fleet, error) {
	v, err := r.latestView(name)
	if err != nil {
		return nil, err
	}
	f := &fleet{name: name, view: v}
	f.replicaRows = r.withoutAbsent(f.replicaRows)
	f.dropRetired()
	f.primary = r.server(f.record)
	slices.SortFunc(f.replicaRows, func(a, b sentinels.Row) int { return cmp.Compare(a.Addr(), b.Addr()) })
	for _, row := range f.replicaRows {
		f.replicas = append(f.replicas, r.server(row))
	}
	return f, nil
}

func (r *runner) server(row sentinels.Row) *remote.Node {
	if r.servers[row.Addr()] == nil {
		r.servers[row.Addr()] = &remote.Node{
			Kind: "server", Target: r.Group.Server(row), Spare: r.sparePassword, Suspect: sentinels.Unreachable(row),
		}
	}
	return r.servers[row.Addr()]
}

// settled waits until the fleet name is healthy, and returns it.
func (r *runner) settled(ctx context.Context, name string) (*fleet, error) {
	return r.settledBy(ctx, name, r.survey)
}

func (r *runner) settledBy(ctx context.Context, name string, look func(string) (*fleet, error)) (f *fleet, err error) {
	err = r.settle(ctx, func() (err error) {
		f, err = look(name)
		return err
	})
	if err != nil && !retry.IsFinal(err) && ctx.Err() == nil {
		err = fmt.Errorf("%s is not healthy %w", name, err)
	}
	return f, err
}

// unchanged is the health check for a task's plan. It reads the fleet's state again, and returns an error that is not
// retried if the fleet has a server that planned lacks.
func (r *runner) unchanged(planned *fleet) (*fleet, error) {
	f, err := r.survey(planned.name)
	if err != nil {
		return nil, err
	}
	for _, n := range f.servers() {
		if !slices.Contains(planned.servers(), n) {
			return nil, retry.Finalf("%s has joined %s meanwhile", n, f.name)
		}
	}
	return f, nil
}
