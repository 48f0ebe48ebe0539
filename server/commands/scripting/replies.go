package scripting

import (
	"math"
	"slices"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/lua"
)

// writer converts Lua values to a reply for the client.
//
// A value that refers to the same table or string many times, or to itself, can expand to a reply of any size. So once
// a reply grows past measureFrom, a second writer, which discards its output, measures the whole reply first.
type writer struct {
	*resp.Writer
	// c is the call being answered. It is nil in a writer that only measures the reply's size.
	c *engine.Call
	// bools is set if the script has chosen RESP3, so that Lua booleans are sent as booleans.
	bools bool

	// root is the value of the whole reply.
	root lua.Value
	// start is the offset in Buf where the reply begins.
	start int
	// elements is the total declared length of the arrays, maps and sets started so far.
	elements int
	// dropped counts the bytes discarded by a writer that only measures the reply's size.
	dropped int
	// checkAt is the reply size at which check is next called.
	checkAt  int
	tooLarge bool
}

const (
	measureFrom = 4 << 20

	// elementBytes is the minimum size charged per element, the same as in a Lua table. It also bounds the time spent on a
	// reply.
	elementBytes = 16
)

// reply writes a script's result v. If the reply would exceed memoryMax or the memory that the process has left, it
// writes nothing and returns an error.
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

// slotsMax limits how deeply a reply may nest. Depth is counted as Valkey counts it, in slots of the Lua C API's stack.
const slotsMax = 7_990

// value writes v. slots is the nesting depth of the enclosing tables, counted in Lua stack slots; see slotsMax.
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

// table writes a Lua table. A table with a special field, such as err, ok or map, becomes the reply type of that name.
// Any other table becomes an array, up to its first nil.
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

// pairs returns the number of key-value pairs in t, and adds it to w.elements.
func (w *writer) pairs(t *lua.Table) (n int) {
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		n++
	}
	w.elements += n
	return n
}

// oneLine replaces line breaks with spaces.
func oneLine(text string) string { return lineEnds.Replace(text) }
