package search

import (
	"context"
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/store"
)

// The commands of RediSearch 1 for single documents, which its clients still offer.
var (
	Get = engine.Command{
		Spec: command.Spec{
			Name: "ft.get", Since: sinceAdded, Complexity: "O(N) for N fields",
			Summary: "Returns the fields of a key, if an index has it.", Arity: 3, Flags: command.Readonly | command.DenyOOM,
			Args: []command.Arg{indexArg, command.Str("document")},
		},
		Run: handler(func(m *module, c *engine.Call) error { return m.get(c, false) }),
	}
	MGet = engine.Command{
		Spec: command.Spec{
			Name: "ft.mget", Since: sinceAdded, Complexity: "O(N) for N fields",
			Summary: "Does FT.GET for several keys.", Arity: -3, Flags: command.Readonly | command.DenyOOM,
			Args: []command.Arg{indexArg, command.Str("document").Many()},
		},
		Run: handler(func(m *module, c *engine.Call) error { return m.get(c, true) }),
	}
	Del = engine.Command{
		Spec: command.Spec{
			Name: "ft.del", Since: sinceAdded, Complexity: "As DEL.",
			Summary: "Deletes a key, if an index covers it.", Arity: -3, Flags: command.Write,
			Keys: []command.KeySpec{command.KeyAt(2, command.RM, command.Delete)},
			Args: []command.Arg{indexArg, command.KeyArg("key", 0), command.Token("dd", "DD").Opt()},
		},
		Run: handler((*module).del),
	}
)

// get implements FT.GET and FT.MGET. It runs as a query with INKEYS, so in a cluster the keys may be on any shard.
func (m *module) get(c *engine.Call, several bool) error {
	words := arguments(c).Words
	ix, err := m.index(c, words[0])
	if err != nil {
		return err
	}
	o, keys := m.newOptions(), words[1:]
	o.InKeys, o.words = keys, slices.Concat(o.words, []string{"INKEYS", strconv.Itoa(len(keys))}, keys)
	req, err := o.request(ix, "*")
	if err != nil {
		return err
	}
	req.LoadAll = true
	return m.run(c, req, func(_ context.Context, w *resp.Writer, res *search.Result) error {
		found := map[string][]search.Value{}
		for _, row := range res.Rows {
			found[row.Key] = row.Values
		}
		if several {
			w.Array(len(keys))
		}
		for _, key := range keys {
			if values, ok := found[key]; ok {
				w.Array(2 * len(values))
				writeValues(w, values)
			} else {
				w.Null()
			}
		}
		return nil
	})
}

// del implements FT.DEL. It deletes the key even without DD, since a key cannot leave an index that covers it.
func (m *module) del(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 2
	args.Take("DD")
	if args.More() {
		return errUnexpected(args.Words[args.At])
	}
	covered := store.Hash
	if ix.Schema.JSON {
		covered = store.JSON
	}
	w, err := c.Write(c.Key(2), covered)
	deletes := err == nil && w.Exists() && ix.Schema.Covers(c.Argv[2])
	if deletes {
		w.Delete()
		w.Done(configs.NotifyGeneric, "del")
		c.Effect([]byte("DEL"), c.Argv[2])
	}
	c.Reply.Int(int64(oneIf(deletes)))
	return nil
}
