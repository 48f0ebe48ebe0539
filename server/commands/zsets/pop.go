package zsets

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// end is the end of a sorted set that members are taken from.
type end struct {
	high  bool
	event string
	// word is the non-blocking command that pops from this end. The blocking and multi-key pops are replicated as it.
	word []byte
}

var (
	lowest  = end{event: "zpopmin", word: []byte("ZPOPMIN")}
	highest = end{high: true, event: "zpopmax", word: []byte("ZPOPMAX")}
)

// The commands that pop the lowest or highest members of a sorted set. The B variants block while there are none.
var (
	ZPopMin  = popCommand("zpopmin", "Removes and returns the members with the lowest scores.", &lowest)
	ZPopMax  = popCommand("zpopmax", "Removes and returns the members with the highest scores.", &highest)
	BZPopMin = waitCommand("bzpopmin",
		"Removes and returns the member with the lowest score of the first sorted set that has one, or waits for it.",
		&lowest)
	BZPopMax = waitCommand("bzpopmax",
		"Removes and returns the member with the highest score of the first sorted set that has one, or waits for it.",
		&highest)
)

func popCommand(name, summary string, from *end) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: "5.0.0",
			Complexity: "O(M*log(N)) for M members of a sorted set of N",
			Summary:    summary,
			Arity:      -2,
			Flags:      command.Write | command.Fast,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
			Args:       []command.Arg{command.KeyArg("key", 0), command.Int("count").Opt()},
		},
		Run: func(c *engine.Call) error { return zPop(c, from) },
	}
}

func waitCommand(name, summary string, from *end) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSortedSet, Since: "5.0.0",
			Complexity: "O(log(N)) in a sorted set of N members",
			Summary:    summary,
			Arity:      -3,
			Flags:      command.Write | command.Fast | command.Blocking,
			Keys:       []command.KeySpec{command.KeyRange(1, -2, 1, command.RW, command.Access|command.Delete)},
			Args:       []command.Arg{command.KeyArg("key", 0).Many(), command.Dbl("timeout")},
			History:    []command.Change{{Version: "6.0.0", Text: "The timeout may have a fraction."}},
		},
		Run: func(c *engine.Call) error { return bzPop(c, from) },
	}
}

var (
	where = command.OneOf("where", command.Token("min", "MIN"), command.Token("max", "MAX"))
	many  = command.Int("count").Tok("COUNT").Opt()
)

// ZMPop takes members from the first sorted set that has some.
var ZMPop = engine.Command{
	Spec: command.Spec{
		Name: "zmpop", Group: command.GroupSortedSet, Since: "7.0.0",
		Complexity: "O(K)+O(M*log(N)) for K keys and M members of a sorted set of N",
		Summary:    "Removes and returns members with the lowest or highest scores of the first sorted set that has some.",
		Arity:      -4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyNum(1, command.RW, command.Access|command.Delete)},
		Args:       []command.Arg{command.Int("numkeys"), command.KeyArg("key", 0).Many(), where, many},
	},
	Run: func(c *engine.Call) error {
		var o multiPop
		if err := o.parse(c, 1); err != nil {
			return err
		}
		done, err := o.pop(c)
		if err == nil && !done {
			c.Reply.NullArray()
		}
		return err
	},
}

// BZMPop is ZMPop that waits.
var BZMPop = engine.Command{
	Spec: command.Spec{
		Name: "bzmpop", Group: command.GroupSortedSet, Since: "7.0.0",
		Complexity: "O(K)+O(M*log(N)) for K keys and M members of a sorted set of N",
		Summary: "Removes and returns members with the lowest or highest scores of the first sorted set that has some, " +
			"or waits for them.",
		Arity: -5,
		Flags: command.Write | command.Blocking,
		Keys:  []command.KeySpec{command.KeyNum(2, command.RW, command.Access|command.Delete)},
		Args: []command.Arg{
			command.Dbl("timeout"), command.Int("numkeys"), command.KeyArg("key", 0).Many(), where, many,
		},
	},
	Run: func(c *engine.Call) error {
		var o multiPop
		if err := o.parse(c, 2); err != nil {
			return err
		}
		deadline, err := args.Timeout(&c.Call, 1)
		if err != nil {
			return err
		}
		if done, err := o.pop(c); done || err != nil {
			return err
		}
		c.Block(engine.BlockOptions{
			Kind: session.BlockKeys, Keys: c.Argv[o.first:o.last], Type: store.ZSet, Deadline: deadline,
		})
		return nil
	},
}

func zPop(c *engine.Call, from *end) error {
	n, counted := int64(1), len(c.Argv) > 2
	if len(c.Argv) > 3 {
		return engine.ErrSyntax
	}
	if counted {
		var ok bool
		if n, ok = integer.Parse(c.Argv[2]); !ok || n < 0 {
			return engine.ErrNotPositive
		}
	}
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	if !w.Exists() || n == 0 {
		c.Reply.Array(0)
		return nil
	}
	pairs := counted && c.Reply.Proto == 3
	taken := int(min(n, int64(zsets.Of(w.Entry()).Len())))
	if pairs {
		c.Reply.Array(taken)
	} else {
		c.Reply.Array(2 * taken)
	}
	from.take(c, &w, taken, pairs)
	return nil
}

func bzPop(c *engine.Call, from *end) error {
	last := len(c.Argv) - 1
	deadline, err := args.Timeout(&c.Call, last)
	if err != nil {
		return err
	}
	for i := 1; i < last; i++ {
		w, err := c.Write(c.Key(i), store.ZSet)
		if err != nil {
			return err
		}
		if w.Exists() {
			c.Reply.Array(3)
			c.Reply.Bulk(c.Argv[i])
			from.take(c, &w, 1, false)
			c.Effect(from.word, c.Argv[i])
			return nil
		}
	}
	c.Block(engine.BlockOptions{
		Kind: session.BlockKeys, Keys: c.Argv[1:last], Type: store.ZSet, Deadline: deadline,
	})
	return nil
}

// take pops n members, which the set must have, and replies with each member and its score. If pairs is set, each
// member and score form a nested array.
func (from *end) take(c *engine.Call, w *engine.Write, n int, pairs bool) {
	zsets.Pop(w.Edit(kind), n, from.high, func(member []byte, score float64) {
		if pairs {
			c.Reply.Array(2)
		}
		c.Reply.Bulk(member)
		c.Reply.Double(score)
	})
	w.DoneMany(n, configs.NotifyZset, from.event)
}

// multiPop holds the arguments of ZMPOP and BZMPOP.
type multiPop struct {
	// first and last delimit the key arguments, which are c.Argv[first:last].
	first, last int
	from        *end
	count       int64
}

// parse reads numkeys at argument i, then the keys, MIN or MAX, and an optional COUNT.
func (o *multiPop) parse(c *engine.Call, i int) error {
	n, ok := integer.Parse(c.Argv[i])
	if !ok || n < 1 {
		return errKeyCount
	}
	o.first = i + 1
	if n >= int64(len(c.Argv)-o.first) {
		return engine.ErrSyntax
	}
	o.last, o.count = o.first+int(n), 1
	switch i = o.last; {
	case c.Is(i, "min"):
		o.from = &lowest
	case c.Is(i, "max"):
		o.from = &highest
	default:
		return engine.ErrSyntax
	}
	switch more := len(c.Argv) - i - 1; {
	case more == 0:
		return nil
	case more == 1 || !c.Is(i+1, "count"):
		return engine.ErrSyntax
	default:
		if o.count, ok = integer.Parse(c.Argv[i+2]); !ok || o.count < 1 {
			return errCount
		}
		if more > 2 {
			return engine.ErrSyntax
		}
	}
	return nil
}

// pop pops from the first non-empty sorted set among the keys, and reports whether there was one.
func (o *multiPop) pop(c *engine.Call) (bool, error) {
	for i := o.first; i < o.last; i++ {
		w, err := c.Write(c.Key(i), store.ZSet)
		if err != nil {
			return false, err
		}
		if !w.Exists() {
			continue
		}
		n := min(o.count, int64(zsets.Of(w.Entry()).Len()))
		c.Reply.Array(2)
		c.Reply.Bulk(c.Argv[i])
		c.Reply.Array(int(n))
		o.from.take(c, &w, int(n), true)
		if c.WantsEffects() {
			c.Effect(o.from.word, c.Argv[i], strconv.AppendInt(nil, n, 10))
		}
		return true, nil
	}
	return false, nil
}
