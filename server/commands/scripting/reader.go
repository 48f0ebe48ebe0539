package scripting

import (
	"bytes"
	"strconv"

	"valkey/internal/integer"
	"valkey/server/lua"
)

// reader converts RESP replies to Lua values.
type reader struct {
	state *lua.State
	rest  []byte
}

// line consumes the rest of the current line, and returns it without the CRLF.
func (r *reader) line() []byte {
	end := bytes.IndexByte(r.rest, '\r')
	line := r.rest[:end]
	r.rest = r.rest[end+2:]
	return line
}

// value consumes one reply and converts it. The server itself wrote the reply, so it is complete and valid.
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
		f, _ := strconv.ParseFloat(string(line), 64) // The server wrote the number, so it is valid.
		return r.field("double", lua.Number(f))
	case '(':
		return r.field("big_number", r.state.NewBytes(line))
	}
	n, _ := integer.Parse(line) // The server wrote the number, so it is valid.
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
		return r.field("map", r.table(0, n, func(t *lua.Table, _ int) {
			k := r.value()
			v := r.value()
			if !k.IsNil() {
				t.Set(k, v)
			}
		}))
	case '~':
		return r.field("set", r.table(0, n, func(t *lua.Table, _ int) {
			if k := r.value(); !k.IsNil() {
				t.Set(k, lua.Bool(true))
			}
		}))
	case '|': // Skip an attribute, which scripts do not see, and return the reply after it.
		for range 2 * n {
			r.value()
		}
		return r.value()
	}
	return r.table(n, 0, func(t *lua.Table, i int) {
		if v := r.value(); !v.IsNil() {
			t.SetInt(i+1, v)
		}
	})
}

// table reads elements or fields into a new table. The table stays on the Lua stack meanwhile, so that its memory is
// counted.
func (r *reader) table(elements, fields int, read func(t *lua.Table, i int)) lua.Value {
	t := r.state.NewTable(elements, fields)
	r.state.Push(t.Value())
	for i := range elements + fields {
		read(t, i)
	}
	r.state.Pop()
	return t.Value()
}

// field returns the table {name = v}, which is how scripts see typed replies such as a status or a double.
func (r *reader) field(name string, v lua.Value) lua.Value {
	t := r.state.NewTable(0, 1)
	t.SetText(name, v)
	return t.Value()
}
