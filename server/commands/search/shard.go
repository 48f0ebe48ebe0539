package search

import (
	"hash/crc32"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/schema"
)

const shardCommand = "FT._SHARD"

// Shard is FT._SHARD, which one node of a cluster sends to the others. Each subcommand concerns the receiver alone, and
// is safe to repeat.
var Shard = engine.Command{
	Spec: command.Spec{
		Name: "ft._shard", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "Depends on subcommand.",
		Summary:    "Groups the commands that the shards of an index send each other.",
		Arity:      -2,
	},
	Sub: []engine.Command{
		shardCreate, shardDrop, shardVersions, shardMerge, shardPurge, shardList, shardInfo, shardRows, shardTerms,
	},
}

var shardCreate = engine.Command{
	Spec: command.Spec{
		Name: "create", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1)",
		Summary:    "Creates an index on this shard, and replies 0 if it has the same one already.",
		Arity:      -6,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args:       definitionArgs,
	},
	Run: handler(func(m *module, c *engine.Call) error {
		created, err := m.createHere(c, arguments(c).Words)
		return replyChanged(c, created, err)
	}),
}

var shardDrop = engine.Command{
	Spec: command.Spec{
		Name: "drop", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1)",
		Summary:    "Removes an index from this shard, and replies 0 if it has none of that name.",
		Arity:      3,
		Flags:      command.Write | command.Fast,
		Args:       []command.Arg{indexArg},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		dropped, err := m.dropHere(c, string(c.Argv[2]))
		return replyChanged(c, dropped, err)
	}),
}

func replyChanged(c *engine.Call, changed bool, err error) error {
	if err == nil {
		c.Reply.Int(int64(oneIf(changed)))
	}
	return err
}

func checksum(b []byte) string { return strconv.FormatUint(uint64(crc32.ChecksumIEEE(b)), 16) }

func definitionChecksum(s *schema.Schema) string {
	return checksum(resp.AppendCommand(nil, s.Words...))
}

// slotsChecksum returns a checksum of the slots of n. A replica gets a distinct value, so that a query notices a former
// primary, whose data may be stale.
func slotsChecksum(n *topology.Node) string {
	if n.Replica {
		return "replica"
	}
	return checksum(n.Slots[:])
}

// sharedIndex returns the index that another node asks about. It fails unless definition, the sender's checksum of the
// index, matches this node's.
func (m *module) sharedIndex(c *engine.Call, name, definition string) (*search.Index, error) {
	if m.Find(c.Client.DB, name) == nil {
		return nil, errNotHere
	}
	ix, err := m.index(c, name)
	if err == nil && definitionChecksum(ix.Schema) != definition {
		return nil, errOtherSchema
	}
	return ix, err
}
