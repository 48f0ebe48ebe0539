package bitmaps

import (
	"bytes"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// BitOp combines strings.
var BitOp = engine.Command{
	Spec: command.Spec{
		Name: "bitop", Group: command.GroupBitmap, Since: "2.6.0",
		Complexity: "O(N) for N bytes in all strings",
		Summary:    "Combines strings bit by bit and stores the result.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(2, command.OW, command.Update), command.KeyRange(3, -1, 1, command.RO, command.Access),
		},
		Args: []command.Arg{
			command.OneOf("operation",
				command.Token("and", "AND"), command.Token("or", "OR"), command.Token("xor", "XOR"), command.Token("not", "NOT"),
				command.Token("diff", "DIFF").From("8.2.0"), command.Token("diff1", "DIFF1").From("8.2.0"),
				command.Token("andor", "ANDOR").From("8.2.0"), command.Token("one", "ONE").From("8.2.0")),
			command.KeyArg("destkey", 0), command.KeyArg("key", 1).Many(),
		},
	},
	Run: bitOp,
}

// stretch is the chunk size in bytes. BITOP combines one chunk of all sources before it moves on, so that the chunk of
// the result stays in the CPU cache.
const stretch = 32 << 10

// operator is how BITOP combines its sources.
type operator uint8

// The operators. opDiff and those after it come from Redis 8.2, and are replicated as a SET of the result.
const (
	opAnd operator = iota
	opOr
	opXor
	opNot
	opDiff  // bits of the first source that no other has
	opDiff1 // bits of the other sources that the first source lacks
	opAndOr // bits of the first source that at least one other has
	opOne   // bits that exactly one source has
)

var operatorNames = []string{"and", "or", "xor", "not", "diff", "diff1", "andor", "one"}

func parseOperator(c *engine.Call) (operator, error) {
	i := slices.IndexFunc(operatorNames, func(name string) bool { return c.Is(1, name) })
	switch op, sources := operator(i), len(c.Argv)-3; {
	case i < 0:
		return op, engine.ErrSyntax
	case op == opNot && sources != 1:
		return op, errNot
	case op >= opDiff && op != opOne && sources < 2:
		return op, errTwoSources(operatorNames[i])
	default:
		return op, nil
	}
}

func bitOp(c *engine.Call) error {
	op, err := parseOperator(c)
	if err != nil {
		return err
	}
	sources, longest := make([][]byte, len(c.Argv)-3), 0
	for i := range sources {
		en, err := c.ReadTyped(c.Key(i+3), store.String)
		if err != nil {
			return err
		}
		var digits *[20]byte
		if en.Exists() && en.Encoding() == store.Int {
			digits = new([20]byte)
		}
		sources[i] = text(en, digits)
		longest = max(longest, len(sources[i]))
	}
	w := c.WriteAny(c.Key(2))
	onto := slices.ContainsFunc(c.Argv[3:], func(key []byte) bool { return bytes.Equal(key, c.Argv[2]) })
	existed := w.Exists()
	w.ResultText(longest, onto, func(dst []byte) {
		var scratch []byte
		if op == opOne {
			scratch = make([]byte, 2*min(stretch, longest))
		}
		for from := 0; from < longest; from += stretch {
			op.combine(window{dst[from:min(from+stretch, longest)], from}, sources, scratch)
		}
	}, configs.NotifyString, "set")
	switch {
	case op < opDiff:
	case longest > 0:
		c.Effect(wordSet, c.Argv[2], text(w.Entry(), new([20]byte)))
	case existed:
		c.Effect(wordDel, c.Argv[2])
	}
	c.Reply.Int(int64(longest))
	return nil
}

var wordSet, wordDel = []byte("SET"), []byte("DEL")

// window is one chunk of BITOP's result. from is the chunk's byte offset in the result.
type window struct {
	bytes []byte
	from  int
}

// of returns the part of src that overlaps the window, which is shorter than the window if src ends early.
func (w window) of(src []byte) []byte {
	src = src[min(w.from, len(src)):]
	return src[:min(len(w.bytes), len(src))]
}

// fold fills the window from the first source, and combines the other sources into it.
func (w window) fold(sources [][]byte, combine func(dst, src []byte)) {
	clear(w.bytes[copy(w.bytes, w.of(sources[0])):])
	for _, src := range sources[1:] {
		combine(w.bytes, w.of(src))
	}
}

// combine computes the window w of the result. opOne needs scratch to be twice as long as the window.
func (op operator) combine(w window, sources [][]byte, scratch []byte) {
	first := w.of(sources[0])
	switch op {
	case opAnd:
		w.fold(sources, bits.And)
	case opOr:
		w.fold(sources, bits.Or)
	case opXor:
		w.fold(sources, bits.Xor)
	case opNot:
		w.fold(sources, nil)
		bits.Not(w.bytes)
	case opDiff:
		w.fold(sources[1:], bits.Or)
		bits.Not(w.bytes)
		bits.And(w.bytes, first)
	case opDiff1:
		w.fold(sources, bits.Or)
		bits.Xor(w.bytes, first)
	case opAndOr:
		w.fold(sources[1:], bits.Or)
		bits.And(w.bytes, first)
	case opOne:
		twice, again := scratch[:len(w.bytes)], scratch[len(w.bytes):]
		clear(twice)
		w.fold(sources, func(seen, src []byte) {
			both := again[:copy(again, src)]
			bits.And(both, seen[:len(both)])
			bits.Or(twice, both)
			bits.Or(seen, src)
		})
		bits.Xor(w.bytes, twice)
	}
}
