package tasks

import (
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

// settled waits until the fleet name is healthy, and returns it.
func settled(ctx context.Context, r *runner, name string, rules policy) (*fleet, error) {
	return settledBy(ctx, r, name, func(name string) (*fleet, error) { return survey(r.dir, name, rules) })
}

func settledBy(ctx context.Context, r *runner, name string, look func(string) (*fleet, error)) (f *fleet, err error) {
	err = r.wait.settle(ctx, func() (err error) {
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
func unchanged(d *directory, planned *fleet, rules policy) (*fleet, error) {
	f, err := survey(d, planned.name, rules)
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
