package sets

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/store"
	"valkey/store/packed"
	"valkey/store/sets"
)

// SPop removes random members.
var SPop = engine.Command{
	Spec: command.Spec{
		Name: "spop", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1) per member",
		Summary:    "Removes random members from a set, which is deleted with the last one, and returns them.",
		Arity:      -2,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("count").Opt().From("3.2.0")},
		Tips:       []string{"nondeterministic_output"},
		History:    []command.Change{{Version: "3.2.0", Text: "Takes `count`."}},
	},
	Run: sPop,
}

const (
	// sremBatch is how many members one SREM of the effects removes.
	sremBatch = 1024
	// popRest is how many times as many members must go as stay for the set to be made anew of those that stay, in the
	// form that suits them: as in Valkey, where OBJECT ENCODING shows it.
	popRest = 5
)

var wordSRem = []byte("SREM")

func sPop(c *engine.Call) error {
	switch len(c.Argv) {
	case 2:
		return popOne(c)
	case 3:
		return popMany(c)
	}
	return engine.ErrSyntax
}

func popOne(c *engine.Call) error {
	k := c.Key(1)
	w, err := c.Write(k, store.Set)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Null()
		return nil
	}
	var room [64]byte
	member := sets.Pop(w.Edit(kind), c.Rand, room[:0])
	c.Reply.Bulk(member)
	c.Effect(wordSRem, k.Name, member)
	w.Done(configs.NotifySet, "spop")
	return nil
}

func popMany(c *engine.Call) error {
	count, ok := integer.Parse(c.Argv[2])
	if !ok || count < 0 {
		return engine.ErrNotPositive
	}
	k := c.Key(1)
	w, err := c.Write(k, store.Set)
	if err != nil {
		return err
	}
	size := sets.Of(w.Entry()).Len()
	switch stay := int64(size) - count; {
	case size == 0 || count == 0:
		c.Reply.Set(0)
	case stay <= 0:
		replyAll(c.Reply, sets.Of(w.Entry()))
		w.Delete()
		c.Effect(effects.Deletion(c.Config.LazyfreeLazyServerDel), k.Name)
		w.DoneMany(size, configs.NotifySet, "spop")
		w.Event(configs.NotifyGeneric, "del")
	default:
		gone := removals{c: c, key: k.Name}
		c.Reply.Set(int(count))
		ed := w.Edit(kind)
		switch {
		case count >= stay*popRest:
			ed.Batch(int(count))
			popMost(ed, int(stay), &gone)
		case ed.Entry().Encoding() == store.Listpack:
			sets.PopPacked(ed, int(count), c.Rand, func(m packed.Element) { gone.take(m.Append(gone.text)) })
		default:
			ed.Batch(int(count))
			for range count {
				gone.take(sets.Pop(ed, c.Rand, gone.text))
			}
		}
		gone.flush()
		w.DoneMany(int(count), configs.NotifySet, "spop")
	}
	return nil
}

// popMost draws the members that stay, and makes the set of them alone.
func popMost(ed *store.Edit, stay int, gone *removals) {
	ints := sets.Of(ed.Entry()).Ints()
	stayed := make([][]byte, stay)
	for i := range stayed {
		stayed[i] = sets.Pop(ed, gone.c.Rand, nil)
	}
	for m := range sets.Of(ed.Entry()).Each {
		gone.take(m.Append(gone.text))
	}
	sets.Clear(ed)
	sets.Begin(ed, ints)
	for _, m := range stayed {
		sets.Add(ed, m)
	}
}

// removals replies members that are gone, and records the effects: SREM of a batch at a time.
type removals struct {
	c    *engine.Call
	key  []byte
	text []byte   // of the members that no effect has yet
	argv [][]byte // the next effect
}

// take takes the text with one more member at its end.
func (r *removals) take(text []byte) {
	member := text[len(r.text):]
	r.c.Reply.Bulk(member)
	if !r.c.WantsEffects() {
		r.text = text[:0]
		return
	}
	r.text = text
	if len(r.argv) == 0 {
		r.argv = append(r.argv, wordSRem, r.key)
	}
	if r.argv = append(r.argv, member); len(r.argv) == 2+sremBatch {
		r.flush()
	}
}

func (r *removals) flush() {
	if len(r.argv) > 0 {
		r.c.Effect(r.argv...)
	}
	r.argv, r.text = r.argv[:0], r.text[:0]
}
