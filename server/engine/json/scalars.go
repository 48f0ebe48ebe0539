package json

import (
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// The commands that compute.
var (
	NumIncrBy = computing("json.numincrby", "Adds to the numbers at a path.", (*call).sum)
	NumMultBy = computing("json.nummultby", "Multiplies the numbers at a path.", (*call).product)
)

// Toggle is JSON.TOGGLE.
var Toggle = engine.Command{
	Spec: command.Spec{
		Name: "json.toggle", Since: since, Complexity: forValues, Summary: "Inverts the booleans at a path.",
		Arity: -2, Flags: adds, Keys: firstKey(command.RW, command.Access|command.Update), Args: keyAndPath,
	},
	Run: handler(3, toggle),
}

// StrAppend is JSON.STRAPPEND.
var StrAppend = engine.Command{
	Spec: command.Spec{
		Name: "json.strappend", Since: since, Complexity: forValues, Summary: "Appends to the strings at a path.",
		Arity: -3, Flags: adds, Keys: firstKey(command.RW, command.Insert),
		Args: []command.Arg{keyArg, pathArg.Opt(), valueArg},
	},
	Run: handler(4, strAppend),
}

// operation returns the value to store, and the number to reply.
type operation func(c *call, a, b json.Value) (json.Value, float64, error)

func computing(name, summary string, op operation) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: since, Complexity: forValues, Summary: summary,
			Arity: 4, Flags: changes, Keys: firstKey(command.RW, command.Access|command.Update),
			Args: []command.Arg{keyArg, pathArg, command.Dbl("number")},
		},
		Run: handler(0, func(c *call) error { return compute(c, name, op) }),
	}
}

// compute replies an array as text, or for a legacy path the last result.
func compute(c *call, event string, op operation) error {
	operand, err := c.parse(c.Argv[3])
	if err != nil || !numbers.has(operand) {
		return errValueNotNumber
	}
	hits, err := c.targets(c.Argv[2], numbers)
	if err != nil {
		return err
	}
	var result float64
	c.text = append(c.text, '[')
	for i, v := range hits {
		if i > 0 {
			c.text = append(c.text, ',')
		}
		if !numbers.has(v) {
			c.text, c.numbers = append(c.text, "null"...), append(c.numbers, wrongType)
			continue
		}
		if v, result, err = op(c, v, operand); err != nil {
			return err
		}
		c.text, c.numbers = json.AppendFloat(c.text, result), append(c.numbers, len(c.values))
		c.values = append(c.values, v)
	}
	c.change(func(trail json.Trail, i int) { c.editor.Set(c.edit(), trail, c.values[i]) })
	c.done(event)
	if c.text = append(c.text, ']'); c.path.Legacy() {
		c.text = json.AppendFloat(c.text[:0], result)
	}
	c.Reply.Bulk(c.text)
	return nil
}

// sum is exact for integers, as long as it fits 64 bits.
func (c *call) sum(a, b json.Value) (json.Value, float64, error) {
	if a.Type() == json.Integer && b.Type() == json.Integer {
		if n := a.Int() + b.Int(); n > a.Int() == (b.Int() > 0) {
			return c.parser.Int(n), float64(n), nil
		}
	}
	f := a.Float() + b.Float()
	if !isFinite(f) {
		return json.Value{}, 0, errSum
	}
	return c.parser.Float(f), f, nil
}

// product is computed in doubles, and stored as an integer if it is one.
func (c *call) product(a, b json.Value) (json.Value, float64, error) {
	switch f := a.Float() * b.Float(); {
	case !isFinite(f):
		return json.Value{}, 0, errProduct
	case f == math.Trunc(f) && -(1<<63) <= f && f < 1<<63:
		return c.parser.Int(int64(f)), f, nil
	default:
		return c.parser.Float(f), f, nil
	}
}

func isFinite(f float64) bool { return !math.IsInf(f, 0) && !math.IsNaN(f) }

func toggle(c *call) error {
	if err := c.openDocument(); err != nil {
		return err
	}
	c.path.Reset(c.pathAt(2))
	hits, err := c.find(path.ToChange, c.document())
	if err == nil {
		err = c.expect(hits, booleans)
	}
	if err != nil {
		return err
	}
	c.measure(hits, booleans, func(v json.Value) int {
		if v.Bool() {
			return 0
		}
		return 1
	})
	c.change(func(trail json.Trail, now int) { c.editor.Set(c.edit(), trail, json.Boolean(now == 1)) })
	c.done("json.toggle")
	if c.path.Legacy() {
		c.Reply.BulkString(strconv.FormatBool(c.firstNumber() == 1))
	} else {
		c.replyNumbers()
	}
	return nil
}

func strAppend(c *call) error {
	at := root
	if len(c.Argv) == 4 {
		at = c.Argv[2]
	}
	hits, err := c.targets(at, strings)
	if err != nil {
		return err
	}
	more, err := c.parse(c.Argv[len(c.Argv)-1])
	if err != nil {
		return err
	}
	if !strings.has(more) {
		return errValueNotString
	}
	copies := c.measure(hits, strings, func(v json.Value) int { return v.Len() + more.Len() })
	if err := c.afford(c.document().Bytes(), copies*more.Len()); err != nil {
		return err
	}
	c.change(func(trail json.Trail, _ int) { c.editor.Extend(c.edit(), trail, more) })
	c.done("json.strappend")
	if c.path.Legacy() { // it gets the last length
		slices.Reverse(c.numbers)
	}
	c.replyNumbers()
	return nil
}
