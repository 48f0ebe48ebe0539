package clustering

import (
	"context"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotmap"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// SlotMap reads and changes the slot map of a shard in a strict cluster. The tasks of valkey-cli --sentinel use it.
var SlotMap = engine.Command{
	Spec: command.Spec{
		Name: "slotmap", Group: command.GroupCluster, Since: "9.1.0",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands on the slots of a strict cluster's shard.",
		Arity:      -2,
	},
	Sub: []engine.Command{
		slotMapAdopt, slotMapBytes, slotMapClaim, slotMapCreate, slotMapGet, slotMapHelp, slotMapJoin, slotMapMisfits,
		slotMapSpared,
	},
}

const changesMap = command.Admin | command.NoScript | command.NoMulti | command.MayReplicate | command.NoAsyncLoading

// inShard wraps run so that it fails outside a strict cluster.
func inShard(run func(*engine.Call, routing.Shard) error) func(*engine.Call) error {
	return func(c *engine.Call) error {
		shard := routing.ShardOf(c.Server)
		if shard == nil {
			return errNotStrict
		}
		return run(c, shard)
	}
}

var slotMapAdopt = engine.Command{
	Spec: command.Spec{
		Name: "adopt", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: changesMap, Complexity: "O(1)",
		Summary: "Makes this fleet the only shard of a new strict cluster, with its keys.",
	},
	Run: inShard(func(c *engine.Call, shard routing.Shard) error { return replyOK(c, shard.Adopt()) }),
}

var slotMapCreate = engine.Command{
	Spec: command.Spec{
		Name: "create", Group: command.GroupCluster, Since: "9.1.0", Arity: -2, Flags: changesMap, Complexity: "O(1)",
		Summary: "Makes this empty fleet a shard without slots, of a given strict cluster or a new one.",
		Args:    []command.Arg{command.Str("cluster-id").Opt()},
	},
	Run: withCluster(routing.Shard.Create),
}

var slotMapJoin = engine.Command{
	Spec: command.Spec{
		Name: "join", Group: command.GroupCluster, Since: "9.1.0", Arity: -2, Complexity: "O(1)",
		Flags:   command.Admin | command.NoScript | command.NoMulti | command.NoAsyncLoading | command.Stale,
		Summary: "Makes this empty server refuse all keys, and begin a shard as soon as it is a strict primary.",
		Args:    []command.Arg{command.Str("cluster-id").Opt()},
	},
	Run: withCluster(routing.Shard.Join),
}

// withCluster makes a subcommand whose only argument is an optional cluster ID.
func withCluster(run func(shard routing.Shard, cluster string) error) func(*engine.Call) error {
	return inShard(func(c *engine.Call, shard routing.Shard) error {
		switch {
		case len(c.Argv) == 2:
			return replyOK(c, run(shard, ""))
		case len(c.Argv) > 3:
			return engine.ErrSyntax
		case !slotmap.IsClusterID(string(c.Argv[2])):
			return errClusterID
		}
		return replyOK(c, run(shard, string(c.Argv[2])))
	})
}

var slotMapClaim = engine.Command{
	Spec: command.Spec{
		Name: "claim", Group: command.GroupCluster, Since: "9.1.0", Arity: -5, Flags: changesMap,
		Complexity: "O(N) for N slots",
		Summary:    "Makes this shard the owner of slots, without moving any keys.",
		Args:       []command.Arg{command.Int("version"), slotRange.Many()},
	},
	Run: inShard(func(c *engine.Call, shard routing.Shard) error {
		version, err := c.Int(2)
		if err != nil {
			return err
		}
		if version < 1 || version > slotmap.VersionMax {
			return errVersion
		}
		slots, err := parseRanges(c.Argv[3:])
		if err != nil {
			return err
		}
		return replyOK(c, shard.Claim(slots, uint64(version)))
	}),
}

var slotMapGet = engine.Command{
	Spec: command.Spec{
		Name: "get", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: command.Stale, Tips: varies,
		Complexity: "O(N) for N ranges of slots",
		Summary:    "Lists the slots that this shard has or has had, with their states and versions.",
	},
	Run: inShard(func(c *engine.Call, shard routing.Shard) error {
		var runs []slotmap.Run
		if m := shard.Map(); m != nil {
			runs = m.Runs
		}
		mark, count := c.Reply.Later(), 0
		for _, run := range runs {
			if run.Entry == (slotmap.Entry{}) {
				continue
			}
			c.Reply.Array(5)
			c.Reply.Int(int64(run.First))
			c.Reply.Int(int64(run.Last))
			c.Reply.BulkString(run.State.String())
			c.Reply.Int(int64(run.Version))
			c.Reply.BulkString(run.Peer)
			count++
		}
		c.Reply.EndArray(mark, count)
		return nil
	}),
}

var slotMapBytes = engine.Command{
	Spec: command.Spec{
		Name: "bytes", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: command.Stale, Tips: varies,
		Complexity: "O(N) for N slots in each database",
		Summary:    "Lists the memory that the keys of each slot take.",
	},
	Run: inShard(func(c *engine.Call, _ routing.Shard) error {
		replySlotBytes(c, c.Server.Store.BytesBySlot())
		return nil
	}),
}

var slotMapSpared = engine.Command{
	Spec: command.Spec{
		Name: "spared", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: command.Stale, Tips: varies,
		Complexity: "O(N) for N slots in each database",
		Summary:    "Lists the memory that the keys of each slot take outside evictable-databases.",
	},
	Run: inShard(func(c *engine.Call, _ routing.Shard) error {
		replySlotBytes(c, c.Server.Store.SparedBytesBySlot())
		return nil
	}),
}

func replySlotBytes(c *engine.Call, bySlot []int) {
	mark, count := c.Reply.Later(), 0
	for n, bytes := range bySlot {
		if bytes > 0 {
			c.Reply.Array(2)
			c.Reply.Int(int64(n))
			c.Reply.Int(int64(bytes))
			count++
		}
	}
	c.Reply.EndArray(mark, count)
}

var slotMapMisfits = engine.Command{
	Spec: command.Spec{
		Name: "misfits", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: always, Tips: varies,
		Complexity: "O(N) for N commands and databases",
		Summary:    "Counts what this fleet's clients do that will not work in a cluster.",
	},
	Run: inShard(func(c *engine.Call, _ routing.Shard) error {
		misfits := routing.Of(c.Server).Misfits()
		c.Reply.Array(len(misfits))
		for _, m := range misfits {
			c.Reply.Array(3)
			c.Reply.BulkString(m.Kind)
			c.Reply.BulkString(m.Subject)
			c.Reply.Int(m.Count)
		}
		return nil
	}),
}

var slotMapHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupCluster, Since: "9.1.0", Arity: 2, Flags: always, Complexity: "O(1)",
		Summary: "Lists the subcommands with a line on each.",
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"ADOPT",
			"    Make this fleet the only shard of a new strict cluster. valkey-cli shard adopt checks it first.",
			"BYTES",
			"    List the slots that have keys, each with their memory in bytes.",
			"CLAIM <version> <start slot> <end slot> [<start slot> <end slot> ...]",
			"    Own slots without moving keys. A shard that has them at a lower version stops serving them.",
			"CREATE [<cluster-id>]",
			"    Make this empty fleet a shard without slots. valkey-cli shard add also joins it to the others.",
			"GET",
			"    List ranges of slots, each with its state, its version and the other shard.",
			"JOIN [<cluster-id>]",
			"    Refuse all keys, and begin a shard once the sentinels make this empty server the primary.",
			"MISFITS",
			"    Count what clients do that will not work in a cluster.",
			"SPARED",
			"    Like BYTES, for the keys outside evictable-databases.",
		)
		return nil
	},
}

// parseRanges parses pairs of first and last slot into a set.
func parseRanges(bounds [][]byte) (*slot.Set, error) {
	if len(bounds)%2 != 0 || len(bounds) > 2*slot.Count {
		return nil, engine.ErrSyntax
	}
	var ranges []slot.Range
	for i := 0; i < len(bounds); i += 2 {
		first, err := args.Slot(bounds[i])
		if err != nil {
			return nil, err
		}
		last, err := args.Slot(bounds[i+1])
		if err != nil {
			return nil, err
		}
		if first > last {
			return nil, errBackwardRange(first, last)
		}
		ranges = append(ranges, slot.Range{First: first, Last: last})
	}
	return slot.SetOf(ranges...), nil
}

// answerShard handles CLUSTER SYNCSLOTS ASK <shard> [<start slot> <end slot> ...], with which another shard asks for
// this shard's slot map.
func answerShard(c *engine.Call) error {
	if len(c.Argv) < 4 || !c.MayBlock() {
		return engine.ErrSyntax
	}
	slots, err := parseRanges(c.Argv[4:])
	if err != nil {
		return err
	}
	m, err := routing.ShardOf(c.Server).Answer(string(c.Argv[3]), slots)
	if err == nil {
		c.Reply.BulkString(m.String())
	}
	return err
}

// relayed is the task of a client whose question this replica has passed on to its primary.
type relayed struct {
	cancel context.CancelFunc
	answer slotmap.Record
	err    error
}

func (*relayed) Step(int) (more bool) { return false }
func (t *relayed) End()               { t.cancel() }

// relayQuestion handles CLUSTER SYNCSLOTS RELAY, which has the arguments and the reply of ASK. A replica passes it on
// to its primary, and never answers from its own map, which may be behind or have a record that a failover will lose.
func relayQuestion(c *engine.Call) error {
	if t, done := c.Deferred().(*relayed); done {
		if t.err == nil {
			c.Reply.BulkString(t.answer.String())
		}
		return t.err
	}
	if !routing.Of(c.Server).View().Myself.Replica { // The asker's view predates this server's promotion.
		return answerShard(c)
	}
	if len(c.Argv) < 4 || !c.MayDefer() {
		return engine.ErrSyntax
	}
	slots, err := parseRanges(c.Argv[4:])
	if err != nil {
		return err
	}
	ask, err := routing.ShardOf(c.Server).Relay(string(c.Argv[3]), slots)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &relayed{cancel: cancel}
	finish, workers := c.DeferOutside(t), c.Server.Workers
	workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, cancel)()
		t.answer, t.err = ask(ctx)
		workers.Locked(finish)
	})
	return nil
}

// replayRecord handles CLUSTER SYNCSLOTS MAP <record>, a change of the shard's slot map. It occurs only in the
// replication stream and the AOF.
func replayRecord(c *engine.Call) error {
	if len(c.Argv) != 4 || c.Client.SlotLink != session.NoSlotLink {
		return engine.ErrSyntax
	}
	record, err := slotmap.Parse(string(c.Argv[3]))
	holder := routing.MapHolderOf(c.Server)
	if holder == nil {
		err = routing.ErrShardData
	}
	if err != nil {
		c.EndLoad(err)
		return engine.Errorf("%v", err)
	}
	holder.Replay(record)
	return passOn(c, nil)
}
