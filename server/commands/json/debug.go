package json

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/json"
)

// Debug is JSON.DEBUG. valkey-json's subcommands for testing its own key table and C interface have no counterpart.
var Debug = engine.Command{
	Spec: command.Spec{
		Name: "json.debug", Since: since, Complexity: "Depends on subcommand.",
		Summary: "Groups the commands that measure documents.", Arity: -2, Flags: command.Readonly,
	},
	Sub: []engine.Command{
		measuring("memory", "Returns the bytes of memory of the values at a path.", -3, json.Value.Bytes),
		measuring("fields", "Counts the values within those at a path.", -3, fieldsOf),
		measuring("depth", "Returns how deeply the values of a document are nested.", 3, depthOf),
		ranking("max-size-key", "Finds the largest document of the database.", json.Value.Bytes),
		ranking("max-depth-key", "Finds the most deeply nested document of the database.", depthOf),
		debugHelp,
	},
}

var debugHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Since: since, Complexity: "O(1)", Summary: "Lists the subcommands with a line on each.", Arity: 2,
	},
	Run: func(c *engine.Call) error {
		lines := []string{
			"JSON.DEBUG MEMORY <key> [path] - bytes of memory of the values at the path.",
			"JSON.DEBUG DEPTH <key> - how deeply the values of the document are nested.",
			"JSON.DEBUG FIELDS <key> [path] - how many values there are within those at the path.",
			"JSON.DEBUG HELP - this text.",
			"JSON.DEBUG MAX-DEPTH-KEY - the most deeply nested document. Reads the whole database.",
			"JSON.DEBUG MAX-SIZE-KEY - the largest document. Reads the whole database.",
		}
		c.Reply.Array(len(lines))
		for _, line := range lines {
			c.Reply.Simple(line)
		}
		return nil
	},
}

func measuring(name, summary string, arity int, number func(json.Value) int) engine.Command {
	args := keyAndPath
	if arity > 0 {
		args = args[:1]
	}
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: since, Complexity: forBytes, Summary: summary, Arity: arity, Flags: command.Readonly,
			Keys: []command.KeySpec{command.KeyAt(2, command.RO, command.Access)}, Args: args,
		},
		Run: handler(4, func(c *call) error {
			hits, err := c.lookUp(2)
			if err != nil {
				return c.nullIfNoKey(err)
			}
			c.measure(hits, types{first: json.Null, last: json.Object}, number)
			c.replyNumbers()
			return nil
		}),
	}
}

// ranking declares a subcommand that finds the document for which the function number returns the most. It reads all
// keys, so it has the ACL categories of KEYS.
func ranking(name, summary string, number func(json.Value) int) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: since, Complexity: "O(N) for N keys", Summary: summary, Arity: 2, Flags: command.Readonly,
			Categories: command.CategoryDangerous,
		},
		Run: func(c *engine.Call) error {
			most, key := 0, ""
			for at, more := uint64(0), true; more; more = at != 0 {
				at = c.DB.Scan(at, func(en store.Entry) {
					if en.Type() != store.JSON || c.Hidden(en) {
						return
					}
					if n := number(json.Of(en.Value())); n > most {
						most, key = n, string(en.Key())
					}
				})
			}
			c.Reply.Array(2)
			c.Reply.Int(int64(most))
			c.Reply.BulkString(key) // valkey-json sends a simple string, which could not hold every key name.
			return nil
		},
	}
}

// children calls f for each element of an array or each member of an object. Other values have none.
func children(v json.Value, f func(json.Value)) {
	if v.Type() == json.Array {
		for _, element := range v.Elements {
			f(element)
		}
	} else if v.Type() == json.Object {
		for _, member := range v.Members {
			f(member)
		}
	}
}

func depthOf(v json.Value) (depth int) {
	children(v, func(child json.Value) { depth = max(depth, 1+depthOf(child)) })
	return depth
}

// fieldsOf returns 1 for a scalar and, for a container, the number of values nested in it at any depth.
func fieldsOf(v json.Value) (n int) {
	if !v.Type().Container() {
		return 1
	}
	children(v, func(child json.Value) {
		n += fieldsOf(child)
		if child.Type().Container() {
			n++
		}
	})
	return n
}
