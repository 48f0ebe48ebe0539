package channels

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
)

// subscription declares the subscribe and unsubscribe commands for kind k.
func subscription(k session.Kind, prefix, noun string, arg command.Arg) []session.Command {
	s := command.Spec{
		Name: prefix + "unsubscribe", Group: command.GroupPubsub, Since: "2.0.0",
		Complexity: "O(N) for N " + noun,
		Summary:    "Gives up subscriptions to " + noun + ", or to all of them.",
		Arity:      -1,
		Flags:      command.Pubsub | command.NoScript | command.Loading | command.Stale,
		Args:       []command.Arg{arg.Many().Opt()},
	}
	if k == session.Shard {
		s.Since, s.Keys = "7.0.0", []command.KeySpec{command.KeyRange(1, -1, 1, 0, command.NotKey)}
	} else {
		s.Flags |= command.SentinelToo
	}
	end := session.Command{Spec: s, Run: func(c *session.Call) error { return unsubscribe(c, k) }}

	s.Name, s.Summary = prefix+"subscribe", "Subscribes to "+noun+"."
	s.Arity = -2
	s.Args = []command.Arg{arg.Many()}
	s.Channels = command.SubscribesTo
	if k == session.Pattern {
		s.Channels = command.SubscribesPattern
	}
	return []session.Command{{Spec: s, Run: func(c *session.Call) error { return subscribe(c, k) }}, end}
}

// subscribe subscribes to each argument, and replies only with one confirmation message for each. Unlike the older
// commands, SSUBSCRIBE is refused inside EXEC, where the confirmations would land in EXEC's reply.
func subscribe(c *session.Call, k session.Kind) error {
	if k == session.Shard && !c.MayBlock() {
		return errSsubscribeBlocks
	}
	for _, name := range c.Argv[1:] {
		c.Subscribe(k, name)
	}
	return nil
}

// unsubscribe ends the given subscriptions, or all of a kind.
func unsubscribe(c *session.Call, k session.Kind) error {
	if len(c.Argv) == 1 {
		c.UnsubscribeAll(k)
	}
	for _, name := range c.Argv[1:] {
		c.Unsubscribe(k, name)
	}
	return nil
}
