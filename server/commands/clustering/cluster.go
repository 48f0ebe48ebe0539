package clustering

import (
	"valkey/frontend/command"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

// Cluster is the command CLUSTER.
var Cluster = engine.Command{
	Spec: command.Spec{
		Name: "cluster", Group: command.GroupCluster, Since: "3.0.0",
		Complexity: "Depends on subcommand.",
		Summary:    "Groups the commands about the cluster.",
		Arity:      -2,
	},
	Sub: append(subcommands(information), append(subcommands(changes), keySlot)...),
}

var keySlot = engine.Command{
	Spec: command.Spec{
		Name: "keyslot", Group: command.GroupCluster, Since: "3.0.0",
		Complexity: "O(N) for a key of N bytes",
		Summary:    "Returns the hash slot of a key.",
		Arity:      3,
		Flags:      command.Stale,
		Args:       []command.Arg{command.Str("key")},
	},
	Run: func(c *engine.Call) error {
		c.Reply.Int(int64(slot.Of(c.Argv[2])))
		return nil
	},
}

// views maps the subcommands that do not need the cluster bus to their handlers.
var views = map[string]func(*engine.Call) error{
	"countkeysinslot": countKeysInSlot,
	"flushslot":       flushSlot,
	"getkeysinslot":   getKeysInSlot,
	"help":            help,
	"myid":            myID,
	"myshardid":       myShardID,
	"shards":          listShards,
	"slot-stats":      slotStats,
	"slots":           listSlots,

	"migrateslots":         migrateSlots,
	"syncslots":            syncSlots,
	"cancelslotmigrations": cancelSlotMigrations,
	"getslotmigrations":    getSlotMigrations,
}

// subcommands pairs each spec with its handler from views or orders.
func subcommands(specs []command.Spec) (out []engine.Command) {
	for _, s := range specs {
		s.Group = command.GroupCluster
		run := views[s.Name]
		if run == nil {
			run = orders[s.Name]
		}
		out = append(out, engine.Command{Spec: s, Run: inCluster(run)})
	}
	return out
}

// inCluster wraps run so that it fails outside cluster mode. Exempt are the replayed slot map records of a strict shard
// (SYNCSLOTS MAP), and what slot moves have left in the AOF.
func inCluster(run func(*engine.Call) error) func(*engine.Call) error {
	return func(c *engine.Call) error {
		if c.Client.Replays && c.Cmd.Name == "syncslots" && c.Is(2, "map") {
			return replayRecord(c)
		}
		recovers := c.FromAOF() && (c.Cmd.Name == "flushslot" && c.Store.KeepsSlots() ||
			c.Cmd.Name == "syncslots" && routing.RecoveryOf(c.Server) != nil)
		if !c.Server.Clustered() && !recovers {
			return routing.ErrNoCluster
		}
		return run(c)
	}
}

const (
	always = command.Loading | command.Stale
	change = command.Admin | command.Stale | command.NoAsyncLoading
)

var (
	varies = []string{"nondeterministic_output"}
	nodeID = []command.Arg{command.Str("node-id")}
	slots  = []command.Arg{command.Int("slot").Many()}
	ranges = []command.Arg{slotRange.Many()}

	slotRange = command.Block("range", command.Int("start-slot"), command.Int("end-slot"))
)

// information declares the subcommands that report on the cluster.
var information = []command.Spec{
	{
		Name: "count-failure-reports", Since: "3.0.0", Arity: 3, Flags: command.Admin | command.Stale, Tips: varies,
		Args: nodeID, Complexity: "O(N) for N reports",
		Summary: "Returns how many nodes report that a node has failed.",
		History: []command.Change{{Version: "9.0.0", Text: "Reports about a node that is marked as failed do not count."}},
	},
	{
		Name: "countkeysinslot", Since: "3.0.0", Arity: 3, Flags: command.Stale, Complexity: "O(1)",
		Args:    []command.Arg{command.Int("slot")},
		Summary: "Returns the number of keys in a hash slot.",
	},
	{
		Name: "getkeysinslot", Since: "3.0.0", Arity: 4, Flags: command.Stale, Tips: varies,
		Args:       []command.Arg{command.Int("slot"), command.Int("count")},
		Complexity: "O(N) for N keys that are returned",
		Summary:    "Returns the names of keys in a hash slot.",
	},
	{
		Name: "getslotmigrations", Since: "9.0.0", Arity: 2, Flags: change, Complexity: "O(N) for N migrations",
		Summary: "Lists the migrations of slots that run or have ended lately.",
	},
	{
		Name: "help", Since: "5.0.0", Arity: 2, Flags: always, Complexity: "O(1)",
		Summary: "Lists the subcommands with a line on each.",
	},
	{
		Name: "info", Since: "3.0.0", Arity: 2, Flags: always, Tips: varies, Complexity: "O(1)",
		Summary: "Returns the state of the cluster as this node sees it.",
	},
	{
		Name: "links", Since: "7.0.0", Arity: 2, Flags: command.Stale, Tips: varies, Complexity: "O(N) for N nodes",
		Summary: "Lists the connections with other nodes.",
	},
	{
		Name: "myid", Since: "3.0.0", Arity: 2, Flags: always, Complexity: "O(1)",
		Summary: "Returns the ID of this node.",
	},
	{
		Name: "myshardid", Since: "7.2.0", Arity: 2, Flags: always, Tips: varies, Complexity: "O(1)",
		Summary: "Returns the ID of this node's shard.",
	},
	{
		Name: "nodes", Since: "3.0.0", Arity: 2, Flags: always, Tips: varies, Complexity: "O(N) for N nodes",
		Summary: "Lists the nodes in the form of the nodes file.",
	},
	{
		Name: "replicas", Since: "5.0.0", Arity: 3, Flags: command.Admin | command.Stale, Tips: varies, Args: nodeID,
		Complexity: "O(N) for N replicas",
		Summary:    "Lists the replicas of a primary.",
	},
	{
		Name: "shards", Since: "7.0.0", Arity: 2, Flags: always, Tips: varies, Complexity: "O(N) for N nodes",
		Summary: "Lists the shards with their slots and nodes.",
		History: []command.Change{{Version: "9.1.0", Text: "Has the `id` of a shard and the `availability-zone` of a node."}},
	},
	{
		Name: "slaves", Since: "3.0.0", Arity: 3, Flags: command.Admin | command.Stale, Tips: varies, Args: nodeID,
		Complexity: "O(N) for N replicas",
		Summary:    "Lists the replicas of a primary.",
		DocFlags:   command.DocDeprecated, DeprecatedSince: "5.0.0", ReplacedBy: "`CLUSTER REPLICAS`",
	},
	{
		Name: "slot-stats", Since: "8.0.0", Arity: -4, Flags: always,
		Tips:       []string{"nondeterministic_output", "request_policy:all_shards"},
		Complexity: "O(N) for N slots, O(N*log(N)) with ORDERBY",
		Summary:    "Returns how much the slots of this node are used.",
		Args: []command.Arg{command.OneOf("filter",
			command.Block("slotsrange", command.Int("start-slot"), command.Int("end-slot")).Tok("SLOTSRANGE"),
			command.Block("orderby",
				command.Str("metric"),
				command.Int("limit").Tok("LIMIT").Opt(),
				command.OneOf("order", command.Token("asc", "ASC"), command.Token("desc", "DESC")).Opt(),
			).Tok("ORDERBY"),
		)},
	},
	{
		Name: "slots", Since: "3.0.0", Arity: 2, Flags: always, Tips: varies, Complexity: "O(N) for N nodes",
		Summary: "Lists ranges of slots with the nodes that serve them.",
		History: []command.Change{
			{Version: "4.0.0", Text: "Has the IDs of the nodes."},
			{Version: "7.0.0", Text: "Has a map with more of a node's addresses."},
			{Version: "9.1.0", Text: "Has the `availability-zone` in that map."},
		},
	},
}

// changes declares the subcommands that change the cluster or this node's role in it.
var changes = []command.Spec{
	{
		Name: "addslots", Since: "3.0.0", Arity: -3, Flags: change, Args: slots, Complexity: "O(N) for N slots",
		Summary: "Assigns hash slots to this node.",
	},
	{
		Name: "addslotsrange", Since: "7.0.0", Arity: -4, Flags: change, Args: ranges, Complexity: "O(N) for N slots",
		Summary: "Assigns ranges of hash slots to this node.",
	},
	{
		Name: "bumpepoch", Since: "3.0.0", Arity: 2, Flags: change, Tips: varies, Complexity: "O(1)",
		Summary: "Gives this node a new configuration epoch.",
	},
	{
		Name: "cancelslotmigrations", Since: "9.0.0", Arity: 2, Flags: change | command.AllDBs,
		Complexity: "O(N) for N migrations",
		Summary:    "Cancels all running migrations of slots.",
	},
	{
		Name: "delslots", Since: "3.0.0", Arity: -3, Flags: change, Args: slots, Complexity: "O(N) for N slots",
		Summary: "Has this node forget who serves hash slots.",
	},
	{
		Name: "delslotsrange", Since: "7.0.0", Arity: -4, Flags: change, Args: ranges, Complexity: "O(N) for N slots",
		Summary: "Has this node forget who serves ranges of hash slots.",
	},
	{
		Name: "failover", Since: "3.0.0", Arity: -2, Flags: change, Complexity: "O(1)",
		Summary: "Has this replica take over from its primary.",
		Args: []command.Arg{
			command.OneOf("options", command.Token("force", "FORCE"), command.Token("takeover", "TAKEOVER")).Opt(),
		},
	},
	{
		Name: "flushslot", Since: "9.0.0", Arity: -3, Complexity: "O(N) for N keys in the slot",
		Flags:      command.Write | command.Admin | command.NoAsyncLoading | command.AllDBs,
		Categories: command.CategoryKeyspace,
		Summary:    "Removes all keys of a hash slot.",
		Args: []command.Arg{
			command.Int("slot"),
			command.OneOf("flush-type", command.Token("async", "ASYNC"), command.Token("sync", "SYNC")).Opt(),
		},
	},
	{
		Name: "flushslots", Since: "3.0.0", Arity: 2, Flags: change, Complexity: "O(1)",
		Summary: "Has this node forget who serves any hash slot.",
	},
	{
		Name: "forget", Since: "3.0.0", Arity: 3, Flags: change, Args: nodeID, Complexity: "O(1)",
		Summary: "Removes a node from those that this one knows.",
	},
	{
		Name: "meet", Since: "3.0.0", Arity: -4, Flags: change, Complexity: "O(1)",
		Summary: "Introduces another node to this one.",
		Args: []command.Arg{
			command.Str("ip"), command.Int("port"), command.Int("cluster-bus-port").Opt().From("4.0.0"),
		},
		History: []command.Change{{Version: "4.0.0", Text: "Takes the port of the cluster bus."}},
	},
	{
		Name: "migrateslots", Since: "9.0.0", Arity: -4, Flags: change | command.AllDBs, Complexity: "O(N) for N slots",
		Summary: "Moves hash slots with their keys to other nodes.",
		Args: []command.Arg{command.Block("migration-group",
			command.Token("slotsrange-token", "SLOTSRANGE"), slotRange.Many(),
			command.Token("node-token", "NODE"), command.Str("node-id"),
			command.Block("auth", command.Str("username"), command.Str("password")).Tok("AUTH").Opt().From("9.2.0"),
		).Many()},
		History: []command.Change{{Version: "9.2.0", Text: "Knows `AUTH`."}},
	},
	{
		Name: "replicate", Since: "3.0.0", Arity: -3, Flags: change, Complexity: "O(1)",
		Summary: "Makes this node a replica of another one, or of none.",
		Args: []command.Arg{command.OneOf("args",
			command.Str("node-id"),
			command.Block("no-one", command.Token("no", "NO"), command.Token("one", "ONE")).From("9.0.0"),
		)},
		History: []command.Change{{Version: "9.0.0", Text: "Takes `NO ONE`."}},
	},
	{
		Name: "reset", Since: "3.0.0", Arity: -2, Flags: command.Admin | command.NoScript | command.Stale,
		Complexity: "O(N) for N nodes, and FLUSHALL on a replica",
		Summary:    "Has this node forget the cluster.",
		Args: []command.Arg{
			command.OneOf("reset-type", command.Token("hard", "HARD"), command.Token("soft", "SOFT")).Opt(),
		},
	},
	{
		Name: "saveconfig", Since: "3.0.0", Arity: 2, Flags: change, Complexity: "O(1)",
		Summary: "Writes the nodes file.",
	},
	{
		Name: "set-config-epoch", Since: "3.0.0", Arity: 3, Flags: change, Complexity: "O(1)",
		Summary: "Sets the configuration epoch of a new node.",
		Args:    []command.Arg{command.Int("config-epoch")},
	},
	{
		Name: "setslot", Since: "3.0.0", Arity: -4, Flags: change | command.MayReplicate, Complexity: "O(1)",
		Summary: "Tells this node who serves a hash slot or moves it.",
		Args: []command.Arg{
			command.Int("slot"),
			command.OneOf("subcommand",
				command.Str("importing").Tok("IMPORTING").Shown("node-id"),
				command.Str("migrating").Tok("MIGRATING").Shown("node-id"),
				command.Str("node").Tok("NODE").Shown("node-id"),
				command.Token("stable", "STABLE"),
			),
			command.Int("timeout").Tok("TIMEOUT").Opt().From("8.0.0"),
		},
		History: []command.Change{{Version: "8.0.0", Text: "Takes `TIMEOUT`."}},
	},
	{
		Name: "syncslots", Since: "9.0.0", Arity: -3, Flags: change | command.MayReplicate,
		Complexity: "Depends on subcommand.",
		Summary:    "Groups what nodes tell each other while slots move.",
		DocFlags:   command.DocSyscmd,
	},
}
