package lua

import (
	"fmt"
	"strconv"
)

// Error is what a script has raised, or why it did not compile.
type Error struct {
	Value  Value  // what was raised: mostly a string that begins with the position
	Source string // name of the chunk whose function was running, "" when there was none
	Line   int    // the line that it was at
	Cause  error  // the hook's error, when that ended the script; Value is nil then
}

func (e *Error) Error() string {
	if e.Cause != nil {
		return e.Cause.Error()
	}
	return e.Value.String()
}

// String is what tostring() makes of a value without a metatable.
func (v Value) String() string {
	switch v.Kind() {
	case KindString:
		return v.Text()
	case KindNumber:
		return string(appendNumber(nil, v.n))
	case KindNil:
		return "nil"
	case KindBool:
		return strconv.FormatBool(v.Truthy())
	}
	return v.address()
}

// Unwrap gives the hook's error.
func (e *Error) Unwrap() error { return e.Cause }

// recovered turns what recover gave into the error that it carries. Panics of others go on.
func recovered(r any) *Error {
	if r == nil {
		return nil
	}
	if e, ok := r.(*Error); ok {
		return e
	}
	panic(r)
}

// Raise ends the running function with an error value, as error(v, 0) does. It does not return.
func (s *State) Raise(v Value) { panic(s.raised(v)) }

// Throw is Raise for a Go function that returns what Throw returns. It spares the panic, which costs as much as
// dozens of calls, when only Lua functions lie between it and a pcall or a resume.
func (s *State) Throw(v Value) int {
	s.machine.thrown = s.raised(v)
	return throwResult
}

// takeThrown returns the error of the last Throw.
func (m *machine) takeThrown() *Error {
	e := m.thrown
	m.thrown = nil
	return e
}

// raised notes where a script is: at the line of its innermost Lua function.
func (s *State) raised(v Value) *Error {
	e := &Error{Value: v}
	for i := s.depth; i > 0; i-- {
		if f := &s.frames[i]; f.lua() {
			e.Source, e.Line = f.fn.proto.source.text(), f.line()
			break
		}
	}
	return e
}

// withPosition puts the position of the function at a level before a string or a number. Other values stay as they are.
func (s *State) withPosition(level int, v Value) Value {
	size, ok := textSize(v)
	if !ok {
		return v
	}
	where := s.NewString(s.Where(level))
	if where.str().n == 0 && v.IsString() {
		return v
	}
	return s.join([]Value{where, v}, where.str().n+size)
}

// Errorf raises a text behind the position of whoever called the running Go function, as in "user_script:1: text". It
// does not return.
func (s *State) Errorf(format string, args ...any) { panic(s.formatted(1, format, args)) }

// Failf raises an error of the language itself, behind the position of the running function if that is one of Lua. It
// does not return.
func (s *State) Failf(format string, args ...any) { panic(s.formatted(0, format, args)) }

// messageBytes is room on the stack for the usual message.
const messageBytes = 128

// formatted makes an error of a text behind the position of the function at a level.
func (s *State) formatted(level int, format string, args []any) *Error {
	var room [messageBytes]byte
	return s.raised(s.NewBytes(fmt.Appendf(s.appendWhere(room[:0], level), format, args...)))
}

// failure is formatted for a text in parts. It serves the errors that scripts often catch, as it costs far less.
func (s *State) failure(level int, parts ...string) *Error {
	var room [messageBytes]byte
	text := s.appendWhere(room[:0], level)
	for _, part := range parts {
		text = append(text, part...)
	}
	return s.raised(s.NewBytes(text))
}

// throw is how execute ends with an error and spares the panic: see Throw.
func (s *State) throw(err *Error) progress {
	s.machine.thrown = err
	return thrown
}

// ArgError raises that argument i is wrong: bad argument #1 to 'name' (text). It does not return.
func (s *State) ArgError(i int, text string) { panic(s.badArgument(i, text)) }

func (s *State) badArgument(i int, text string) *Error {
	name, what := s.calledAs(s.depth)
	if what == "method" {
		i--
		if i == 0 {
			return s.failure(1, "calling '", name, "' on bad self (", text, ")")
		}
	}
	if name == "" {
		name = "?"
	}
	return s.failure(1, "bad argument #", strconv.Itoa(i), " to '", name, "' (", text, ")")
}

// badOption raises that an argument is none of the words that it may be. It quotes no more than the start of it.
func (s *State) badOption(i int, word string) {
	const shownMax = 1 << 10
	s.ArgError(i, "invalid option '"+word[:min(len(word), shownMax)]+"'")
}

// typeError says that a value is not fit for what was to be done with it. reg is the register where the running
// function has it, or -1: the variable's name comes from there.
func (s *State) typeError(what string, v Value, reg int) *Error {
	if f := &s.frames[s.depth]; f.lua() && reg >= 0 && reg < f.fn.proto.registers {
		if name, kind := f.fn.proto.nameOf(reg, f.pc-1); kind != "" {
			return s.failure(0, "attempt to ", what, " ", kind, " '", name, "' (a ", v.Kind().String(), " value)")
		}
	}
	return s.failure(0, "attempt to ", what, " a ", v.Kind().String(), " value")
}

// compareError raises that two values have no order. Two kinds count as one when the third letter of their names is
// the same: so does PUC, which takes a string and a thread for "two string values".
func (s *State) compareError(a, b Value) {
	x, y := a.Kind().String(), b.Kind().String()
	if x[2] == y[2] {
		s.Failf("attempt to compare two %s values", x)
	}
	s.Failf("attempt to compare %s with %s", x, y)
}

func (h *heap) memoryError() Value {
	if h.noMemory == nil { // there may be no room for it later
		h.noMemory = newStr(len(memoryText))
		copy(h.noMemory.bytes(), memoryText)
	}
	return h.noMemory.value()
}

const memoryText = "not enough memory"
