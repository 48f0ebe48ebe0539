package streams

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XInfo groups the subcommands that describe a stream, its groups and their consumers.
var XInfo = engine.Command{
	Spec: command.Spec{
		Name: "xinfo", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "as the subcommand",
		Summary:    "Groups the commands that describe streams.",
		Arity:      -2,
	},
	Sub: []engine.Command{infoConsumers, infoGroups, infoHelp, infoStream},
}

var infoConsumers = engine.Command{
	Spec: command.Spec{
		Name: "consumers", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N consumers",
		Summary:    "Lists the consumers of a group.",
		Arity:      4,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group")},
		Tips:       []string{"nondeterministic_output"},
		History: []command.Change{{Version: "7.2.0", Text: "Shows `inactive`; `idle` counts from the last attempt to " +
			"read."}},
	},
	Run: writeConsumers,
}

var infoGroups = engine.Command{
	Spec: command.Spec{
		Name: "groups", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N groups",
		Summary:    "Lists the groups of a stream.",
		Arity:      3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
		History:    []command.Change{{Version: "7.0.0", Text: "Shows `entries-read` and `lag`."}},
	},
	Run: writeGroups,
}

var infoHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"CONSUMERS <key> <group>",
			"    List the consumers of a group.",
			"GROUPS <key>",
			"    List the groups of a stream.",
			"STREAM <key> [FULL [COUNT <count>]]",
			"    Describe a stream; with FULL also its entries, groups and pending entries.",
		)
		return nil
	},
}

var infoStream = engine.Command{
	Spec: command.Spec{
		Name: "stream", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1); with FULL O(N) for N groups, consumers and entries shown",
		Summary:    "Describes a stream.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Block("full-block", command.Token("full", "FULL"), command.Int("count").Tok("COUNT").Opt()).Opt(),
		},
		History: []command.Change{
			{Version: "6.0.0", Text: "Takes the option `FULL`."},
			{Version: "7.0.0", Text: "Shows `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, " +
				"`entries-read` and `lag`."},
			{Version: "7.2.0", Text: "Shows `active-time`; `seen-time` is that of the last attempt to read."},
		},
	},
	Run: writeStream,
}

// shown returns the stream that an XINFO subcommand names, which must exist.
func shown(c *engine.Call) (s streams.Stream, err error) {
	en, err := c.ReadTyped(c.Key(2), store.Stream)
	switch {
	case err != nil:
		return s, err
	case !en.Exists():
		return s, engine.ErrNoKey
	}
	return streams.Of(en.Value()), nil
}

func writeConsumers(c *engine.Call) error {
	s, err := shown(c)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Argv[3])
	if !ok {
		return errNoGroupAt(c.Argv[2], c.Argv[3])
	}
	w := c.Reply
	w.Array(g.Consumers())
	for consumer := range g.EachConsumer {
		inactive := consumer.Active()
		if inactive != streams.NeverActive {
			inactive = c.Wall().Ms() - inactive
		}
		w.Map(4)
		w.BulkString("name")
		w.Bulk(consumer.Name())
		number(w, "pending", int64(consumer.Pending()))
		number(w, "idle", max(c.Wall().Ms()-consumer.Seen(), 0))
		number(w, "inactive", inactive)
	}
	return nil
}

func number(w *resp.Writer, name string, n int64) {
	w.BulkString(name)
	w.Int(n)
}

func id(w *resp.Writer, name string, id streams.ID) {
	w.BulkString(name)
	writeID(w, id)
}

// writeProgress writes the entries-read and lag fields of a group.
func writeProgress(w *resp.Writer, g streams.Group) {
	w.BulkString("entries-read")
	if n := g.Read(); n != streams.ReadUnknown {
		w.Int(n)
	} else {
		w.Null()
	}
	w.BulkString("lag")
	if n, ok := g.Lag(); ok {
		w.Int(n)
	} else {
		w.Null()
	}
}

func writeGroups(c *engine.Call) error {
	s, err := shown(c)
	if err != nil {
		return err
	}
	w := c.Reply
	w.Array(s.Groups())
	for g := range s.EachGroup {
		w.Map(6)
		w.BulkString("name")
		w.Bulk(g.Name())
		number(w, "consumers", int64(g.Consumers()))
		number(w, "pending", int64(g.Pending()))
		id(w, "last-delivered-id", g.LastID())
		writeProgress(w, g)
	}
	return nil
}

// shownAtOnce is the default COUNT of XINFO STREAM FULL, which limits each list in the reply.
const shownAtOnce = 10

func writeStream(c *engine.Call) error {
	s, err := shown(c) // Look the key up before parsing the options, as Valkey does.
	if err != nil {
		return err
	}
	full, count := len(c.Argv) > 3, int64(shownAtOnce)
	argc := len(c.Argv)
	if full {
		if argc != 4 && argc != 6 || !c.Is(3, "full") || argc == 6 && !c.Is(4, "count") {
			return c.ErrSubcommandSyntax()
		}
		if argc == 6 {
			n, err := c.Int(5)
			if err != nil {
				return err
			}
			count = n
			if n < 0 {
				count = shownAtOnce
			}
		}
	}
	w := c.Reply
	if full {
		w.Map(9)
	} else {
		w.Map(10)
	}
	number(w, "length", int64(s.Len()))
	number(w, "radix-tree-keys", int64(s.Nodes()))
	// This server has no radix tree, so report one node per radix-tree key, plus a root.
	number(w, "radix-tree-nodes", int64(s.Nodes())+1)
	id(w, "last-generated-id", s.LastID())
	id(w, "max-deleted-entry-id", s.MaxDeletedID())
	number(w, "entries-added", s.Added())
	id(w, "recorded-first-entry-id", s.FirstID())
	if full {
		writeFull(w, s, count)
		return nil
	}
	number(w, "groups", int64(s.Groups()))
	writeEdge(w, "first-entry", s, false)
	writeEdge(w, "last-entry", s, true)
	return nil
}

// writeEdge writes the first or the last entry.
func writeEdge(w *resp.Writer, name string, s streams.Stream, last bool) {
	w.BulkString(name)
	if r := s.Range(streams.ID{}, streams.MaxID, last); r.Next() {
		writeEntry(w, &r)
	} else {
		w.Null()
	}
}

// writeFull writes the entries, groups and consumers for XINFO STREAM FULL. It shows up to count entries in each list
// of entries; 0 means all.
func writeFull(w *resp.Writer, s streams.Stream, count int64) {
	w.BulkString("entries")
	r := s.Range(streams.ID{}, streams.MaxID, false)
	writeEntries(w, &r, count)
	w.BulkString("groups")
	w.Array(s.Groups())
	for g := range s.EachGroup {
		w.Map(7)
		w.BulkString("name")
		w.Bulk(g.Name())
		id(w, "last-delivered-id", g.LastID())
		writeProgress(w, g)
		number(w, "pel-count", int64(g.Pending()))
		writePending(w, count, g.Each, func(p streams.Pending) {
			w.Array(4)
			writeID(w, p.ID)
			w.Bulk(g.Owner(p).Name())
		})
		w.BulkString("consumers")
		w.Array(g.Consumers())
		for consumer := range g.EachConsumer {
			w.Map(5)
			w.BulkString("name")
			w.Bulk(consumer.Name())
			number(w, "seen-time", consumer.Seen())
			number(w, "active-time", consumer.Active())
			number(w, "pel-count", int64(consumer.Pending()))
			writePending(w, count, consumer.Each, func(p streams.Pending) {
				w.Array(3)
				writeID(w, p.ID)
			})
		}
	}
}

// writePending writes up to count pending entries. For each, begin writes the first elements, and writePending adds the
// delivery time and the delivery count.
func writePending(w *resp.Writer, count int64, each func(streams.ID, func(streams.Pending) bool),
	begin func(streams.Pending),
) {
	w.BulkString("pending")
	mark, n := w.Later(), int64(0)
	each(streams.ID{}, func(p streams.Pending) bool {
		begin(p)
		w.Int(p.At)
		w.Int(p.Count)
		n++
		return n != count
	})
	w.EndArray(mark, int(n))
}
