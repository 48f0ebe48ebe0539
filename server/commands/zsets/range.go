package zsets

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// by is the kind of a range: by rank, by score, or lexicographically by member.
type by uint8

const (
	byRank by = iota
	byScore
	byMember
	byWord // chosen by the BYSCORE or BYLEX option, as in ZRANGE
)

var (
	sortBy = command.OneOf("sortby", command.Token("byscore", "BYSCORE"), command.Token("bylex", "BYLEX")).Opt()
	rev    = command.Token("rev", "REV").Opt()
	limit  = command.Block("limit", command.Int("offset"), command.Int("count")).Tok("LIMIT").Opt()
	scores = command.Token("withscores", "WITHSCORES").Opt()
	exists = command.Token("xx", "XX").Opt().From("9.2.0")

	knowsExists = command.Change{Version: "9.2.0", Text: "Knows `XX`, with which a missing key gives null."}
)

const rangeComplexity = "O(log(N)+M) for M members of a sorted set of N"

// ZRange returns the members in a range by rank, by score, or in lexicographic order.
var ZRange = engine.Command{
	Spec: command.Spec{
		Name: "zrange", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: rangeComplexity,
		Summary:    "Returns the members within a range of ranks, scores or texts.",
		Arity:      -4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("start"), command.Str("stop"),
			// XX of Valkey 9.2 is accepted but not declared, so that ZRANGE's syntax hints stay the same as in 9.1.
			sortBy.From("6.2.0"), rev.From("6.2.0"), limit.From("6.2.0"), scores,
		},
		History: []command.Change{{Version: "6.2.0", Text: "Knows `REV`, `BYSCORE`, `BYLEX` and `LIMIT`."}},
	},
	Run: func(c *engine.Call) error { return zRange(c, byWord, false) },
}

// The older commands, each for one kind of range.
var (
	ZRevRange = rangeCommand("zrevrange", "1.2.0",
		"Returns the members within a range of ranks, from the highest score down.",
		byRank, true, command.Int("start"), command.Int("stop"), scores)
	ZRangeByScore = changedIn("2.0.0", "Knows `WITHSCORES`.", rangeCommand("zrangebyscore", "1.0.5",
		"Returns the members within a range of scores.",
		byScore, false, command.Dbl("min"), command.Dbl("max"), scores.From("2.0.0"), limit))
	ZRevRangeByScore = changedIn("2.1.6", "Takes ranges without their ends.", rangeCommand("zrevrangebyscore", "2.2.0",
		"Returns the members within a range of scores, from the highest score down.",
		byScore, true, command.Dbl("max"), command.Dbl("min"), scores, limit))
	ZRangeByLex = rangeCommand("zrangebylex", "2.8.9",
		"Returns the members within a range of texts, of a sorted set whose scores are all the same.",
		byMember, false, command.Str("min"), command.Str("max"), limit)
	ZRevRangeByLex = rangeCommand("zrevrangebylex", "2.8.9",
		"Returns the members within a range of texts, the last first, of a sorted set whose scores are all the same.",
		byMember, true, command.Str("max"), command.Str("min"), limit)
)

func rangeCommand(name, since, summary string, b by, down bool, arguments ...command.Arg) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: since,
			Complexity: rangeComplexity,
			Summary:    summary,
			Arity:      -4,
			Flags:      command.Readonly | command.Parallel,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
			Args:       slices.Concat([]command.Arg{command.KeyArg("key", 0)}, arguments, []command.Arg{exists}),
			History:    []command.Change{knowsExists},
		},
		Run: func(c *engine.Call) error { return zRange(c, b, down) },
	}
}

// changedIn adds an earlier change to the history of a declaration.
func changedIn(version, text string, c engine.Command) engine.Command {
	c.History = slices.Insert(c.History, 0, command.Change{Version: version, Text: text})
	return c
}

// ZRangeStore stores a range.
var ZRangeStore = engine.Command{
	Spec: command.Spec{
		Name: "zrangestore", Group: command.GroupSortedSet, Since: "6.2.0",
		Complexity: rangeComplexity,
		Summary:    "Stores the members within a range of ranks, scores or texts at another key.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.OW, command.Update), command.KeyAt(2, command.RO, command.Access),
		},
		Args: []command.Arg{
			command.KeyArg("dst", 0), command.KeyArg("src", 1), command.Str("min"), command.Str("max"), sortBy, rev, limit,
		},
	},
	Run: zRangeStore,
}

// rangeOptions holds a range and the options that follow it.
type rangeOptions struct {
	by         by
	down       bool
	withScores bool
	mustExist  bool
	limited    bool
	offset     int64
	// count is the count of LIMIT; a negative count means all.
	count int64
	// first and last are the inclusive ends of a range by rank.
	first, last int64
	// span is the range if it is by score or by member.
	span span
}

// parse reads the two ends of the range at arguments i and i+1, and the options after them.
func (o *rangeOptions) parse(c *engine.Call, i int, store bool) error {
	if err := o.parseWords(c, i+2, store); err != nil {
		return err
	}
	switch {
	case o.limited && o.by == byRank:
		return errLimitAlone
	case o.withScores && o.by == byMember:
		return errScoresByLex
	}
	least, most := i, i+1
	if o.down {
		least, most = most, least
	}
	if o.by != byRank {
		return o.span.parse(c, least, most, o.by)
	}
	var err error
	if o.first, err = c.Int(i); err == nil {
		o.last, err = c.Int(i + 1)
	}
	return err
}

func (o *rangeOptions) parseWords(c *engine.Call, i int, store bool) (err error) {
	words := o.by == byWord // Only ZRANGE and ZRANGESTORE accept BYSCORE, BYLEX and REV.
	o.count = -1
	if words {
		o.by = byRank
	}
	chosen := !words
	for ; i < len(c.Argv); i++ {
		switch {
		case !store && c.Is(i, "withscores"):
			o.withScores = true
		case !store && c.Is(i, "xx"):
			o.mustExist = true
		case c.Is(i, "limit") && i+2 < len(c.Argv):
			if o.offset, err = c.Int(i + 1); err != nil {
				return err
			}
			if o.count, err = c.Int(i + 2); err != nil {
				return err
			}
			o.limited = o.count != -1
			i += 2
		case words && !o.down && c.Is(i, "rev"):
			o.down = true
		case !chosen && c.Is(i, "bylex"):
			o.by, chosen = byMember, true
		case !chosen && c.Is(i, "byscore"):
			o.by, chosen = byScore, true
		default:
			return engine.ErrSyntax
		}
	}
	return nil
}

// ranks returns the range as the half-open rank range [from, to), counted from the lowest score.
func (o *rangeOptions) ranks(s zsets.Set) (from, to int) {
	n := s.Len()
	if o.by == byRank {
		from, to = args.Elements(o.first, o.last, n)
		if o.down {
			from, to = n-to, n-from
		}
		return from, to
	}
	if o.offset < 0 {
		return 0, 0
	}
	page := zsets.Page{Offset: int(o.offset), Count: int(o.count), Down: o.down}
	if o.count < 0 {
		page.Count = s.Len()
	}
	return o.span.ranks(s, page)
}

func zRange(c *engine.Call, b by, down bool) error {
	o := rangeOptions{by: b, down: down}
	if err := o.parse(c, 2, false); err != nil {
		return err
	}
	s, err := read(c, 1)
	if err != nil {
		return err
	}
	if o.mustExist && s.Len() == 0 {
		c.Reply.NullArray()
		return nil
	}
	from, to := o.ranks(s)
	replyRange(c.Reply, s, from, to, o.down, o.withScores)
	return nil
}

// replyRange replies with the members of the ranks [from, to), in descending order if down is set.
func replyRange(w *resp.Writer, s zsets.Set, from, to int, down, withScores bool) {
	startMembers(w, to-from, withScores)
	var cur zsets.Cursor
	if down {
		cur.Seek(s, to-1, true)
	} else {
		cur.Seek(s, from, false)
	}
	for ; from < to && cur.Next(); from++ {
		if !withScores {
			w.Bulk(cur.Member())
			continue
		}
		replyMember(w, cur.Member(), cur.Score())
	}
}

// startMembers begins a reply of n members. With scores, RESP2 has them flat and RESP3 in pairs.
func startMembers(w *resp.Writer, n int, withScores bool) {
	if withScores && w.Proto != 3 {
		n *= 2
	}
	w.Array(n)
}

func replyMember(w *resp.Writer, member []byte, score float64) {
	if w.Proto == 3 {
		w.Array(2)
	}
	w.Bulk(member)
	w.Double(score)
}

func zRangeStore(c *engine.Call) error {
	o := rangeOptions{by: byWord}
	if err := o.parse(c, 3, true); err != nil {
		return err
	}
	s, err := read(c, 2)
	if err != nil {
		return err
	}
	from, to := o.ranks(s)
	w := c.WriteAny(c.Key(1))
	// For a large set, Valkey counts a negative LIMIT offset from the other end, so such a call is also replicated by
	// rank.
	propagateByRank := (o.span.ambiguous(s) || o.offset < 0) && (from < to || w.Exists())
	n := w.Result(kind, func(ed *store.Edit) {
		zsets.Expect(ed, to-from, 0)
		var cur zsets.Cursor
		cur.Seek(s, from, false)
		for left := to - from; left > 0 && cur.Next(); left-- {
			zsets.Append(ed, cur.Member(), cur.Score())
		}
	}, configs.NotifyZset, "zrangestore")
	if propagateByRank {
		start, stop := rankWords(from, to)
		c.Effect(c.Argv[0], c.Argv[1], c.Argv[2], start, stop)
	}
	c.Reply.Int(int64(n))
	return nil
}
