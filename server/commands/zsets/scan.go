package zsets

import (
	"math"
	"strconv"

	"valkey/frontend/command"
	"valkey/internal/double"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// ZScan lists the members of a sorted set a few at a time.
var ZScan = engine.Command{
	Spec: command.Spec{
		Name: "zscan", Group: command.GroupSortedSet, Since: "2.8.0",
		Complexity: "O(1) per call, O(N) for the whole walk over N members",
		Summary:    "Walks through the members of a sorted set and their scores a few at a time.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("cursor"),
			command.Pattern("pattern").Tok("MATCH").Opt(),
			command.Int("count").Tok("COUNT").Opt(),
			command.Token("noscores", "NOSCORES").Opt(),
		},
		Tips:    []string{"nondeterministic_output"},
		History: []command.Change{{Version: "8.0.0", Text: "Knows `NOSCORES`."}},
	},
	Run: zScan,
}

func zScan(c *engine.Call) error {
	cursor, ok := args.ParseCursor(c.Argv[2])
	if !ok {
		return args.ErrCursor
	}
	s, err := read(c, 1)
	if err != nil {
		return err
	}
	var o args.Scan
	if s.Len() == 0 { // For a missing key, the options are not even parsed.
		o.Reply(c.Reply, 0, nil)
		return nil
	}
	if err := o.Parse(&c.Call, 3, args.OfZSet); err != nil {
		return err
	}
	var text [double.TextMax]byte
	var cur zsets.Cursor
	emit := func() {
		member := cur.Member()
		o.Seen++
		if !o.Matches(member) {
			return
		}
		c.Reply.Bulk(member)
		o.Sent++
		if o.Bare {
			return
		}
		o.Sent++
		if s.Encoding == store.Skiplist { // Scores are bulk strings here, even in RESP3.
			c.Reply.Bulk(appendLong(text[:0], cur.Score()))
		} else {
			c.Reply.Bulk(cur.StoredScore())
		}
	}
	o.Reply(c.Reply, cursor, func(position uint64) uint64 { return s.Scan(position, &cur, emit) })
	return nil
}

// appendLong appends a score with up to 17 significant digits, a format that Valkey uses only in ZSCAN of a skiplist.
func appendLong(b []byte, score float64) []byte {
	if math.IsInf(score, 0) {
		return double.Append(b, score)
	}
	return strconv.AppendFloat(b, score, 'g', 17, 64)
}
