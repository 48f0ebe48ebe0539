// Package pubsub holds the commands that publish messages. The commands that subscribe are in
// frontend/session/channels, because the sentinel has them too.
//
// session.PubSub tracks the subscriptions and delivers the messages. A message is delivered at most once, to the
// clients that are subscribed when it is published, and each client gets messages in the order of publishing.
//
// Start reading at Commands.
package pubsub

import (
	"valkey/frontend/session/channels"
	"valkey/server/engine"
)

// Commands lists the commands of this package and the subscribe commands of package channels.
var Commands = append([]engine.Command{Publish, SPublish}, engine.Lift(channels.Commands)...)
