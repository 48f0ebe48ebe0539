package json

import (
	"math"
	"math/big"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// The arithmetic commands.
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

// operation computes the new value to store from the current value a and the command's operand b.
type operation func(c *call, a, b json.Value) (json.Value, error)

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

func compute(c *call, event string, op operation) error {
	operand, err := c.parse(c.Argv[3])
	if err != nil || !numbers.has(operand) {
		return errValueNotNumber
	}
	hits, err := c.targets(c.Argv[2], numbers)
	if err != nil {
		return err
	}
	for _, v := range hits {
		if !numbers.has(v) {
			c.numbers = append(c.numbers, wrongType)
			continue
		}
		result, err := op(c, v, operand)
		if err != nil {
			return err
		}
		c.checkNumber(result, op, v, operand)
		c.numbers, c.values = append(c.numbers, len(c.values)), append(c.values, result)
	}
	c.change(func(trail json.Trail, i int) { c.editor.Set(c.edit(), trail, c.values[i]) })
	c.done(event)
	if c.typed() {
		c.replyTypedResults()
	} else {
		c.replyResults()
	}
	return nil
}

// replyResults replies with the stored results as a JSON array in text form or, for a legacy path, with only the last
// result.
func (c *call) replyResults() {
	if c.path.Legacy() {
		c.text = c.values[len(c.values)-1].AppendJSON(c.text)
		c.Reply.Bulk(c.text)
		return
	}
	c.text = append(c.text, '[')
	for at, i := range c.numbers {
		if at > 0 {
			c.text = append(c.text, ',')
		}
		if i == wrongType {
			c.text = append(c.text, "null"...)
		} else {
			c.text = c.values[i].AppendJSON(c.text)
		}
	}
	c.text = append(c.text, ']')
	c.Reply.Bulk(c.text)
}

func (c *call) replyTypedResults() {
	c.Reply.Array(len(c.numbers))
	for _, i := range c.numbers {
		switch {
		case i == wrongType:
			c.Reply.Null()
		case c.values[i].Type() == json.Integer:
			c.Reply.Int(c.values[i].Int())
		default:
			c.Reply.Double(c.values[i].Float())
		}
	}
}

// sum adds a and b. The sum of two integers is exact as long as it fits into 64 bits.
func (c *call) sum(a, b json.Value) (json.Value, error) {
	if a.Type() == json.Integer && b.Type() == json.Integer {
		if n := a.Int() + b.Int(); n > a.Int() == (b.Int() > 0) {
			return c.parser.Int(n), nil
		}
	}
	f := a.Float() + b.Float()
	if !isFinite(f) {
		return json.Value{}, errSum
	}
	if c.meaning == engine.MeansRedis {
		return c.redisFloat(f)
	}
	return c.parser.Float(f), nil
}

// product multiplies a and b as doubles, and stores a whole result as an integer. For a client's command, the product
// of two integers is exact as long as it fits into 64 bits. A replayed command with valkey-json's semantics gets the
// rounded product, as in that module.
func (c *call) product(a, b json.Value) (json.Value, error) {
	const exactMax = 1 << 53
	f := a.Float() * b.Float()
	exact := c.redis || !c.Replayed()
	integers := a.Type() == json.Integer && b.Type() == json.Integer
	if exact && math.Abs(f) >= exactMax && integers {
		if n := new(big.Int).Mul(big.NewInt(a.Int()), big.NewInt(b.Int())); n.IsInt64() {
			c.byResult = true
			return c.parser.Int(n.Int64()), nil
		}
	}
	switch {
	case !isFinite(f):
		return json.Value{}, errProduct
	case c.meaning == engine.MeansRedis && (!integers || math.Abs(f) >= exactMax):
		return c.redisFloat(f)
	case f == math.Trunc(f) && -(1<<63) <= f && f < 1<<63:
		return c.parser.Int(int64(f)), nil
	}
	return c.parser.Float(f), nil
}

func isFinite(f float64) bool { return !math.IsInf(f, 0) && !math.IsNaN(f) }

func toggle(c *call) error {
	if err := c.openDocument(); err != nil {
		return err
	}
	c.compile(c.pathAt(2))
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
		if c.redis { // For a legacy path, RedisJSON replies with the last value.
			slices.Reverse(c.numbers)
		}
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
	if c.path.Legacy() { // A legacy path gets the length of the last string.
		slices.Reverse(c.numbers)
	}
	c.replyNumbers()
	return nil
}
