package strings

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"

	"github.com/zeebo/xxh3"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
)

// comparisonAt returns the comparison that argument i names: IFEQ, IFNE, IFDEQ or IFDNE. For any other word it returns
// always.
func comparisonAt(c *engine.Call, i int) condition {
	switch {
	case c.Is(i, "ifeq"):
		return ifEqual
	case c.Is(i, "ifne"):
		return ifUnequal
	case c.Is(i, "ifdeq"):
		return ifDigestEqual
	case c.Is(i, "ifdne"):
		return ifDigestUnequal
	}
	return always
}

// redisComparisons declares the comparisons that Redis 8.4 has besides IFEQ.
var redisComparisons = []command.Arg{
	command.Str("ifne-value").Tok("IFNE").From("8.4.0"),
	command.Str("ifdeq-digest").Tok("IFDEQ").From("8.4.0"),
	command.Str("ifdne-digest").Tok("IFDNE").From("8.4.0"),
}

// compare reports whether the comparison cond holds between the string found, which must exist, and operand.
func (cond condition) compare(found store.Entry, operand []byte) (bool, error) {
	var scratch [20]byte
	if cond == ifEqual || cond == ifUnequal {
		return bytes.Equal(found.Bytes(&scratch), operand) == (cond == ifEqual), nil
	}
	if len(operand) != digestLen {
		return false, errDigest
	}
	digest := digestOf(found)
	return session.EqualFold(operand, string(digest[:])) == (cond == ifDigestEqual), nil
}

const digestLen = 16

// digestOf is the XXH3 of a string, in hexadecimal digits.
func digestOf(en store.Entry) (digits [digestLen]byte) {
	var scratch [20]byte
	var sum [8]byte
	binary.BigEndian.PutUint64(sum[:], xxh3.Hash(en.Bytes(&scratch)))
	hex.Encode(digits[:], sum[:])
	return digits
}

// Digest returns the hash of a string, which IFDEQ and IFDNE compare against. It is a Redis command.
var Digest = engine.Command{
	Spec: command.Spec{
		Name: "digest", Group: command.GroupString, Since: "8.4.0",
		Complexity: "O(N) for a string of N bytes",
		Summary:    "Returns the XXH3 hash of a string, in hexadecimal digits.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: func(c *engine.Call) error {
		en, err := c.ReadTyped(c.Key(1), store.String)
		switch {
		case err != nil:
			return err
		case en.Exists():
			digest := digestOf(en)
			c.Reply.Bulk(digest[:])
		default:
			c.Reply.Null()
		}
		return nil
	},
}

// DelEx removes a key, optionally under a condition. It is a Redis command, and is replicated as DEL.
var DelEx = engine.Command{
	Spec: command.Spec{
		Name: "delex", Group: command.GroupString, Since: "8.4.0",
		Complexity: "O(1), and O(N) for the digest of N bytes",
		Summary:    "Removes a key, if its string or the digest of that compares as asked.",
		Arity:      -2,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete|command.VariableFlags)},
		FindKeys:   findDelExKeys,
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("condition", append([]command.Arg{command.Str("ifeq-value").Tok("IFEQ")}, redisComparisons...)...).
				Opt(),
		},
	},
	Run: delEx,
}

func findDelExKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	flags := command.RM | command.Delete
	if len(argv) > 2 {
		flags = command.RW | command.Delete
	}
	return append(dst, command.KeyRef{Index: 1, Flags: flags}), nil
}

func delEx(c *engine.Call) (err error) {
	if len(c.Argv) != 2 && len(c.Argv) != 4 {
		return session.ErrArity(c.Cmd)
	}
	w := c.WriteAny(c.Key(1))
	holds := w.Exists()
	if holds && len(c.Argv) == 4 {
		switch cond := comparisonAt(c, 2); {
		case w.Entry().Type() != store.String:
			return errDelExType
		case cond == always:
			return errDelExCondition
		default:
			if holds, err = cond.compare(w.Entry(), c.Argv[3]); err != nil {
				return err
			}
		}
	}
	if !holds {
		c.Reply.Int(0)
		return nil
	}
	w.Remove()
	c.Reply.Int(1)
	return nil
}
