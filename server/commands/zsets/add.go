package zsets

import (
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/double"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// ZAdd adds members or updates their scores.
var ZAdd = engine.Command{
	Spec: command.Spec{
		Name: "zadd", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: "O(log(N)) per member in a sorted set of N",
		Summary:    "Adds members to a sorted set, or updates their scores.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt().From("3.0.2"),
			command.OneOf("comparison", command.Token("gt", "GT"), command.Token("lt", "LT")).Opt().From("6.2.0"),
			command.Token("change", "CH").Opt().From("3.0.2"),
			command.Token("increment", "INCR").Opt().From("3.0.2"),
			command.Block("data", command.Dbl("score"), command.Str("member")).Many(),
		},
		History: []command.Change{
			{Version: "2.4.0", Text: "Takes several members."},
			{Version: "3.0.2", Text: "Knows `XX`, `NX`, `CH` and `INCR`."},
			{Version: "6.2.0", Text: "Knows `GT` and `LT`."},
		},
	},
	Run: zAdd,
}

// ZIncrBy adds to a member's score.
var ZIncrBy = engine.Command{
	Spec: command.Spec{
		Name: "zincrby", Group: command.GroupSortedSet, Since: "1.2.0",
		Complexity: "O(log(N)) in a sorted set of N members",
		Summary:    "Adds to the score of a member, a missing one counting as zero.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("increment"), command.Str("member")},
	},
	Run: func(c *engine.Call) error { return addScores(c, 2, &addOptions{incr: true}) },
}

// addOptions holds the options of ZADD. countAll is CH.
type addOptions struct{ nx, xx, gt, lt, incr, countAll bool }

func (o *addOptions) parse(c *engine.Call) (next int) {
	for i := 2; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "nx"):
			o.nx = true
		case c.Is(i, "xx"):
			o.xx = true
		case c.Is(i, "ch"):
			o.countAll = true
		case c.Is(i, "incr"):
			o.incr = true
		case c.Is(i, "gt"):
			o.gt = true
		case c.Is(i, "lt"):
			o.lt = true
		default:
			return i
		}
	}
	return len(c.Argv)
}

func zAdd(c *engine.Call) error {
	var o addOptions
	i := o.parse(c)
	switch n := len(c.Argv) - i; {
	case n%2 != 0 || n == 0:
		return engine.ErrSyntax
	case o.nx && o.xx:
		return errNXAndXX
	case o.nx && (o.gt || o.lt) || o.gt && o.lt:
		return errGTLTNX
	case o.incr && n > 2:
		return errIncrPairs
	}
	return addScores(c, i, &o)
}

// pairsUsual is how many score-member pairs a command can have without allocating.
const pairsUsual = 16

// addScores adds the scores and members from argument i on. All scores are read before anything changes.
func addScores(c *engine.Call, i int, o *addOptions) error {
	pairs := c.Argv[i:]
	var room [pairsUsual]float64
	scores, longest := room[:0], 0
	for p := 0; p < len(pairs); p += 2 {
		score, err := double.Parse(pairs[p])
		if err != nil {
			return engine.ErrNotFloat
		}
		scores, longest = append(scores, score), max(longest, len(pairs[p+1]))
	}
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	added, updated := 0, 0
	var result float64 // the new score, which INCR replies with
	var last outcome
	for p, score := range scores {
		member := pairs[2*p+1]
		at := zsets.Of(w.Entry()).Find(member)
		if result, last, err = o.decide(&at, score); err != nil {
			return err
		}
		if last != changed {
			continue
		}
		ed := w.Edit(kind)
		if added+updated == 0 && zsets.Expect(ed, len(scores), longest) {
			at = zsets.Set{Value: ed.Value()}.Find(member)
		}
		if at.Found {
			updated++
		} else {
			added++
		}
		zsets.Put(ed, &at, member, result)
	}
	if n := added + updated; n > 0 {
		event := "zadd"
		if o.incr {
			event = "zincr"
		}
		w.DoneMany(n, configs.NotifyZset, event)
	}
	switch {
	case o.incr && last == refused:
		c.Reply.Null()
	case o.incr:
		c.Reply.Double(result)
	case o.countAll:
		c.Reply.Int(int64(added + updated))
	default:
		c.Reply.Int(int64(added))
	}
	return nil
}

// outcome is the result of trying to give a member a score.
type outcome uint8

const (
	refused outcome = iota // NX, XX, GT or LT prevents the change
	same                   // the member already has that score
	changed
)

// decide applies the options to the member that at has looked up, and returns its new score and the outcome.
func (o *addOptions) decide(at *zsets.Lookup, score float64) (float64, outcome, error) {
	if !at.Found {
		if o.xx {
			return 0, refused, nil
		}
		return score, changed, nil
	}
	if o.nx {
		return 0, refused, nil
	}
	if o.incr {
		score += at.Score
		if math.IsNaN(score) {
			return 0, refused, errNaN
		}
	}
	switch {
	case o.lt && score >= at.Score, o.gt && score <= at.Score:
		return 0, refused, nil
	case score == at.Score:
		return score, same, nil
	}
	return score, changed, nil
}
