package scripting

import (
	"math"
	"slices"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/lua"
)

// writer replies Lua values to a client.
//
// A value that names a table or a string many times, or itself, can stand for a reply of any size. So a reply that
// grows past measureFrom is measured before it continues, by a second writer that keeps nothing.
type writer struct {
	*resp.Writer
	c     *engine.Call // nil in the writer that measures
	bools bool         // the script speaks RESP3, which has truth values

	root     lua.Value // the whole reply
	start    int       // where it begins in Buf
	elements int       // of the aggregates that were begun
	dropped  int       // bytes that were measured and not kept
	checkAt  int       // the size at which to call check
	tooLarge bool
}

const (
	measureFrom = 4 << 20

	// elementBytes is what an element counts for at least, as it does in a table. That bounds the time of a reply too.
	elementBytes = 16
)

// reply writes the result of a script, or nothing if it is larger than the memory of scripts or than what
// the process has left.
func reply(c *engine.Call, v lua.Value, proto int) error {
	w := writer{Writer: c.Reply, c: c, bools: proto == 3, root: v, start: len(c.Reply.Buf), checkAt: measureFrom}
	w.value(v, 0)
	if w.tooLarge {
		w.Cut(w.start)
		return engine.ErrScriptMemory
	}
	return nil
}

func (w *writer) bytes() int { return len(w.Buf) - w.start + w.dropped }
func (w *writer) size() int  { return max(w.bytes(), w.elements*elementBytes) }

// check decides whether the reply is too large.
func (w *writer) check() {
	if w.c == nil {
		w.dropped, w.Buf = w.bytes(), w.Buf[:0]
		w.tooLarge, w.checkAt = w.size() > memoryMax, min(w.size()+measureFrom, memoryMax)
		return
	}
	dry := writer{Writer: &resp.Writer{Proto: w.Proto}, bools: w.bools}
	dry.value(w.root, 0)
	w.checkAt = math.MaxInt
	w.tooLarge = dry.size() > memoryMax || !w.HasRoom(len(w.Buf)+dry.bytes())
	if !w.tooLarge {
		w.Buf = slices.Grow(w.Buf, dry.bytes()-w.bytes())
	}
}

// slotsMax is how deep a value may be, counted as Valkey counts it: in slots of its C stack.
const slotsMax = 7_990

// value replies a value. slots are those that the tables around it take.
func (w *writer) value(v lua.Value, slots int) {
	long := v.Kind() == lua.KindString && len(v.Text()) > measureFrom
	if long && w.c == nil {
		w.dropped += len(v.Text()) + elementBytes
		w.check()
		return
	}
	if w.size() > w.checkAt || long && w.checkAt != math.MaxInt {
		w.check()
	}
	if w.tooLarge {
		return
	}
	if slots > slotsMax {
		w.error(errStackLimit, true)
		return
	}
	switch v.Kind() {
	case lua.KindString:
		w.BulkString(v.Text())
	case lua.KindNumber:
		w.Int(int64(v.Integer()))
	case lua.KindBool:
		switch {
		case w.bools:
			w.Bool(v.Truthy())
		case v.Truthy():
			w.Int(1)
		default:
			w.Null()
		}
	case lua.KindTable:
		w.table(v, slots)
	default:
		w.Null()
	}
}

func (w *writer) error(text string, counted bool) {
	text = oneLine(text)
	if w.c != nil {
		w.c.Failed = true
		if counted {
			w.c.Stats.CountScriptError(text)
		}
	}
	w.Writer.Error(text)
}

// table replies a table: one with a field of a certain name is what the name says, any other an array up to its first
// nil.
func (w *writer) table(v lua.Value, slots int) {
	t := v.Table()
	if t.GetText("err").IsString() {
		w.error(errorOf(v))
		return
	}
	if ok := t.GetText("ok"); ok.IsString() {
		w.Simple(oneLine(cString(ok)))
		return
	}
	if d := t.GetText("double"); d.IsNumber() {
		w.Double(d.Float())
		return
	}
	if n := t.GetText("big_number"); n.IsString() {
		w.BigNumber(oneLine(cString(n)))
		return
	}
	if s := t.GetText("verbatim_string").Table(); s != nil {
		if format, text := s.GetText("format"), s.GetText("string"); format.IsString() && text.IsString() {
			w.Verbatim(format.Text(), text.Text())
			return
		}
	}
	if m := t.GetText("map").Table(); m != nil {
		w.Map(w.pairs(m))
		for k, v, at := m.Walk(0); !k.IsNil() && !w.tooLarge; k, v, at = m.Walk(at) {
			w.value(k, slots+4)
			w.value(v, slots+3)
		}
		return
	}
	if m := t.GetText("set").Table(); m != nil {
		w.Set(w.pairs(m))
		for k, _, at := m.Walk(0); !k.IsNil() && !w.tooLarge; k, _, at = m.Walk(at) {
			w.value(k, slots+3)
		}
		return
	}
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	w.Array(n)
	w.elements += n
	for i := 0; i < n && !w.tooLarge; i++ {
		w.value(t.GetInt(i+1), slots+1)
	}
}

// pairs counts the pairs of a table that is to be written.
func (w *writer) pairs(t *lua.Table) (n int) {
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		n++
	}
	w.elements += n
	return n
}

// oneLine makes blanks of line ends.
func oneLine(text string) string { return lineEnds.Replace(text) }
