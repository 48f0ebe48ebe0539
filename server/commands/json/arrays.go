package json

import (
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// ArrAppend is JSON.ARRAPPEND.
var ArrAppend = engine.Command{
	Spec: command.Spec{
		Name: "json.arrappend", Since: since, Complexity: forValues, Summary: "Adds elements behind the arrays at a path.",
		Arity: -4, Flags: adds, Keys: firstKey(command.RW, command.Insert),
		Args: []command.Arg{keyArg, pathArg, valueArg.Many()},
	},
	Run: handler(0, func(c *call) error {
		return insert(c, "json.arrappend", c.Argv[3:], func(length int) int { return length })
	}),
}

// ArrInsert is JSON.ARRINSERT.
var ArrInsert = engine.Command{
	Spec: command.Spec{
		Name: "json.arrinsert", Since: since, Complexity: forValues,
		Summary: "Puts elements into the arrays at a path, before an index.",
		Arity:   -5, Flags: adds, Keys: firstKey(command.RW, command.Insert),
		Args: []command.Arg{keyArg, pathArg, command.Int("index"), valueArg.Many()},
	},
	Run: handler(0, arrInsert),
}

// ArrPop is JSON.ARRPOP.
var ArrPop = engine.Command{
	Spec: command.Spec{
		Name: "json.arrpop", Since: since, Complexity: forValues,
		Summary: "Removes and returns an element of each array at a path.",
		Arity:   -2, Flags: changes, Keys: firstKey(command.RW, command.Access|command.Delete),
		Args: []command.Arg{keyArg, command.Block("place", pathArg, command.Int("index").Opt()).Opt()},
	},
	Run: handler(4, arrPop),
}

// ArrTrim is JSON.ARRTRIM.
var ArrTrim = engine.Command{
	Spec: command.Spec{
		Name: "json.arrtrim", Since: since, Complexity: forValues, Summary: "Keeps a range of each array at a path.",
		Arity: 5, Flags: changes, Keys: firstKey(command.RW, command.Delete),
		Args: []command.Arg{keyArg, pathArg, command.Int("start"), command.Int("stop")},
	},
	Run: handler(0, arrTrim),
}

// ArrIndex is JSON.ARRINDEX.
var ArrIndex = engine.Command{
	Spec: command.Spec{
		Name: "json.arrindex", Since: since, Complexity: forBytes, Summary: "Finds a value in the arrays at a path.",
		Arity: -4, Flags: reads, Keys: firstKey(command.RO, command.Access),
		Args: []command.Arg{
			keyArg, pathArg, valueArg, command.Block("range", command.Int("start"), command.Int("end").Opt()).Opt(),
		},
	},
	Run: handler(6, arrIndex),
}

func arrInsert(c *call) error {
	index, err := c.intAt(3, 0)
	if err != nil {
		return err
	}
	return insert(c, "json.arrinsert", c.Argv[4:], func(length int) int { return fromEnd(index, length) })
}

// fromEnd converts a negative index into one counted from the start of an array of the given length. In an empty array,
// every negative index means 0.
func fromEnd(index, length int) int {
	switch {
	case index >= 0:
		return index
	case length == 0:
		return 0
	}
	return length + index
}

// insert parses texts as JSON values and inserts them into each array at the path. indexIn returns the insertion index
// for an array of a given length.
func insert(c *call, event string, texts [][]byte, indexIn func(length int) int) error {
	hits, err := c.targets(c.Argv[2], arrays)
	if err != nil {
		return err
	}
	elements, err := c.parser.ParseAll(texts, c.depthMax())
	if err != nil {
		return parseError(err)
	}
	copies := c.measure(hits, arrays, func(v json.Value) int { return v.Len() + len(texts) })
	if err := c.admit(elements, copies); err != nil {
		return err
	}
	for _, n := range c.numbers {
		if length := n - len(texts); n != wrongType && uint(indexIn(length)) > uint(length) {
			return path.ErrBounds
		}
	}
	c.change(func(trail json.Trail, n int) { c.editor.Insert(c.edit(), trail, indexIn(n-len(texts)), elements) })
	c.done(event)
	c.replyChanged()
	return nil
}

func arrPop(c *call) error {
	index, err := c.intAt(3, -1)
	if err != nil {
		return err
	}
	hits, err := c.targets(c.pathAt(2), arrays)
	if err != nil {
		return err
	}
	ends := make([]int, 0, 8) // ends holds the offset in c.text at which each popped element ends.
	for _, v := range hits {
		at := wrongType
		if arrays.has(v) && v.Len() > 0 {
			at = min(max(fromEnd(index, v.Len()), 0), v.Len()-1)
			element, _ := v.Index(at)
			c.text = element.AppendJSON(c.text)
		}
		c.numbers, ends = append(c.numbers, at), append(ends, len(c.text))
	}
	c.change(func(trail json.Trail, at int) { c.editor.Remove(c.edit(), trail, at, at+1) })
	c.done("json.arrpop")
	switch c.numbers = append(c.numbers[:0], ends...); {
	case !c.path.Legacy():
		c.replyTexts()
	case len(c.text) == 0:
		c.Reply.Null()
	case c.redis: // For a legacy path, RedisJSON replies with the last element popped.
		ends = slices.Compact(slices.Insert(ends, 0, 0))
		c.Reply.Bulk(c.text[ends[len(ends)-2]:])
	default:
		c.Reply.Bulk(c.text[:ends[slices.IndexFunc(ends, func(end int) bool { return end > 0 })]])
	}
	return nil
}

// intsAt parses the optional integer arguments at i and i+1. A missing one is 0.
func (c *call) intsAt(i int) (first, second int, err error) {
	if first, err = c.intAt(i, 0); err == nil {
		second, err = c.intAt(i+1, 0)
	}
	return first, second, err
}

// arrTrim implements JSON.ARRTRIM. valkey-json does not count negative indexes from the end: a negative start is 0, and
// a negative stop keeps nothing.
func arrTrim(c *call) error {
	start, stop, err := c.intsAt(3)
	if err != nil {
		return err
	}
	hits, err := c.targets(c.Argv[2], arrays)
	if err != nil {
		return err
	}
	kept := func(length int) (from, to int) {
		if c.redis {
			return redisTrim(start, stop, length)
		}
		to = max(min(stop, length-1), -1) + 1
		return min(max(start, 0), to), to
	}
	c.measure(hits, arrays, json.Value.Len)
	c.change(func(trail json.Trail, length int) {
		from, to := kept(length)
		c.editor.Remove(c.edit(), trail, to, length)
		c.editor.Remove(c.edit(), trail, 0, from)
	})
	fromBack := c.redis && min(start, stop) < 0
	if fromBack {
		c.suggest(engine.WrongIfOurs)
	}
	c.byResult = c.byResult || fromBack && len(hits) > 1
	c.done("json.arrtrim")
	if fromBack && !c.byResult && len(hits) == 1 && c.numbers[0] != wrongType {
		from, to := kept(c.numbers[0])
		c.Effect(c.Argv[0], c.Argv[1], c.Argv[2], []byte(strconv.Itoa(from)), []byte(strconv.Itoa(to-1)))
	}
	for i, length := range c.numbers {
		if length != wrongType {
			from, to := kept(length)
			c.numbers[i] = to - from
		}
	}
	c.replyChanged()
	return nil
}

// arrIndex implements JSON.ARRINDEX. It searches from start up to, but not including, end. An end of 0, or in
// valkey-json also -1, means the end of the array. In RedisJSON an integer never equals a floating-point number.
func arrIndex(c *call) error {
	start, end, err := c.intsAt(4)
	if err != nil {
		return err
	}
	hits, err := c.lookUp(1)
	if err == nil {
		err = c.expect(hits, arrays)
	}
	if err != nil {
		return err
	}
	wanted, err := c.parse(c.Argv[3])
	if err != nil {
		return err
	}
	c.measure(hits, arrays, func(v json.Value) int {
		from, to := start, end
		if c.redis {
			from, to = redisSearched(start, end, v.Len())
		} else if end == 0 || end == -1 {
			to = v.Len()
		}
		for i, element := range v.Elements {
			if i >= to {
				break
			}
			if i >= from && json.Equal(element, wanted) && (!c.redis || element.Type() == wanted.Type()) {
				return i
			}
		}
		return -1
	})
	c.replyNumbers()
	return nil
}
