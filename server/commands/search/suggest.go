package search

import (
	"math"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search/schema"
	"valkey/store"
	"valkey/store/zsets"
)

// The commands for autocompletion. They operate on a key, not on an index.
var (
	SugAdd = suggesting("ft.sugadd", "Adds a suggestion, or changes its score.", -4, sugAdd,
		command.KeyAt(1, command.RW, command.Update), command.Write|command.DenyOOM,
		command.Str("string"), command.Dbl("score"), command.Token("incr", "INCR").Opt(),
		command.Str("payload").Tok("PAYLOAD").Opt())
	SugDel = suggesting("ft.sugdel", "Removes a suggestion.", 3, sugDel,
		command.KeyAt(1, command.RW, command.Delete), command.Write, command.Str("string"))
	SugLen = suggesting("ft.suglen", "Counts the suggestions.", 2, sugLen,
		command.KeyAt(1, command.RO, 0), command.Readonly)
	SugGet = suggesting("ft.sugget", "Returns the best suggestions that begin with a prefix.", -3, sugGet,
		command.KeyAt(1, command.RO, command.Access), command.Readonly,
		command.Str("prefix"), command.Token("fuzzy", "FUZZY").Opt(), command.Token("withscores", "WITHSCORES").Opt(),
		command.Token("withpayloads", "WITHPAYLOADS").Opt(), command.Int("count").Tok("MAX").Opt())
)

func suggesting(
	name, summary string, arity int, run engine.Handler, key command.KeySpec, flags command.Flag, args ...command.Arg,
) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: sinceAdded, Complexity: "O(log N + M) for N suggestions, of which M match",
			Summary: summary, Arity: arity, Flags: flags, Keys: []command.KeySpec{key},
			Args: append([]command.Arg{command.KeyArg("key", 0)}, args...),
		},
		Run: func(c *engine.Call) error { return coded(run(c)) },
	}
}

func sugAdd(c *engine.Call) error {
	args := arguments(c)
	s, increments := suggestion{text: args.Words[1]}, false
	var err error
	if s.score, err = strconv.ParseFloat(args.Words[2], 64); err != nil {
		return errSuggestionScore
	}
	for args.At = 3; args.More(); {
		switch {
		case args.Take("INCR"):
			increments = true
		case args.Take("PAYLOAD"):
			if s.payload, err = args.Next(); err != nil {
				return schema.ValueError("PAYLOAD", err)
			}
		default:
			return errUnexpected(args.Words[args.At])
		}
	}
	if s.text == "" || strings.Contains(s.text, suggestionBreak) {
		return errSuggestionText
	}
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	old, oldMember := findSuggestion(zsets.Of(w.Entry()), s.text)
	if increments {
		s.score += old.score
	}
	if s.payload == "" {
		s.payload = old.payload
	}
	if math.IsNaN(s.score) || math.IsInf(s.score, 0) {
		return errSuggestionScore
	}
	if member := s.member(); string(member) != string(oldMember) {
		edit := w.Edit(zsets.Kind{})
		zsets.Expect(edit, 1, len(member))
		at := zsets.Set{Value: edit.Value()}.Find(member)
		zsets.Put(edit, &at, member, 0)
		c.Effect([]byte("ZADD"), c.Argv[1], []byte("0"), member)
		if oldMember != nil {
			removeSuggestion(c, edit, oldMember)
		}
		w.Done(configs.NotifyZset, "zadd")
	}
	c.Reply.Int(int64(zsets.Of(w.Entry()).Len()))
	return nil
}

func removeSuggestion(c *engine.Call, edit *store.Edit, member []byte) {
	at := zsets.Set{Value: edit.Value()}.Find(member)
	zsets.Remove(edit, &at)
	c.Effect([]byte("ZREM"), c.Argv[1], member)
}

func sugDel(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	_, member := findSuggestion(zsets.Of(w.Entry()), string(c.Argv[2]))
	if member != nil {
		removeSuggestion(c, w.Edit(zsets.Kind{}), member)
		w.Done(configs.NotifyZset, "zrem")
	}
	c.Reply.Int(int64(oneIf(member != nil)))
	return nil
}

func readSuggestions(c *engine.Call) (zsets.Set, error) {
	en := c.Read(c.Key(1))
	if en.Exists() && en.Type() != store.ZSet {
		return zsets.Set{}, engine.ErrWrongType
	}
	return zsets.Of(en), nil
}

func sugLen(c *engine.Call) error {
	set, err := readSuggestions(c)
	if err == nil {
		c.Reply.Int(int64(set.Len()))
	}
	return err
}

func sugGet(c *engine.Call) (err error) {
	const defaultSuggestions = 5
	args, count := arguments(c), defaultSuggestions
	var fuzzy, scores, payloads bool
	for args.At = 2; args.More(); {
		switch {
		case args.Take("FUZZY"):
			fuzzy = true
		case args.Take("WITHSCORES"):
			scores = true
		case args.Take("WITHPAYLOADS"):
			payloads = true
		case args.Take("MAX"):
			if count, err = args.Int(); err != nil {
				return schema.ValueError("MAX", err)
			}
		default:
			return errUnexpected(args.Words[args.At])
		}
	}
	if len(args.Words[1]) > prefixBytesMax {
		return errLongPrefix
	}
	set, err := readSuggestions(c)
	if err != nil {
		return err
	}
	best := complete(set, args.Words[1], fuzzy, count)
	c.Reply.Array(len(best) * (1 + oneIf(scores) + oneIf(payloads)))
	for _, s := range best {
		c.Reply.BulkString(s.text)
		if scores {
			c.Reply.Double(s.score)
		}
		if payloads && s.payload == "" {
			c.Reply.Null()
		} else if payloads {
			c.Reply.BulkString(s.payload)
		}
	}
	return nil
}
