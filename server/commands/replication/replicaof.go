package replication

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/internal/integer"
	"valkey/protocol/archival"
	"valkey/protocol/outlook"
	"valkey/protocol/shardlist"
	"valkey/protocol/syncset"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

// ReplicaOf makes the server a replica, or a primary.
var ReplicaOf = engine.Command{
	Spec: command.Spec{
		Name: "replicaof", Group: command.GroupServer, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Makes the server a replica of another one, or a primary.",
		Arity:      3,
		Flags:      command.NoAsyncLoading | command.Admin | command.NoScript | command.Stale,
		Args:       newPrimary,
	},
	Run: standaloneOnly(replicaOf, errReplicaOfInCluster),
}

// ReplicaOfOld is REPLICAOF under its old name.
var ReplicaOfOld = engine.Command{
	Spec: command.Spec{
		Name: "slaveof", Group: command.GroupServer, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Makes the server a replica of another one, or a primary.",
		Arity:      3,
		Flags:      command.NoAsyncLoading | command.Admin | command.NoScript | command.Stale,
		Args:       newPrimary,
		DocFlags:   command.DocDeprecated, DeprecatedSince: "5.0.0", ReplacedBy: "`REPLICAOF`",
	},
	Run: standaloneOnly(replicaOf, errReplicaOfInCluster),
}

var newPrimary = []command.Arg{command.OneOf("args",
	command.Block("host-port", command.Str("host"), command.Int("port")),
	command.Block("no-one", command.Token("no", "NO"), command.Token("one", "ONE")),
)}

// replicaOf changes the server's role. The last argument may carry a failover epoch, as in "NO ONE/7" (see
// docs/adr/0012). An epoch lower than an earlier one is refused, so that a sentinel that was paused cannot undo what
// another has done since.
func replicaOf(c *engine.Call) error {
	if word := string(c.Argv[2]); syncset.IsOrder(string(c.Argv[1]), word) {
		return obey(c, word)
	}
	last, carried, found := bytes.Cut(c.Argv[2], []byte("/"))
	epoch, err := strconv.ParseUint(string(carried), 10, 64)
	switch {
	case found && err != nil:
		return errPrimaryPort
	case found && epoch < c.Server.Repl.RoleEpoch():
		return engine.ErrStaleEpoch
	}
	if err := changeRole(c, last, epoch); err != nil {
		return err
	}
	c.Server.Repl.SetRoleEpoch(max(c.Server.Repl.RoleEpoch(), epoch))
	return nil
}

// obey handles an order that a sentinel sends as an argument of REPLICAOF: to show that the server lives, to rehearse a
// failover's connections, to know a strict cluster's members, to expect archives, or an order of strict mode.
func obey(c *engine.Call, word string) error {
	if word == outlook.LivenessOrder {
		return showLife(c)
	}
	if outlook.IsOrder(word) {
		return rehearse(c, word)
	}
	if places, ok := archival.ParseOrder(word); ok {
		return expectArchives(c, places)
	}
	if shard := routing.ShardOf(c.Server); shard != nil && shardlist.IsOrder(word) {
		return learnMembers(c, shard, word)
	}
	o, err := syncset.ParseOrder(word)
	if err != nil {
		return errOrder(err)
	}
	c.Reply.BulkString(c.Server.Replicas.Obey(o).String())
	return nil
}

func learnMembers(c *engine.Call, shard routing.Shard, word string) error {
	o, err := shardlist.ParseOrder(word)
	if err != nil {
		return errOrder(err)
	}
	unreached, err := shard.Obey(o)
	if err == nil {
		c.Reply.BulkString(strings.Join(unreached, " "))
	}
	return err
}

// changeRole carries out REPLICAOF. last is the command's last argument with the epoch removed.
func changeRole(c *engine.Call, last []byte, epoch uint64) error {
	now := c.Server.Topology.Replication()
	if now.Failover != "no-failover" {
		return errFailingOver
	}
	if c.Is(1, "no") && strings.EqualFold(string(last), "one") {
		if now.Primary != nil {
			c.Server.Topology.Promote()
			c.Front.Host.Log(session.LogNotice, "Now a primary ("+cause(c, "promoted", epoch)+")")
		}
		c.Reply.OK()
		return nil
	}
	if c.Client.IsReplica() {
		return errAsReplica
	}
	port, ok := integer.Parse(last)
	if !ok || port < 0 || port > portMax {
		return errPrimaryPort
	}
	host := string(c.Argv[1])
	if !hosts.IsHost(host, true) {
		return errPrimaryHost
	}
	if p := now.Primary; p != nil && strings.EqualFold(p.Host, host) && p.Port == port {
		c.Front.Host.Log(session.LogNotice, "REPLICAOF names the primary that this replica has already: nothing to do")
		c.Reply.Simple("OK Already connected to specified master")
		return nil
	}
	c.Server.Topology.Replicate(host, port)
	// Matched by operators' tools: the text up to "enabled".
	c.Front.Host.Log(session.LogNotice,
		fmt.Sprintf("REPLICAOF %s:%d enabled (%s)", host, port, cause(c, "ordered", epoch)))
	c.Reply.OK()
	return nil
}

// cause describes for the log who asked for a change of role. An epoch of 0 means that none was given.
func cause(c *engine.Call, verb string, epoch uint64) string {
	id := c.Client.SentinelID()
	if id == "" {
		return "user request from '" + c.Front.ClientForLog(c.Client) + "'"
	}
	text := fmt.Sprintf("%s by sentinel %s at %s", verb, id, c.Client.Link.Remote())
	if epoch != 0 {
		text += fmt.Sprintf(", epoch %d", epoch)
	}
	return text
}

const portMax = 65535
