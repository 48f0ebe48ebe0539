package ha

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// keysPerMigrate is how many keys one MIGRATE moves.
const keysPerMigrate = 100

// MoveSlots moves slots from one shard to another by CLUSTER MIGRATESLOTS, and returns when the source has released
// them.
func MoveSlots(ctx context.Context, from, to Shard, slots ...int) error {
	args := []any{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}
	for _, n := range slots {
		args = append(args, n, n)
	}
	if _, err := Ask(from.Primary, askMax, append(args, "NODE", to.ID)...); err != nil {
		return fmt.Errorf("MIGRATESLOTS on %s: %w", from.Primary.Name, err)
	}
	return awaitMigration(ctx, from.Primary)
}

// awaitMigration waits until a primary's newest migration has ended, and says why if it has not succeeded.
func awaitMigration(ctx context.Context, source *Node) error {
	var job map[string]string
	err := testenv.Poll(ctx, awaitMax, func() error {
		v, err := Ask(source, askMax, "CLUSTER", "GETSLOTMIGRATIONS")
		if jobs, _ := v.([]any); len(jobs) > 0 {
			job = Record(jobs[0]) // the newest
		}
		if state := job["state"]; err == nil && state != "success" && state != "failed" && state != "cancelled" {
			err = fmt.Errorf("the migration is in the state %q", state)
		}
		return err
	})
	if err == nil && job["state"] != "success" {
		err = fmt.Errorf("the migration has ended as %s: %s", job["state"], job["message"])
	}
	return err
}

// MoveKeys moves slots key by key, as valkey-cli --cluster reshard does.
func MoveKeys(ctx context.Context, from, to Shard, slots ...int) error {
	for _, n := range slots {
		err := to.Primary.peer().Insist(ctx, "SETSLOT", n, "IMPORTING", from.ID)
		if err == nil {
			err = from.Primary.peer().Insist(ctx, "SETSLOT", n, "MIGRATING", to.ID)
		}
		for more := true; more && err == nil; {
			more, err = migrateSome(from.Primary, to.Primary, n)
		}
		for _, node := range []*Node{to.Primary, from.Primary} {
			if err == nil {
				err = node.peer().Insist(ctx, "SETSLOT", n, "NODE", to.ID)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func migrateSome(from, to *Node, slot int) (more bool, err error) {
	v, err := Ask(from, askMax, "CLUSTER", "GETKEYSINSLOT", slot, keysPerMigrate)
	keys, _ := v.([]any)
	if err != nil || len(keys) == 0 {
		return false, err
	}
	host, port, _ := net.SplitHostPort(to.Addr)
	_, err = Ask(from, 2*askMax, append([]any{"MIGRATE", host, port, "", 0, askMax.Milliseconds(), "KEYS"}, keys...)...)
	return true, err
}

// StartWriter deletes WriteKey and starts a Writer that follows MOVED, and tries the next node after any other error.
func (c Cluster) StartWriter(owner *Node) (*traffic.Writer, error) {
	if _, err := Ask(owner, askMax, "DEL", WriteKey); err != nil {
		return nil, err
	}
	return traffic.StartWriter(WriteKey, traffic.FlatOut, c.Appender(owner, writeMax)), nil
}

// Appender returns a function that sends APPEND. It starts at the node first, follows MOVED, moves to the next node
// after any other error, and waits up to limit for each reply.
func (c Cluster) Appender(first *Node, limit time.Duration) func(key, value string) error {
	client := &traffic.Sticky{Limit: limit, Find: func(failures int, last error) (*testenv.Client, error) {
		if last == nil {
			return first.Dial(limit)
		}
		if owner := slices.Index(c.Addrs(), traffic.MovedTo(last)); owner >= 0 {
			return c[owner].Dial(limit)
		}
		return c[failures%len(c)].Dial(limit)
	}}
	return client.Append
}
