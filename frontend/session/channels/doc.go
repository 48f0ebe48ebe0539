// Package channels holds the commands that subscribe, unsubscribe and inspect subscriptions: SUBSCRIBE, UNSUBSCRIBE,
// their variants for patterns and shard channels, and the container PUBSUB. Each server has its own PUBLISH.
//
// session.PubSub keeps the subscriptions and delivers the messages.
//
// Start reading at Commands.
package channels

import (
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Commands lists the package's commands, for a server's table.
var Commands = slices.Concat(
	[]session.Command{Pubsub},
	subscription(session.Channel, "", "channels", command.Str("channel")),
	subscription(session.Pattern, "p", "patterns", command.Pattern("pattern")),
	subscription(session.Shard, "s", "shard channels", command.Str("shardchannel")),
)
