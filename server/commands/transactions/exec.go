package transactions

import (
	"bytes"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// Exec is the command EXEC.
var Exec = engine.Command{
	Spec: command.Spec{
		Name: "exec", Group: command.GroupTransactions, Since: "1.2.0",
		Complexity: "As that of the queued commands, and O(N) for N conditions",
		Summary:    "Runs the queued commands as one transaction, if all conditions hold.",
		Arity:      -1,
		Flags: command.NoScript | command.Loading | command.Stale | command.SkipCommandlog | command.Yields |
			command.NoMandatoryKeys,
		Keys:     []command.KeySpec{command.KeyUnknown(command.RO, command.Access).Note("Each condition names a key.")},
		FindKeys: findConditionKeys,
		Args: []command.Arg{command.OneOf("condition",
			command.Block("ifeq", command.KeyArg("key", 0), command.Str("value")).Tok("IFEQ"),
			command.Block("ifne", command.KeyArg("key", 0), command.Str("value")).Tok("IFNE"),
			command.KeyArg("nonexisting-key", 0).Tok("NX"),
			command.KeyArg("existing-key", 0).Tok("XX"),
		).Many().Opt().From("9.2.0")},
		History: []command.Change{{Version: "9.2.0", Text: "Knows `IFEQ`, `IFNE`, `NX` and `XX`."}},
	},
	Run: func(c *engine.Call) error { return c.Exec(conditionsHold) },
}

// The number of arguments in one condition of EXEC: NX or XX with a key, and IFEQ or IFNE with a key and a value.
const (
	existenceWords  = 2
	comparisonWords = 3
)

// conditionWords returns the number of arguments in the condition at the start of argv, or 0 if there is no complete
// condition.
func conditionWords(argv [][]byte) (n int) {
	switch {
	case command.IsToken(argv[0], "IFEQ"), command.IsToken(argv[0], "IFNE"):
		n = comparisonWords
	case command.IsToken(argv[0], "NX"), command.IsToken(argv[0], "XX"):
		n = existenceWords
	}
	if n > len(argv) {
		return 0
	}
	return n
}

func findConditionKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	for i, n := 1, 0; i < len(argv); i += n {
		if n = conditionWords(argv[i:]); n == 0 {
			return dst, command.ErrKeys
		}
		dst = append(dst, command.KeyRef{Index: i + 1, Flags: command.RO | command.Access})
	}
	return dst, nil
}

// conditionsHold reports whether all of EXEC's conditions hold. It parses them all before it reads any key, because ACL
// checks and cluster routing see no keys in a malformed call.
func conditionsHold(c *engine.Call) (bool, error) {
	var space [4]command.KeyRef
	keys, err := findConditionKeys(c.Argv, space[:0])
	if err != nil {
		return false, errCondition
	}
	for _, k := range keys {
		if holds, err := conditionHolds(c, k.Index); !holds {
			return false, err
		}
	}
	return true, nil
}

// conditionHolds evaluates the condition whose key is argument i.
func conditionHolds(c *engine.Call, i int) (bool, error) {
	en := c.Peek(c.Key(i))
	switch {
	case !en.Exists():
		return c.Is(i-1, "nx") || c.Is(i-1, "ifne"), nil
	case conditionWords(c.Argv[i-1:]) == existenceWords:
		return c.Is(i-1, "xx"), nil
	case en.Type() != store.String:
		return false, engine.ErrWrongType
	}
	var scratch [20]byte
	return bytes.Equal(en.Bytes(&scratch), c.Argv[i+1]) == c.Is(i-1, "ifeq"), nil
}
