package lists

import (
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// LMPop pops elements from the first non-empty list among its keys.
var LMPop = engine.Command{
	Spec: command.Spec{
		Name: "lmpop", Group: command.GroupList, Since: "7.0.0",
		Complexity: "O(N+M) for N keys and M elements returned",
		Summary:    "Takes elements from the first of several lists that has any.",
		Arity:      -4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyNum(1, command.RW, command.Access|command.Delete)},
		Args:       mpopArgs,
	},
	Run: lmpop,
}

// BLMPop is LMPOP that waits for a list.
var BLMPop = engine.Command{
	Spec: command.Spec{
		Name: "blmpop", Group: command.GroupList, Since: "7.0.0",
		Complexity: "O(N+M) for N keys and M elements returned",
		Summary:    "Takes elements from the first of several lists that has any, or waits for one.",
		Arity:      -5,
		Flags:      command.Write | command.Blocking,
		Keys:       []command.KeySpec{command.KeyNum(2, command.RW, command.Access|command.Delete)},
		Args:       append([]command.Arg{command.Dbl("timeout")}, mpopArgs...),
	},
	Run: blmpop,
}

// BLPop takes the first element of a list, or waits for one.
var BLPop = waitingPop("blpop", "Takes the first element of the first list that has any, or waits for one.", left)

// BRPop takes the last element of a list, or waits for one.
var BRPop = waitingPop("brpop", "Takes the last element of the first list that has any, or waits for one.", right)

var mpopArgs = []command.Arg{
	command.Int("numkeys"), command.KeyArg("key", 0).Many(), whichEnd("where"), command.Int("count").Tok("COUNT").Opt(),
}

func waitingPop(name, summary string, at end) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupList, Since: "2.0.0",
			Complexity: "O(N) for N keys",
			Summary:    summary,
			Arity:      -3,
			Flags:      command.Write | command.Blocking,
			Keys:       []command.KeySpec{command.KeyRange(1, -2, 1, command.RW, command.Access|command.Delete)},
			Args:       []command.Arg{command.KeyArg("key", 0).Many(), command.Dbl("timeout")},
			History:    doubleTimeout,
		},
		Run: func(c *engine.Call) error {
			last := len(c.Argv) - 1
			deadline, err := args.Timeout(&c.Call, last)
			if err != nil {
				return err
			}
			p := popFrom{first: 1, keys: last - 1, at: at}
			return p.orWait(c, deadline)
		},
	}
}

func lmpop(c *engine.Call) error {
	var p popFrom
	if err := p.parse(c, 1); err != nil {
		return err
	}
	done, err := p.run(c)
	if err == nil && !done {
		c.Reply.NullArray()
	}
	return err
}

func blmpop(c *engine.Call) error {
	var p popFrom
	if err := p.parse(c, 2); err != nil {
		return err
	}
	deadline, err := args.Timeout(&c.Call, 1)
	if err != nil {
		return err
	}
	return p.orWait(c, deadline)
}

// popFrom describes a pop from the first non-empty list among several keys.
type popFrom struct {
	// first is the index of the first key argument, and keys is the number of keys.
	first, keys int
	at          end
	// count is how many elements to pop. 0 pops one element and replies without a nested array, as BLPOP does.
	count int64
}

// parse reads numkeys at argument i, then the keys, LEFT or RIGHT, and an optional COUNT.
func (p *popFrom) parse(c *engine.Call, i int) error {
	n, err := atLeast(c, i, 1, errKeys)
	if err != nil {
		return err
	}
	if n >= int64(len(c.Argv)-i-1) {
		return engine.ErrSyntax
	}
	p.first, p.keys = i+1, int(n)
	i = p.first + p.keys
	if p.at, err = endOf(c, i); err != nil {
		return err
	}
	for i++; i < len(c.Argv); i += 2 {
		if p.count != 0 || !c.Is(i, "count") || i+1 == len(c.Argv) {
			return engine.ErrSyntax
		}
		if p.count, err = atLeast(c, i+1, 1, errCount); err != nil {
			return err
		}
	}
	p.count = max(p.count, 1)
	return nil
}

// run takes the elements and reports whether there were any.
func (p *popFrom) run(c *engine.Call) (done bool, err error) {
	for i := p.first; i < p.first+p.keys; i++ {
		w, err := c.Write(c.Key(i), store.List)
		if err != nil {
			return false, err
		}
		if !w.Exists() {
			continue
		}
		c.Reply.Array(2)
		c.Reply.Bulk(c.Argv[i])
		if p.count == 0 {
			takeOne(c, &w, p.at)
			c.Effect(p.at.pop(), c.Argv[i])
			return true, nil
		}
		n := take(c, &w, p.at, p.count)
		if c.WantsEffects() {
			c.Effect(p.at.pop(), c.Argv[i], strconv.AppendInt(nil, int64(n), 10))
		}
		return true, nil
	}
	return false, nil
}

func (p *popFrom) orWait(c *engine.Call, deadline clock.Instant) error {
	done, err := p.run(c)
	if err != nil || done {
		return err
	}
	c.Block(engine.BlockOptions{
		Kind: session.BlockKeys, Keys: c.Argv[p.first : p.first+p.keys], Type: store.List, Deadline: deadline,
	})
	return nil
}
