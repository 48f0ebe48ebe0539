package lua

import (
	"fmt"
	"strconv"
)

// Error is an error that a script has raised, or a syntax error.
type Error struct {
	// Value is the raised value, usually a string that begins with the source position.
	Value Value
	// Source is the chunk name of the innermost running Lua function, or "" if there was none.
	Source string
	// Line is the line at which the error occurred.
	Line int
	// Cause is the hook's error, if that ended the script. Value is then nil.
	Cause error
}

func (e *Error) Error() string {
	if e.Cause != nil {
		return e.Cause.Error()
	}
	return e.Value.String()
}

// String returns what Lua's tostring returns for v, ignoring any metatable.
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

// Unwrap returns the hook's error, or nil.
func (e *Error) Unwrap() error { return e.Cause }

// recovered returns the *Error in r, the result of recover, or nil if there was no panic. It re-raises any other panic.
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

// Throw is a cheaper Raise, for use as `return s.Throw(v)` in a Go function. It avoids the panic, which costs as much
// as dozens of calls, if only Lua functions lie between it and a pcall or a resume.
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

// raised wraps v in an Error, with the source and line of the innermost Lua function.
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

// withPosition prefixes a string or number v with the source position of the function at the given stack level. It
// returns other values unchanged.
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

// Errorf raises a message prefixed with the position of the running Go function's caller, as in "user_script:1: text".
// It does not return.
func (s *State) Errorf(format string, args ...any) { panic(s.formatted(1, format, args)) }

// Failf raises a runtime error of the language itself, prefixed with the running function's position if that is a Lua
// function. It does not return.
func (s *State) Failf(format string, args ...any) { panic(s.formatted(0, format, args)) }

// messageBytes is the size of the buffer on the Go stack that fits a typical error message.
const messageBytes = 128

// formatted returns an error whose message is prefixed with the position of the function at the given stack level.
func (s *State) formatted(level int, format string, args []any) *Error {
	var room [messageBytes]byte
	return s.raised(s.NewBytes(fmt.Appendf(s.appendWhere(room[:0], level), format, args...)))
}

// failure is like formatted, but concatenates parts. It is far cheaper, and serves the errors that scripts often catch.
func (s *State) failure(level int, parts ...string) *Error {
	var room [messageBytes]byte
	text := s.appendWhere(room[:0], level)
	for _, part := range parts {
		text = append(text, part...)
	}
	return s.raised(s.NewBytes(text))
}

// throw makes the interpreter loop (execute) end with err, without a panic; see Throw.
func (s *State) throw(err *Error) progress {
	s.machine.thrown = err
	return thrown
}

// ArgError raises "bad argument #i to 'name' (text)". It does not return.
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

// badOption raises the error for word, argument i, not being a valid option. It quotes at most 1 KiB of word.
func (s *State) badOption(i int, word string) {
	const shownMax = 1 << 10
	s.ArgError(i, "invalid option '"+word[:min(len(word), shownMax)]+"'")
}

// typeError returns the error "attempt to <what> … a <kind> value" for v. reg is the register that holds v, or -1; it
// is used to find the variable's name.
func (s *State) typeError(what string, v Value, reg int) *Error {
	if f := &s.frames[s.depth]; f.lua() && reg >= 0 && reg < f.fn.proto.registers {
		if name, kind := f.fn.proto.nameOf(reg, f.pc-1); kind != "" {
			return s.failure(0, "attempt to ", what, " ", kind, " '", name, "' (a ", v.Kind().String(), " value)")
		}
	}
	return s.failure(0, "attempt to ", what, " a ", v.Kind().String(), " value")
}

// compareError raises the error for values that cannot be ordered. Like PUC, it tells kinds apart by the third letter
// of their names, so a string and a thread are "two string values".
func (s *State) compareError(a, b Value) {
	x, y := a.Kind().String(), b.Kind().String()
	if x[2] == y[2] {
		s.Failf("attempt to compare two %s values", x)
	}
	s.Failf("attempt to compare %s with %s", x, y)
}

func (h *heap) memoryError() Value {
	if h.noMemory == nil { // Allocate it uncounted: the limit is already reached.
		h.noMemory = newStr(len(memoryText))
		copy(h.noMemory.bytes(), memoryText)
	}
	return h.noMemory.value()
}

const memoryText = "not enough memory"
