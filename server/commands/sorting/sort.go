// Package sorting holds SORT and SORT_RO, which handle lists, sets and sorted sets alike through the store.Kind
// interface. options.go parses the arguments, order.go loads and sorts the elements, and pattern.go looks up the keys
// and fields that BY and GET name.
package sorting

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// Commands lists the commands of this package.
var Commands = []engine.Command{Sort, SortRO}

const (
	categories = command.CategoryList | command.CategorySet | command.CategorySortedSet | command.CategoryDangerous
	complexity = "O(N+M*log(M)) for N elements of which M are returned"
)

var arguments = []command.Arg{
	command.KeyArg("key", 0),
	command.Pattern("by-pattern").Shown("pattern").Tok("BY").Spec(1).Opt(),
	command.Block("limit", command.Int("offset"), command.Int("count")).Tok("LIMIT").Opt(),
	command.Pattern("get-pattern").Shown("pattern").Tok("GET").Spec(1).ManyTok().Opt(),
	command.OneOf("order", command.Token("asc", "ASC"), command.Token("desc", "DESC")).Opt(),
	command.Token("sorting", "ALPHA").Opt(),
}

var keySpecs = []command.KeySpec{
	command.KeyAt(1, command.RO, command.Access),
	command.KeyUnknown(command.RO, command.Access).
		Note("For BY and GET: the names of these keys come from the elements that are sorted."),
}

// Sort sorts, and may store the result.
var Sort = engine.Command{
	Spec: command.Spec{
		Name: "sort", Group: command.GroupGeneric, Since: "1.0.0", Complexity: complexity,
		Summary:    "Sorts a list, a set or a sorted set, and returns or stores the result.",
		Arity:      -2,
		Flags:      command.Write | command.DenyOOM | command.DynamicKeys,
		Categories: categories,
		Keys: append(keySpecs[:2:2], command.KeyUnknown(command.OW, command.Update).
			Note("For STORE, which may stand anywhere among the arguments.")),
		FindKeys: sortKeys,
		Args:     append(arguments[:6:6], command.KeyArg("destination", 2).Tok("STORE").Opt()),
	},
	Run: func(c *engine.Call) error { return sort(c, false) },
}

// SortRO is SORT without the STORE option.
var SortRO = engine.Command{
	Spec: command.Spec{
		Name: "sort_ro", Group: command.GroupGeneric, Since: "7.0.0", Complexity: complexity,
		Summary:    "Sorts a list, a set or a sorted set, and returns the result.",
		Arity:      -2,
		Flags:      command.Readonly | command.DynamicKeys,
		Categories: categories,
		Keys:       keySpecs,
		FindKeys: func(_ [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
			return append(dst, command.KeyRef{Index: 1, Flags: command.RO | command.Access}), nil
		},
		Args: arguments,
	},
	Run: func(c *engine.Call) error { return sort(c, true) },
}

func sort(c *engine.Call, readOnly bool) error {
	var o options
	if err := o.parse(c, readOnly); err != nil {
		return err
	}
	en := c.Read(c.Key(1))
	if en.Exists() && en.Type() != store.List && en.Type() != store.Set && en.Type() != store.ZSet {
		return engine.ErrWrongType
	}
	// The order must be deterministic if replicas will store the result too, or if a script uses it.
	fixed := o.store > 0 || c.Script() != nil
	o.total = fixed && en.Exists() && en.Type() == store.Set
	if o.total && o.unsorted {
		o.unsorted = false
		o.alpha = true
		o.by = pattern{}
	}
	list := pool.Get().(*elements)
	defer list.release()
	if err := list.load(c, en, &o); err != nil {
		return err
	}
	if o.store == 0 {
		reply(c, list, &o)
		return nil
	}
	w := c.WriteAny(c.Key(o.store))
	n := w.Result(c.Store.Kinds().Of(store.List), func(ed *store.Edit) {
		k := ed.Entry().Kind()
		ed.Batch(len(list.items))
		list.each(c, &o, func(text []byte, _ bool) {
			if err := k.Add(ed, store.Element{Key: text}); err != nil {
				panic("BUG: sorting: " + err.Error())
			}
		})
	}, configs.NotifyList, "sortstore")
	if n > 0 && (o.by.hid || slices.ContainsFunc(o.get, func(p pattern) bool { return p.hid })) {
		w.EffectAsResult() // Replicas would still see the expired fields, so replicate the result.
	}
	c.Reply.Int(int64(n))
	return nil
}

func reply(c *engine.Call, list *elements, o *options) {
	c.Reply.Array(len(list.items) * max(1, len(o.get)))
	list.each(c, o, func(text []byte, ok bool) {
		if ok && !c.Overflowing() {
			c.Reply.Bulk(text)
		} else {
			c.Reply.Null()
		}
	})
}
