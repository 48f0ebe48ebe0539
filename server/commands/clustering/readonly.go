package clustering

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// Asking lets a client that follows an ASK redirection access a slot that this node is still importing.
var Asking = engine.Command{
	Spec: command.Spec{
		Name: "asking", Group: command.GroupCluster, Since: "3.0.0",
		Complexity: "O(1)",
		Summary:    "Says that the next command follows a redirection by ASK.",
		Arity:      1,
		Flags:      command.Fast,
		Categories: command.CategoryConnection,
	},
	Run: inCluster(func(c *engine.Call) error {
		c.Client.Route.Asking = true
		c.Reply.OK()
		return nil
	}),
}

// ReadOnly lets a connection that follows redirections read from a replica.
var ReadOnly = engine.Command{
	Spec: command.Spec{
		Name: "readonly", Group: command.GroupCluster, Since: "3.0.0",
		Complexity: "O(1)",
		Summary:    "Has a replica answer this connection's reads itself.",
		Arity:      1,
		Flags:      command.Fast | command.Loading | command.Stale,
		Categories: command.CategoryConnection,
	},
	Run: func(c *engine.Call) error {
		c.Client.ReadOnly = true
		c.Reply.OK()
		return nil
	},
}

// ReadWrite undoes READONLY.
var ReadWrite = engine.Command{
	Spec: command.Spec{
		Name: "readwrite", Group: command.GroupCluster, Since: "3.0.0",
		Complexity: "O(1)",
		Summary:    "Has a replica send this connection's reads to the primary again.",
		Arity:      1,
		Flags:      command.Fast | command.Loading | command.Stale,
		Categories: command.CategoryConnection,
	},
	Run: func(c *engine.Call) error {
		c.Client.ReadOnly = false
		c.Reply.OK()
		return nil
	},
}
