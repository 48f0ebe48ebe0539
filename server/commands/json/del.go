package json

import (
	"cmp"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// The commands that delete or clear values.
var (
	Del    = removing("json.del", "Deletes the values at a path, or the key.", del)
	Forget = removing("json.forget", "Is JSON.DEL.", del)
	Clear  = removing("json.clear", "Makes the values at a path empty, zero or false.", clearValues)
)

func removing(name, summary string, run func(*call) error) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Since: since, Complexity: forValues, Summary: summary,
			Arity: -2, Flags: changes, Keys: firstKey(command.RW, command.Delete), Args: keyAndPath,
		},
		Run: handler(3, run),
	}
}

func del(c *call) error {
	n, err := c.delete(c.pathAt(2))
	if err != nil && !isAbsence(err) {
		return err
	}
	c.Reply.Int(int64(n))
	return nil
}

func (c *call) delete(text []byte) (n int, err error) {
	if err := c.openDocument(); err != nil {
		return 0, err
	}
	if path.IsRoot(text) {
		c.deleteKey()
		return 1, nil
	}
	c.compile(text)
	hits, err := c.search(path.ToDelete, c.document())
	if err != nil || len(hits) == 0 && c.path.Legacy() {
		return 0, err
	}
	for _, trail := range innermostFirst(c.finder.Trails()) {
		if c.editor.Delete(c.edit(), trail) {
			n++
		}
	}
	if c.redis && n > 1 {
		n = len(outermost(c.finder.Trails()))
	}
	if c.redis && n > 0 && c.isEmptied() {
		c.suggest(engine.WrongIfOurs)
		c.deleteKey() // RedisJSON deletes the key when a deletion leaves its document empty.
		c.Effect(c.Argv[0], c.Argv[1])
		return n, nil
	}
	c.doneDeleting("json.del")
	return n, nil
}

func (c *call) isEmptied() bool { return c.document().Type().Container() && c.document().Len() == 0 }

func (c *call) deleteKey() {
	c.write.Delete()
	c.write.Done(configs.NotifyGeneric, "json.del")
}

// innermostFirst sorts trails, deepest first and then by descending array index, so that deleting one value does not
// move the values that later trails lead to.
func innermostFirst(trails []json.Trail) []json.Trail {
	slices.SortFunc(trails, func(a, b json.Trail) int {
		if len(a) != len(b) || len(a) == 0 {
			return cmp.Compare(len(b), len(a))
		}
		return cmp.Compare(b[len(b)-1].Index, a[len(a)-1].Index)
	})
	return trails
}

func clearValues(c *call) error {
	if err := c.openDocument(); err != nil {
		return err
	}
	c.compile(c.pathAt(2))
	if _, err := c.search(path.ToChange, c.document()); err != nil {
		return err
	}
	n := 0
	for _, trail := range c.finder.Trails() {
		switch v, ok := c.document().At(trail); {
		case !ok || isZero(v): // The value may be gone because an enclosing value was cleared first.
		case c.redis && (strings.has(v) || booleans.has(v)):
			c.suggest(engine.WrongIfOurs)
			c.byResult = true
		default:
			c.editor.Set(c.edit(), trail, json.Zero(v.Type()))
			n++
		}
	}
	c.done("json.clear")
	c.Reply.Int(int64(n))
	return nil
}

func isZero(v json.Value) bool {
	switch typ := v.Type(); {
	case typ.Numeric():
		return v.Float() == 0
	case typ >= json.String:
		return v.Len() == 0
	}
	return !v.Bool()
}
