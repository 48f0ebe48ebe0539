package clusters

import (
	"valkey/cli/options"
	"valkey/frontend/resp"
)

// insteadForStrict maps each subcommand that cannot work in a strict cluster to advice on what to use instead. In such
// a cluster the sentinels assign the roles, and the shards' slot maps assign the slots.
var insteadForStrict = map[string]string{
	"create":    "Use valkey-cli --sentinel ... shard add, or shard adopt for a fleet with data.",
	"fix":       "Interrupted moves end by themselves. valkey-cli --sentinel ... status names what is wrong.",
	"reshard":   "Use valkey-cli --sentinel ... rebalance.",
	"rebalance": "Use valkey-cli --sentinel ... rebalance.",
	"add-node":  "Start a replica with replicaof, or use valkey-cli --sentinel ... shard add.",
	"del-node":  "Stop the server and use valkey-cli --sentinel ... forget-retired, or shard remove.",
}

// checkStrict refuses the subcommands listed in insteadForStrict if node n belongs to a strict cluster. info is n's
// reply to INFO cluster. The check runs whenever a node is dialed, so before a subcommand changes any node.
func (m *manager) checkStrict(n *node, info resp.Value) error {
	instead := insteadForStrict[m.command]
	if instead == "" || infoField(info, "shard_state") == "" {
		return nil
	}
	return options.Sayf("[ERR] Node %s has min-sync-replicas, so it is a node of a strict cluster, where --cluster %s "+
		"cannot work. Nothing was changed.\n%s", n.addr(), m.command, instead)
}
