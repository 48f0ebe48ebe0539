package zsets

import (
	"cmp"
	"math"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/double"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// operation combines several sorted sets into one: a union, an intersection or a difference.
type operation struct {
	fill func(ed *store.Edit, o *combineOptions)
	// weighted is set if the operation accepts WEIGHTS and AGGREGATE.
	weighted bool
}

var (
	union        = operation{fill: fillUnion, weighted: true}
	intersection = operation{fill: fillIntersection, weighted: true}
	difference   = operation{fill: fillDifference}
)

const (
	linearCosts       = "O(N)+O(M*log(M)) for N members in all sets and M in the result"
	intersectionCosts = "O(N*K)+O(M*log(M)) for K sets of which the smallest has N members, and M in the result"
)

// The commands that return or store the union, intersection or difference of several sorted sets.
var (
	ZUnion = combine("zunion", linearCosts, "Returns the members that any of several sorted sets has.", &union)
	ZInter = combine("zinter", intersectionCosts, "Returns the members that several sorted sets have in common.",
		&intersection)
	ZDiff = combine("zdiff", linearCosts, "Returns the members of a sorted set that several others lack.",
		&difference)
	ZUnionStore = combineStore("zunionstore", "2.0.0", linearCosts,
		"Stores the members that any of several sorted sets has.", &union)
	ZInterStore = combineStore("zinterstore", "2.0.0", intersectionCosts,
		"Stores the members that several sorted sets have in common.", &intersection)
	ZDiffStore = combineStore("zdiffstore", "6.2.0", linearCosts,
		"Stores the members of a sorted set that several others lack.", &difference)
)

// ZInterCard counts what sorted sets have in common.
var ZInterCard = engine.Command{
	Spec: command.Spec{
		Name: "zintercard", Group: command.GroupSortedSet, Since: "7.0.0",
		Complexity: "O(N*K) for K sets of which the smallest has N members",
		Summary:    "Counts the members that several sorted sets have in common.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyNum(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.Int("numkeys"), command.KeyArg("key", 0).Many(), command.Int("limit").Tok("LIMIT").Opt(),
		},
	},
	Run: zInterCard,
}

func combineArgs(op *operation, spec int) []command.Arg {
	list := []command.Arg{command.Int("numkeys"), command.KeyArg("key", spec).Many()}
	if op.weighted {
		list = append(list, command.Int("weight").Tok("WEIGHTS").Opt().Many(), command.OneOf("aggregate",
			command.Token("sum", "SUM"), command.Token("min", "MIN"), command.Token("max", "MAX"),
			command.Token("count", "COUNT").From("8.8.0")).Tok("AGGREGATE").Opt())
	}
	return list
}

func combine(name, complexity, summary string, op *operation) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: "6.2.0", Complexity: complexity, Summary: summary,
			Arity: -3,
			Flags: command.Readonly,
			Keys:  []command.KeySpec{command.KeyNum(1, command.RO, command.Access)},
			Args:  append(combineArgs(op, 0), scores),
		},
		Run: func(c *engine.Call) error {
			var o combineOptions
			if err := o.parse(c, 1, op.weighted, asReply); err != nil {
				return err
			}
			c.Scratch(kind, func(ed *store.Edit) { op.fill(ed, &o) }, func(en store.Entry) {
				s := zsets.Of(en)
				replyRange(c.Reply, s, 0, s.Len(), false, o.withScores)
			})
			return nil
		},
	}
}

func combineStore(name, since, complexity, summary string, op *operation) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: since, Complexity: complexity, Summary: summary,
			Arity: -4,
			Flags: command.Write | command.DenyOOM,
			Keys: []command.KeySpec{
				command.KeyAt(1, command.OW, command.Update), command.KeyNum(2, command.RO, command.Access),
			},
			Args: append([]command.Arg{command.KeyArg("destination", 0)}, combineArgs(op, 1)...),
		},
		Run: func(c *engine.Call) error {
			o := combineOptions{stored: true}
			if err := o.parse(c, 2, op.weighted, asStore); err != nil {
				return err
			}
			w := c.WriteAny(c.Key(1))
			n := w.Result(kind, func(ed *store.Edit) { op.fill(ed, &o) }, configs.NotifyZset, name)
			if o.namesCount {
				w.EffectAsResult() // Valkey does not know AGGREGATE COUNT, so replicate the result.
			}
			c.Reply.Int(int64(n))
			return nil
		},
	}
}

// use is what a command does with the result, which decides the options that it accepts.
type use uint8

const (
	asReply use = iota
	asStore
	asCount
)

// combineOptions holds the source sets and the options of a command such as ZUNION.
type combineOptions struct {
	// stored is set if the result is stored at a key.
	stored    bool
	sources   []source
	aggregate func(a, b float64) float64
	// namesCount is set if the options include Redis's AGGREGATE COUNT.
	namesCount bool
	withScores bool
	// limit is the LIMIT of ZINTERCARD; 0 means no limit.
	limit int64
}

// parse reads numkeys at argument i, then the keys and the options.
func (o *combineOptions) parse(c *engine.Call, i int, weighted bool, u use) error {
	n, err := c.Int(i)
	switch {
	case err != nil:
		return err
	case n < 1:
		return errNoInput(c.Cmd.FullName)
	case n > int64(len(c.Argv)-i-1):
		return engine.ErrSyntax
	}
	o.aggregate = sum
	o.sources = make([]source, n)
	for k := range o.sources {
		i++
		if err := o.sources[k].open(c, i); err != nil {
			return err
		}
	}
	for i++; i < len(c.Argv); i++ {
		more := len(c.Argv) - i - 1
		switch {
		case weighted && more >= len(o.sources) && c.Is(i, "weights"):
			for k := range o.sources {
				i++
				if o.sources[k].weight, err = double.Parse(c.Argv[i]); err != nil {
					return errWeight
				}
			}
		case weighted && more >= 1 && c.Is(i, "aggregate"):
			i++
			if o.aggregate = aggregateOf(c, i); o.aggregate == nil {
				return engine.ErrSyntax
			}
			for k := range o.sources {
				o.sources[k].counted = c.Is(i, "count")
			}
			o.namesCount = o.namesCount || c.Is(i, "count")
		case u == asReply && c.Is(i, "withscores"):
			o.withScores = true
		case u == asCount && more >= 1 && c.Is(i, "limit"):
			i++
			var ok bool
			if o.limit, ok = integer.Parse(c.Argv[i]); !ok || o.limit < 0 {
				return errLimitMinus
			}
		default:
			return engine.ErrSyntax
		}
	}
	return nil
}

func aggregateOf(c *engine.Call, i int) func(a, b float64) float64 {
	switch {
	case c.Is(i, "sum"), c.Is(i, "count"):
		return sum
	case c.Is(i, "min"):
		return least
	case c.Is(i, "max"):
		return greatest
	}
	return nil
}

// sum adds two scores. Opposite infinities give 0 rather than NaN.
func sum(a, b float64) float64 { return number(a + b) }

// least and greatest return a if b is NaN.
func least(a, b float64) float64 {
	if b < a {
		return b
	}
	return a
}

func greatest(a, b float64) float64 {
	if b > a {
		return b
	}
	return a
}

// number replaces NaN, such as the product of infinity and 0, with 0.
func number(f float64) float64 {
	if math.IsNaN(f) {
		return 0
	}
	return f
}

// fromSmallest sorts the sources by their size.
func (o *combineOptions) fromSmallest() []source {
	slices.SortStableFunc(o.sources, func(a, b source) int { return cmp.Compare(a.len(), b.len()) })
	return o.sources
}

func fillUnion(ed *store.Edit, o *combineOptions) {
	all := o.fromSmallest()
	var g zsets.Gathering
	g.Begin(ed, all[len(all)-1].len())
	for i := range all {
		all[i].each(func(member []byte, score float64) bool {
			score = number(all[i].weighted(score))
			at, added := g.Score(member)
			if added {
				*at = score
			} else {
				*at = o.aggregate(*at, score)
			}
			return true
		})
	}
	g.End(o.stored)
}

func fillIntersection(ed *store.Edit, o *combineOptions) {
	var g zsets.Gathering
	g.Begin(ed, 0)
	o.common(func(member []byte, score float64) bool {
		at, _ := g.Score(member)
		*at = score
		return true
	})
	g.End(o.stored)
}

// common yields the members that all sources have, with their scores.
func (o *combineOptions) common(yield func(member []byte, score float64) bool) {
	all := o.fromSmallest()
	all[0].each(func(member []byte, score float64) bool {
		score = number(all[0].weighted(score))
		for i := range all[1:] {
			other, ok := all[i+1].find(member)
			if !ok {
				return true
			}
			score = o.aggregate(score, all[i+1].weighted(other))
		}
		return yield(member, score)
	})
}

func fillDifference(ed *store.Edit, o *combineOptions) {
	var g zsets.Gathering
	g.Begin(ed, 0)
	first := &o.sources[0]
	excluded := inAny(o.sources[1:], first.len())
	first.each(func(member []byte, score float64) bool {
		if !excluded(member) {
			at, _ := g.Score(member)
			*at = score
		}
		return true
	})
	g.End(o.stored)
}

// mergeCost is the approximate cost of copying one member into a map, measured in lookups.
const mergeCost = 8

// inAny returns a function that tests whether a member is in any of the sources. calls is how often it will be called.
// Many small sources are first merged into a map, since searching each of them would take quadratic time.
func inAny(sources []source, calls int) func(member []byte) bool {
	members := 0
	for i := range sources {
		members += sources[i].len()
	}
	if calls*(len(sources)-1) <= mergeCost*members {
		return func(member []byte) bool {
			for i := range sources {
				if _, ok := sources[i].find(member); ok {
					return true
				}
			}
			return false
		}
	}
	merged := map[string]bool{}
	for i := range sources {
		sources[i].each(func(member []byte, _ float64) bool {
			merged[string(member)] = true
			return true
		})
	}
	return func(member []byte) bool { return merged[string(member)] }
}

func zInterCard(c *engine.Call) error {
	var o combineOptions
	if err := o.parse(c, 1, false, asCount); err != nil {
		return err
	}
	n := int64(0)
	o.common(func([]byte, float64) bool {
		n++
		return n != o.limit
	})
	c.Reply.Int(n)
	return nil
}
