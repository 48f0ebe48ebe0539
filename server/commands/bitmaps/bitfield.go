package bitmaps

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// BitField reads and writes integers.
var BitField = engine.Command{
	Spec: command.Spec{
		Name: "bitfield", Group: command.GroupBitmap, Since: "3.2.0",
		Complexity: "O(1) per operation",
		Summary:    "Reads and writes integers of any width within a string.",
		Arity:      -2,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Update|command.Access|command.VariableFlags).
				Note("What is done with the key depends on the operations."),
		},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("operation",
				getArg,
				command.Block("write",
					command.OneOf("overflow-block",
						command.Token("wrap", "WRAP"), command.Token("sat", "SAT"), command.Token("fail", "FAIL")).
						Tok("OVERFLOW").Opt(),
					command.OneOf("write-operation",
						command.Block("set-block", command.Str("encoding"), command.Int("offset"), command.Int("value")).
							Tok("SET"),
						command.Block("incrby-block", command.Str("encoding"), command.Int("offset"), command.Int("increment")).
							Tok("INCRBY")))).Many().Opt(),
		},
		FindKeys: bitFieldKeys,
	},
	Run: func(c *engine.Call) error { return bitField(c, false) },
}

// BitFieldRO reads integers.
var BitFieldRO = engine.Command{
	Spec: command.Spec{
		Name: "bitfield_ro", Group: command.GroupBitmap, Since: "6.0.0",
		Complexity: "O(1) per operation",
		Summary:    "Reads integers of any width within a string.",
		Arity:      -2,
		Flags:      command.Readonly | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), getArg.ManyTok().Opt()},
	},
	Run: func(c *engine.Call) error { return bitField(c, true) },
}

var getArg = command.Block("get-block", command.Str("encoding"), command.Int("offset")).Tok("GET")

// bitFieldKeys returns BITFIELD's key, flagged as read-only if the call has only GET and OVERFLOW operations.
func bitFieldKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	flags := command.RO | command.Access
	for i := 2; i < len(argv); i++ {
		left := len(argv) - i - 1
		switch {
		case command.IsToken(argv[i], "GET") && left >= 2:
			i += 2
		case command.IsToken(argv[i], "OVERFLOW") && left >= 1:
			i++
		default:
			return append(dst, command.KeyRef{Index: 1, Flags: command.RW | command.Access | command.Update}), nil
		}
	}
	return append(dst, command.KeyRef{Index: 1, Flags: flags}), nil
}

// operation is one GET, SET or INCRBY of a BITFIELD command.
type operation struct {
	field
	verb     verb
	value    int64
	overflow overflow
}

type verb uint8

const (
	reads verb = iota
	sets
	adds
)

// parse reads the operations from argument 2 on. end is the string length in bytes that the writing operations need, or
// 0 if none writes.
func parse(c *engine.Call) (ops []operation, end int, err error) {
	o := wraps
	for i := 2; i < len(c.Argv); {
		left := len(c.Argv) - i - 1
		op := operation{overflow: o}
		switch {
		case c.Is(i, "get") && left >= 2:
		case c.Is(i, "set") && left >= 3:
			op.verb = sets
		case c.Is(i, "incrby") && left >= 3:
			op.verb = adds
		case c.Is(i, "overflow") && left >= 1:
			i++
			switch {
			case c.Is(i, "wrap"):
				o = wraps
			case c.Is(i, "sat"):
				o = saturates
			case c.Is(i, "fail"):
				o = fails
			default:
				return nil, 0, errOverflow
			}
			i++
			continue
		default:
			return nil, 0, engine.ErrSyntax
		}
		if err := op.parse(c, c.Argv[i+1], c.Argv[i+2]); err != nil {
			return nil, 0, err
		}
		i += 3
		if op.verb != reads {
			if op.value, err = c.Int(i); err != nil {
				return nil, 0, err
			}
			i++
			end = max(end, op.end())
		}
		ops = append(ops, op)
	}
	return ops, end, nil
}

func bitField(c *engine.Call, readOnly bool) error {
	ops, end, err := parse(c)
	if err != nil {
		return err
	}
	if end == 0 {
		return readFields(c, ops)
	}
	if readOnly {
		return errReadOnly
	}
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	n := length(&w)
	if err := w.AffordPadding(end - n); err != nil {
		return err
	}
	grows := end > n
	if grows {
		n = end
		w.Bytes(n, n, n)
	}
	c.Reply.Array(len(ops))
	changes := 0
	for i := range ops {
		op := &ops[i]
		was := op.get(&w)
		if op.verb == reads {
			c.Reply.Int(int64(was))
			continue
		}
		v, fits := op.result(was)
		switch {
		case !fits && op.overflow == fails:
			c.Reply.Null()
			continue
		case op.verb == sets:
			c.Reply.Int(int64(was))
		default:
			c.Reply.Int(int64(v))
		}
		if v != was || grows {
			changes++
			from := int(op.at / 8)
			put(w.Bytes(n, from, op.end()), op.at%8, op.width, v)
		}
	}
	switch {
	case changes > 0:
		w.DoneMany(changes, configs.NotifyString, "setbit")
	case grows: // Every write overflowed, but the string grew, so the command must still be replicated.
		w.DoneMany(0, 0, "")
	default:
		w.Unshare()
	}
	return nil
}

// result returns the value that op writes to a field that holds was, and whether it fit without overflow.
func (op *operation) result(was uint64) (v uint64, fits bool) {
	if op.verb == sets {
		return op.add(uint64(op.value), 0, op.overflow)
	}
	return op.add(was, op.value, op.overflow)
}

func readFields(c *engine.Call, ops []operation) error {
	en, err := c.ReadTyped(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var scratch [20]byte
	b := text(en, &scratch)
	c.Reply.Array(len(ops))
	for i := range ops {
		c.Reply.Int(int64(ops[i].extend(get(b, ops[i].at, ops[i].width))))
	}
	return nil
}
