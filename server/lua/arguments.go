package lua

import "math"

// Args is the number of arguments of the running Go function.
func (s *State) Args() int { return s.args }

// Unheard reports whether the running Go function is called as a statement: whatever it returns is dropped.
func (s *State) Unheard() bool { return s.frames[s.depth].want == 0 }

// Arg is argument i, counted from 1; nil where there is none.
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

// Pop takes back the last Push.
func (s *State) Pop() {
	s.top--
	s.stack[s.top] = Value{}
}

// ArgAny insists on an argument, which may be nil.
func (s *State) ArgAny(i int) Value {
	if i > s.args {
		s.ArgError(i, "value expected")
	}
	return s.Arg(i)
}

// ArgString is an argument that is a string, or a number as text.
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

// ArgNumber is an argument that is a number, or a string that reads as one.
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

// ArgInteger is a number cut to 64 bits as C does on amd64: what does not fit is the smallest integer.
func (s *State) ArgInteger(i int) int {
	if v := s.Arg(i); v.IsNumber() { // spares a call
		return toInteger(v.n)
	}
	return toInteger(s.ArgNumber(i))
}

// ArgInt is a number cut to C's int: the lower 32 bits of ArgInteger.
func (s *State) ArgInt(i int) int { return int(int32(s.ArgInteger(i))) }

// ArgTable is an argument that is a table.
func (s *State) ArgTable(i int) *Table {
	t := s.Arg(i).Table()
	if t == nil {
		s.argType(i, KindTable)
	}
	return t
}

// OptString is ArgString, or def for an argument that is nil or not there.
func (s *State) OptString(i int, def string) string {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgString(i)
}

// OptInteger is ArgInteger, or def for an argument that is nil or not there.
func (s *State) OptInteger(i, def int) int {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgInteger(i)
}

// OptInt is ArgInt, or def for an argument that is nil or not there.
func (s *State) OptInt(i, def int) int {
	if s.Arg(i).IsNil() {
		return def
	}
	return s.ArgInt(i)
}

// argType raises that an argument is of the wrong kind.
func (s *State) argType(i int, want Kind) {
	got := "no value"
	if i <= s.args {
		got = s.Arg(i).Kind().String()
	}
	s.ArgError(i, want.String()+" expected, got "+got)
}

// Integer is a number cut to 64 bits as ArgInteger cuts it. The value must be one.
func (v Value) Integer() int { return toInteger(v.n) }

func toInteger(f float64) int {
	if f >= -1<<63 && f < 1<<63 {
		return int(f)
	}
	return math.MinInt64
}

// ToNumber reads a value as a number: numbers, and strings that look like one.
func (v Value) ToNumber() (float64, bool) {
	switch v.Kind() {
	case KindNumber:
		return v.n, true
	case KindString:
		return parseNumber(v.str().text())
	}
	return 0, false
}

// AppendText appends a string's bytes or a number's text; false for all other kinds.
func (v Value) AppendText(b []byte) ([]byte, bool) {
	switch v.Kind() {
	case KindNumber:
		return appendNumber(b, v.n), true
	case KindString:
		return append(b, v.str().text()...), true
	}
	return b, false
}
