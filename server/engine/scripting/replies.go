package scripting

import (
	"bytes"
	"strconv"

	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/server/lua"
)

// writer replies Lua values to a client.
type writer struct {
	*resp.Writer
	c     *engine.Call
	bools bool // the script speaks RESP3, which has truth values
}

// slotsMax is how deep a value may be, counted as Valkey counts it: in slots of its C stack.
const slotsMax = 7_990

// value replies a value. slots are those that the tables around it take.
func (w *writer) value(v lua.Value, slots int) {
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
	w.c.Failed = true
	text = oneLine(text)
	if counted {
		w.c.Stats.CountScriptError(text)
	}
	w.Writer.Error(text)
}

// table replies a table: one with a field of a certain name is what the name says, any other an array up to its first
// nil.
func (w *writer) table(v lua.Value, slots int) {
	t := v.Table()
	if t.GetText("err").IsString() {
		w.error(errorOf(of(w.c).run.state, v))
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
		w.Map(pairs(m))
		for k, v, at := m.Walk(0); !k.IsNil(); k, v, at = m.Walk(at) {
			w.value(k, slots+4)
			w.value(v, slots+3)
		}
		return
	}
	if m := t.GetText("set").Table(); m != nil {
		w.Set(pairs(m))
		for k, _, at := m.Walk(0); !k.IsNil(); k, _, at = m.Walk(at) {
			w.value(k, slots+3)
		}
		return
	}
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	w.Array(n)
	for i := range n {
		w.value(t.GetInt(i+1), slots+1)
	}
}

func pairs(t *lua.Table) (n int) {
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		n++
	}
	return n
}

// oneLine makes blanks of line ends.
func oneLine(text string) string { return lineEnds.Replace(text) }

// reader makes Lua values of replies.
type reader struct {
	state *lua.State
	rest  []byte
}

// line takes the rest of a line.
func (r *reader) line() []byte {
	end := bytes.IndexByte(r.rest, '\r')
	line := r.rest[:end]
	r.rest = r.rest[end+2:]
	return line
}

// value takes the first reply, which is a whole one, as the server itself has written it.
func (r *reader) value() lua.Value {
	kind := r.rest[0]
	r.rest = r.rest[1:]
	line := r.line()
	switch kind {
	case '+':
		return r.field("ok", r.state.NewBytes(line))
	case '-':
		return callError(r.state, string(line))
	case '_':
		return lua.Value{}
	case '#':
		return lua.Bool(line[0] == 't')
	case ',':
		f, _ := strconv.ParseFloat(string(line), 64) // the server wrote it
		return r.field("double", lua.Number(f))
	case '(':
		return r.field("big_number", r.state.NewBytes(line))
	}
	n, _ := integer.Parse(line) // likewise
	switch {
	case kind == ':':
		return lua.Number(float64(n))
	case n < 0:
		return lua.Bool(false)
	case kind == '$':
		return r.state.NewBytes(r.take(int(n)))
	case kind == '=':
		b := r.take(int(n))
		t := r.state.NewTable(0, 0)
		t.SetText("string", r.state.NewBytes(b[4:]))
		t.SetText("format", r.state.NewBytes(b[:3]))
		return r.field("verbatim_string", t.Value())
	}
	return r.aggregate(kind, int(n))
}

func (r *reader) take(n int) []byte {
	b := r.rest[:n]
	r.rest = r.rest[n+2:]
	return b
}

func (r *reader) aggregate(kind byte, n int) lua.Value {
	switch kind {
	case '%':
		t := r.state.NewTable(0, n)
		for range n {
			k := r.value()
			if v := r.value(); !k.IsNil() {
				t.Set(k, v)
			}
		}
		return r.field("map", t.Value())
	case '~':
		t := r.state.NewTable(0, n)
		for range n {
			if k := r.value(); !k.IsNil() {
				t.Set(k, lua.Bool(true))
			}
		}
		return r.field("set", t.Value())
	case '|': // of the reply that follows: scripts do not see it
		for range 2 * n {
			r.value()
		}
		return r.value()
	}
	t := r.state.NewTable(n, 0)
	for i := range n {
		if v := r.value(); !v.IsNil() {
			t.SetInt(i+1, v)
		}
	}
	return t.Value()
}

// field is a table with one field, which says what the value is.
func (r *reader) field(name string, v lua.Value) lua.Value {
	t := r.state.NewTable(0, 1)
	t.SetText(name, v)
	return t.Value()
}
