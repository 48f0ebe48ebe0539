package pubsub

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

// Publish is the command PUBLISH.
var Publish = engine.Command{
	Spec: session.PublishSpec,
	Run:  func(c *engine.Call) error { return publish(c, false) },
}

// publish delivers a message and replies with the number of subscribers on this server that got it. Replicas get the
// message through the replication stream, and other cluster nodes over the bus. A cluster without sentinels uses only
// the bus.
func publish(c *engine.Call, shard bool) error {
	deliver := routing.Deliver
	if c.Front.PubSub.HasModules && !c.InStream() {
		deliver = routing.DeliverLocal
	}
	c.Reply.Int(int64(deliver(c.Server, c.Argv[1], c.Argv[2], shard)))
	switch bus := routing.BusOf(c.Server); {
	case bus == nil:
	case !c.Config.StrictCluster():
		bus.Publish(c.Argv[1], c.Argv[2], shard)
		return nil
	case c.Replayed(), string(c.Argv[1]) == session.HelloChannel:
		// Keep these off the bus: forwarding a replayed message is the primary's job, and a sentinel's hello concerns only
		// this shard.
	case c.Server.States.Any(state.Replica):
		bus.Publish(c.Argv[1], c.Argv[2], shard)
	case !shard:
		bus.PublishToOtherShards(c.Argv[1], c.Argv[2])
	}
	c.EffectTo(effects.ToReplicas)
	return nil
}

// SPublish is the command SPUBLISH.
var SPublish = engine.Command{
	Spec: command.Spec{
		Name: "spublish", Group: command.GroupPubsub, Since: "7.0.0",
		Complexity: "O(N) for N subscribers of the shard channel",
		Summary:    "Sends a message to the subscribers of a shard channel.",
		Arity:      3,
		Flags:      command.Pubsub | command.Loading | command.Stale | command.Fast | command.MayReplicate,
		Channels:   command.PublishesTo,
		Keys:       []command.KeySpec{command.KeyAt(1, 0, command.NotKey)},
		Args:       []command.Arg{command.Str("shardchannel"), command.Str("message")},
	},
	Run: func(c *engine.Call) error { return publish(c, true) },
}
