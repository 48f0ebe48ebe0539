package lua

import "math"

// Args is the number of arguments of the running Go function.
func (s *State) Args() int { return s.args }

// Unheard reports whether the caller discards all results of the running Go function, as in a call statement.
func (s *State) Unheard() bool { return s.frames[s.depth].want == 0 }

// Arg returns argument i, counted from 1, or Lua's nil if there is no such argument.
func (s *State) Arg(i int) Value {
	if uint(i-1) < uint(s.args) {
		return s.stack[s.base+i-1]
	}
	return Value{}
}

// Push adds a result of the running Go function.
func (s *State) Push(v Value) {
	if s.top >= s.room {
		s.extend(s.top + 1)
	}
	s.stack[s.top] = v
	s.top++
}

// Pop undoes the last Push.
func (s *State) Pop() {
	s.top--
	s.stack[s.top] = Value{}
}

// ArgAny returns argument i, and raises an error if it is missing. An explicit nil is accepted.
func (s *State) ArgAny(i int) Value {
	if i > s.args {
		s.ArgError(i, "value expected")
	}
	return s.Arg(i)
}

// ArgString returns argument i as a string. It converts a number, and raises an error for any other type.
func (s *State) ArgString(i int) string {
	v := s.Arg(i)
	if v.IsString() {
		return v.str().text()
	}
	if !v.IsNumber() {
		s.argType(i, KindString)
	}
	return string(appendNumber(nil, v.n))
}

// ArgNumber returns argument i as a number. It converts a numeric string, and raises an error for anything else.
func (s *State) ArgNumber(i int) float64 {
	v := s.Arg(i)
	if v.IsNumber() {
		return v.n
	}
	f, ok := v.ToNumber()
	if !ok {
		s.argType(i, KindNumber)
	}
	return f
}

// ArgInteger returns argument i truncated to a 64-bit integer. As in C on amd64, a number that does not fit becomes
// math.MinInt64.
func (s *State) ArgInteger(i int) int {
	if v := s.Arg(i); v.IsNumber() { // This fast path saves a call.
		return toInteger(v.n)
	}
	return toInteger(s.ArgNumber(i))
}

// ArgInt returns argument i truncated to C's int: the lower 32 bits of ArgInteger.
func (s *State) ArgInt(i int) int { return int(int32(s.ArgInteger(i))) }

// ArgTable returns argument i, and raises an error unless it is a table.
func (s *State) ArgTable(i int) *Table {
	t := s.Arg(i).Table()
	if t == nil {
		s.argType(i, KindTable)
	}
	return t
}

// OptString is like ArgString, but returns def if the argument is nil or missing.
func (s *State) OptString(i int, def string) string {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgString(i)
}

// OptInteger is like ArgInteger, but returns def if the argument is nil or missing.
func (s *State) OptInteger(i, def int) int {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgInteger(i)
}

// OptInt is like ArgInt, but returns def if the argument is nil or missing.
func (s *State) OptInt(i, def int) int {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgInt(i)
}

// argType raises the error for argument i not being of the kind want.
func (s *State) argType(i int, want Kind) {
	got := "no value"
	if i <= s.args {
		got = s.Arg(i).Kind().String()
	}
	s.ArgError(i, want.String()+" expected, got "+got)
}

// Integer truncates v to 64 bits, as ArgInteger does. v must be a number.
func (v Value) Integer() int { return toInteger(v.n) }

func toInteger(f float64) int {
	if f >= -1<<63 && f < 1<<63 {
		return int(f)
	}
	return math.MinInt64
}

// ToNumber converts a number or a numeric string to a float64. It reports false for any other value.
func (v Value) ToNumber() (float64, bool) {
	switch v.Kind() {
	case KindNumber:
		return v.n, true
	case KindString:
		return parseNumber(v.str().text())
	}
	return 0, false
}

// AppendText appends a string's bytes or a number's text to b. It reports false for all other kinds.
func (v Value) AppendText(b []byte) ([]byte, bool) {
	switch v.Kind() {
	case KindNumber:
		return appendNumber(b, v.n), true
	case KindString:
		return append(b, v.str().text()...), true
	}
	return b, false
}
