package json

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// The commands that describe the values at a path.
var (
	Type    = reading("json.type", "Returns the types of the values at a path.", command.Access, typeNames)
	Resp    = reading("json.resp", "Returns the values at a path as nested replies.", command.Access, asReplies)
	ObjKeys = reading("json.objkeys", "Returns the names in the objects at a path.", command.Access, objKeys)
	ObjLen  = reading("json.objlen", "Counts the members of the objects at a path.", 0, lengthsOf(objects))
	ArrLen  = reading("json.arrlen", "Counts the elements of the arrays at a path.", 0, lengthsOf(arrays))
	StrLen  = reading("json.strlen", "Counts the bytes of the strings at a path.", 0, lengthsOf(strings))
)

func reading(name, summary string, use command.KeyFlag, run func(*call) error) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: since, Complexity: forValues, Summary: summary,
			Arity: -2, Flags: reads, Keys: firstKey(command.RO, use), Args: keyAndPath,
		},
		Run: handler(3, run),
	}
}

// replyEach writes an array with one reply per hit or, for a legacy path, only the reply for the first hit.
func (c *call) replyEach(hits []json.Value, reply func(*call, json.Value)) {
	if c.path.Legacy() {
		hits = hits[:1]
	} else {
		c.Reply.Array(len(hits))
	}
	for _, v := range hits {
		reply(c, v)
	}
}

func typeNames(c *call) error {
	hits, err := c.lookUp(1)
	if err != nil && !isAbsence(err) {
		return err
	}
	if c.typed() {
		c.Reply.Array(1)
	}
	if err != nil {
		c.Reply.Null()
		return nil
	}
	c.replyEach(hits, func(c *call, v json.Value) {
		if c.redis {
			c.Reply.BulkString(v.Type().String())
		} else {
			c.Reply.Simple(v.Type().String())
		}
	})
	return nil
}

func lengthsOf(want types) func(*call) error {
	return func(c *call) error {
		hits, err := c.lookUp(1)
		if err == nil {
			err = c.expect(hits, want)
		}
		if err != nil {
			noObject := c.redis && want.first == json.Object && errors.Is(err, path.ErrMissing)
			return c.nullUnlessJSONPath(noObject || errors.Is(err, errNoKey), err)
		}
		c.measure(hits, want, json.Value.Len)
		c.replyNumbers()
		return nil
	}
}

func objKeys(c *call) error {
	hits, err := c.lookUp(1)
	if err == nil {
		err = c.expect(hits, objects)
	}
	if err != nil {
		return c.nullUnlessJSONPath(isAbsence(err), err)
	}
	hasNames := func(v json.Value) bool { return objects.has(v) && v.Len() > 0 }
	if c.path.Legacy() {
		hits = hits[max(slices.IndexFunc(hits, hasNames), 0):]
	}
	c.replyEach(hits, func(c *call, v json.Value) {
		switch {
		case objects.has(v):
			c.Reply.Array(v.Len())
			for name := range v.Members {
				c.Reply.Bulk(name)
			}
		case c.redis:
			c.Reply.Null()
		default:
			c.Reply.Array(0)
		}
	})
	return nil
}

func asReplies(c *call) error {
	hits, err := c.lookUp(1)
	if err != nil {
		return c.nullIfNoKey(err)
	}
	c.replyEach(hits, (*call).replyValue)
	return nil
}

func (c *call) replyValue(v json.Value) {
	switch v.Type() {
	case json.Null:
		c.Reply.Null()
	case json.Bool:
		c.Reply.Simple(strconv.FormatBool(v.Bool()))
	case json.Integer:
		c.Reply.Int(v.Int())
	case json.Number:
		if c.typed() {
			c.Reply.Double(v.Float())
			return
		}
		c.text = appendShortest(c.text[:0], v.Float())
		c.Reply.Bulk(c.text)
	case json.String:
		c.Reply.Bulk(v.Text(&c.text))
	case json.Array:
		c.Reply.Array(1 + v.Len())
		c.Reply.Simple("[")
		for _, element := range v.Elements {
			c.replyValue(element)
		}
	case json.Object:
		c.replyObject(v)
	}
}

// replyObject writes an object for JSON.RESP. valkey-json wraps each name and value in a separate array, whereas
// RedisJSON lists them flat.
func (c *call) replyObject(v json.Value) {
	if c.redis {
		c.Reply.Array(1 + 2*v.Len())
	} else {
		c.Reply.Array(1 + v.Len())
	}
	c.Reply.Simple("{")
	for name, member := range v.Members {
		if !c.redis {
			c.Reply.Array(2)
		}
		c.Reply.Bulk(name)
		c.replyValue(member)
	}
}

// appendShortest writes a double into an empty buffer as JSON.RESP does: 2.0, 0.000001, 1e-7, 1.5e21.
func appendShortest(b []byte, f float64) []byte {
	if size := math.Abs(f); f == 0 || 1e-6 <= size && size < 1e21 {
		if b = strconv.AppendFloat(b, f, 'f', -1, 64); bytes.IndexByte(b, '.') < 0 {
			b = append(b, ".0"...)
		}
		return b
	}
	b = strconv.AppendFloat(b, f, 'e', -1, 64)
	at := bytes.IndexByte(b, 'e') + 1
	if exponent, err := strconv.Atoi(string(b[at:])); err == nil { // An infinity has no exponent.
		b = strconv.AppendInt(b[:at], int64(exponent), 10)
	}
	return b
}
