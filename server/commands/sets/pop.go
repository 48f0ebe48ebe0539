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
	// sremBatch is the most members per SREM when an SPOP is replicated.
	sremBatch = 1024
	// popRest decides when SPOP rebuilds a set: if it removes at least popRest times as many members as remain. The new
	// set gets the encoding that suits the remaining members, which OBJECT ENCODING shows, as in Valkey.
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

// popMost picks stay random members to keep, passes all others to gone, and rebuilds the set from the kept members.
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

// removals writes popped members to the reply, and records them as SREM effects of up to sremBatch members each.
type removals struct {
	c   *engine.Call
	key []byte
	// text holds the bytes of the popped members that are not yet in a recorded effect.
	text []byte
	// argv is the SREM being built. Its members point into text.
	argv [][]byte
}

// take adds one popped member to the reply, and to the SREM that is replicated. text must be r.text with that member
// appended.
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
