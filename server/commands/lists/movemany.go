package lists

import (
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
	"valkey/store/packed"
)

// LMoveM is Redis's LMOVE for several elements. It is replicated as a pop and a push, which Valkey understands.
var LMoveM = engine.Command{
	Spec: command.Spec{
		Name: "lmovem", Group: command.GroupList, Since: "8.10.0",
		Complexity: "O(N) for the N elements moved",
		Summary:    "Moves elements from one list to another and returns them.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       moveKeys,
		Args: moveArgsWith(whichEnd("wherefrom"), whichEnd("whereto"), command.Block("how-many",
			command.OneOf("selector", command.Int("count").Tok("COUNT"), command.Int("exactly").Tok("EXACTLY")),
			command.OneOf("ordering", command.Token("obo", "OBO"), command.Token("bulk", "BULK"))).Opt()),
	},
	Run: moveMany,
}

// manyOptions holds the options of LMOVEM.
type manyOptions struct {
	from, to end
	count    int64
	// exactly means that nothing is moved unless the source has at least count elements.
	exactly bool
	// bulk keeps the elements in their order. Otherwise each is pushed as soon as it is popped.
	bulk bool
}

func (o *manyOptions) parse(c *engine.Call) (err error) {
	o.count = 1
	if o.from, o.to, err = bothEnds(c); err != nil || len(c.Argv) == 5 {
		return err
	}
	if len(c.Argv) != 8 {
		return engine.ErrSyntax
	}
	o.exactly, o.bulk = c.Is(5, "exactly"), c.Is(7, "bulk")
	if !o.exactly && !c.Is(5, "count") || !o.bulk && !c.Is(7, "obo") {
		return engine.ErrSyntax
	}
	o.count, err = atLeast(c, 6, 1, errCount)
	return err
}

func moveMany(c *engine.Call) error {
	var o manyOptions
	if err := o.parse(c); err != nil {
		return err
	}
	source, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return err
	}
	if !source.Exists() {
		c.Reply.NullArray()
		return nil
	}
	target, err := c.Write(c.Key(2), store.List)
	if err != nil {
		return err
	}
	l := lists.Of(source.Entry().Value())
	if o.exactly && int64(l.Len()) < o.count {
		c.Reply.NullArray()
		return nil
	}
	n, size := int(min(o.count, int64(l.Len()))), 0
	o.each(&l, n, func(e packed.Element) { size += e.Len() })
	if err := c.Afford(int64(size)); err != nil {
		return err
	}
	moved := o.elements(&l, n)
	sameList := string(c.Argv[1]) == string(c.Argv[2])
	ed := target.Edit(lists.Kind{})
	if sameList {
		remove(ed, o.from, len(moved))
	}
	lists.Grow(ed, size, len(moved))
	lists.PushAll(ed, moved, o.to == right)
	if c.WantsEffects() {
		o.tell(c, moved, sameList && len(moved) == lists.Kind{}.Len(ed.Value()))
	}
	if sameList {
		lists.Shrink(ed)
		target.DoneMany(len(moved), configs.NotifyList, o.to.pushed())
		target.Event(configs.NotifyList, o.from.popped())
	} else {
		target.Also(configs.NotifyList, o.to.pushed())
		// Look the source up again, since writing to the target has invalidated its entry.
		if source, err = c.Write(c.Key(1), store.List); err != nil {
			return err
		}
		taken(&source, o.from, len(moved))
	}
	if o.to == left {
		slices.Reverse(moved) // The reply lists the elements in their new order in the list.
	}
	c.Reply.Array(len(moved))
	for _, e := range moved {
		c.Reply.Bulk(e)
	}
	return nil
}

// each visits n elements in the order in which they are popped.
func (o *manyOptions) each(l *lists.List, n int, visit func(packed.Element)) {
	all := func(e packed.Element) bool {
		visit(e)
		return true
	}
	if o.from == right {
		l.EachBack(l.Len()-1, n, all)
	} else {
		l.Each(0, n, all)
	}
}

// elements returns copies of the n elements that move, in the order in which they are pushed.
func (o *manyOptions) elements(l *lists.List, n int) [][]byte {
	moved := make([][]byte, 0, n)
	o.each(l, n, func(e packed.Element) { moved = append(moved, e.Append(nil)) })
	if o.bulk && o.from == o.to {
		slices.Reverse(moved)
	}
	return moved
}

var wordLPush, wordRPush = []byte("LPUSH"), []byte("RPUSH")

// tell propagates the move to replicas and the AOF as a pop and a push. If a whole list moves within itself, popping
// first would delete the key and lose its TTL. In that case the push comes first, and the old elements are then popped
// from the opposite end.
func (o *manyOptions) tell(c *engine.Call, moved [][]byte, wholeList bool) {
	word, n := wordLPush, strconv.AppendInt(nil, int64(len(moved)), 10)
	if o.to == right {
		word = wordRPush
	}
	pushing := append([][]byte{word, c.Argv[2]}, moved...)
	if wholeList {
		other := left
		if o.to == left {
			other = right
		}
		c.Effect(pushing...)
		c.Effect(other.pop(), c.Argv[1], n)
		return
	}
	c.Effect(o.from.pop(), c.Argv[1], n)
	c.Effect(pushing...)
}
