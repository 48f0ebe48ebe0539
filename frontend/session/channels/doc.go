// Package channels holds the commands that subscribe to messages, end that, and look at who is subscribed: SUBSCRIBE,
// UNSUBSCRIBE, those of patterns and of shard channels, and the container PUBSUB. What publishes is each server's own.
//
// Who listens to what, and how a message reaches them, is session.PubSub.
//
// Start reading at Commands.
package channels

import (
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Commands are the commands of the family.
var Commands = slices.Concat(
	[]session.Command{Pubsub},
	subscription(session.Channel, "", "channels", command.Str("channel")),
	subscription(session.Pattern, "p", "patterns", command.Pattern("pattern")),
	subscription(session.Shard, "s", "shard channels", command.Str("shardchannel")),
)
