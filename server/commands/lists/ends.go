package lists

import (
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
	"valkey/store/packed"
)

// end is an end of a list.
type end bool

const (
	left  end = false
	right end = true
)

// endOf reads LEFT or RIGHT.
func endOf(c *engine.Call, i int) (end, error) {
	switch {
	case c.Is(i, "left"):
		return left, nil
	case c.Is(i, "right"):
		return right, nil
	}
	return left, engine.ErrSyntax
}

// whichEnd declares the LEFT or RIGHT argument that endOf parses.
func whichEnd(name string) command.Arg {
	return command.OneOf(name, command.Token("left", "LEFT"), command.Token("right", "RIGHT"))
}

func (e end) pushed() string {
	if e == right {
		return "rpush"
	}
	return "lpush"
}

func (e end) popped() string {
	if e == right {
		return "rpop"
	}
	return "lpop"
}

var wordLPop, wordRPop = []byte("LPOP"), []byte("RPOP")

// pop returns the name of the non-blocking command that pops from this end.
func (e end) pop() []byte {
	if e == right {
		return wordRPop
	}
	return wordLPop
}

// push adds an element at an end.
func push(ed *store.Edit, at end, text []byte) {
	if at == right {
		lists.PushTail(ed, text)
	} else {
		lists.PushHead(ed, text)
	}
}

// remove removes n elements at an end.
func remove(ed *store.Edit, at end, n int) {
	from := 0
	if at == right {
		from = lists.Kind{}.Len(ed.Value()) - n
	}
	lists.Delete(ed, from, n)
}

// take pops up to n elements from the end at, replies with them as an array, and ends the write. It returns how many it
// popped.
func take(c *engine.Call, w *engine.Write, at end, n int64) int {
	l := lists.Of(w.Entry().Value())
	count := int(min(n, int64(l.Len())))
	c.Reply.Array(count)
	if at == right {
		l.EachBack(l.Len()-1, count, replyEach(c))
	} else {
		l.Each(0, count, replyEach(c))
	}
	taken(w, at, count)
	return count
}

// takeOne pops one element from the end at, replies with it, and ends the write.
func takeOne(c *engine.Call, w *engine.Write, at end) {
	lists.Pop(w.Edit(lists.Kind{}), at == right, func(e packed.Element) { reply(c.Reply, e) })
	w.DoneMany(1, configs.NotifyList, at.popped())
}

func first(l *lists.List, at end) packed.Element {
	if at == right {
		return l.Get(l.Len() - 1)
	}
	return l.Get(0)
}

func taken(w *engine.Write, at end, n int) {
	ed := w.Edit(lists.Kind{})
	remove(ed, at, n)
	lists.Shrink(ed)
	w.DoneMany(n, configs.NotifyList, at.popped())
}

// reply writes an element.
func reply(w *resp.Writer, e packed.Element) {
	if e.IsNum {
		w.BulkInt(e.Num)
	} else {
		w.Bulk(e.Text)
	}
}

func replyEach(c *engine.Call) func(packed.Element) bool {
	w := c.Reply
	return func(e packed.Element) bool {
		reply(w, e)
		return true
	}
}

// long parses argument i as any int64 except math.MinInt64, which cannot be negated.
func long(c *engine.Call, i int) (int64, error) {
	n, err := c.Int(i)
	if err == nil && n == math.MinInt64 {
		err = engine.ErrInt64
	}
	return n, err
}

// atLeast parses argument i as an integer. It returns the error wrong both for a non-integer and for a value below
// least.
func atLeast(c *engine.Call, i int, least int64, wrong resp.Error) (int64, error) {
	n, ok := integer.Parse(c.Argv[i])
	if !ok || n < least {
		return 0, wrong
	}
	return n, nil
}
