package lua

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"strings"
	"unsafe"
)

// openBase registers Lua's basic functions, which are globals rather than fields of a library table.
func openBase(s *State) {
	g := s.globals
	g.SetText("_G", g.Value())
	g.SetText("_VERSION", s.NewString("Lua 5.1"))
	for _, f := range []struct {
		name string
		f    GoFunction
	}{
		{"assert", baseAssert}, {"collectgarbage", baseCollect}, {"error", baseError}, {"gcinfo", baseMemory},
		{"getmetatable", baseGetMetatable}, {"ipairs", baseIpairs}, {"load", baseLoad}, {"loadstring", baseLoadString},
		{"next", baseNext}, {"pairs", basePairs}, {"pcall", basePcall}, {"rawequal", baseRawEqual},
		{"rawget", baseRawGet}, {"rawset", baseRawSet}, {"select", baseSelect}, {"setmetatable", baseSetMetatable},
		{"tonumber", baseToNumber}, {"tostring", baseToString}, {"type", baseType}, {"unpack", baseUnpack},
		{"xpcall", baseXpcall},
	} {
		s.Register(g, f.name, f.f)
	}
	s.machine.next = g.GetText("next").Function()
	s.machine.inext = s.NewFunction(baseInext).Function()
}

// OpenDeprecated registers getfenv, setfenv and newproxy, which Valkey offers only with lua-enable-insecure-api.
func (s *State) OpenDeprecated() {
	s.Register(s.globals, "getfenv", baseGetEnvironment)
	s.Register(s.globals, "setfenv", baseSetEnvironment)
	s.Register(s.globals, "newproxy", baseNewProxy)
}

func baseAssert(s *State) int {
	if !s.ArgAny(1).Truthy() {
		message := s.Arg(2)
		text := s.OptString(2, "assertion failed!")
		if !message.IsString() {
			message = s.NewString(text)
		}
		return s.Throw(s.withPosition(1, message))
	}
	return s.args
}

func baseCollect(s *State) int {
	what := s.OptString(1, "collect")
	size := s.OptInt(2, 0)
	switch what {
	case "count":
		s.Push(Number(float64(s.heap.nearly()) / 1024))
	case "collect":
		s.heap.collect()
		s.Push(Int(0))
	case "stop", "restart":
		s.Push(Int(0))
	case "step":
		s.Push(Bool(s.heap.step(max(size, 0))))
	case "setpause", "setstepmul":
		s.Push(Int(200))
	default:
		s.badOption(1, what)
	}
	return 1
}

func baseMemory(s *State) int {
	s.Push(Int(s.heap.nearly() / 1024))
	return 1
}

func baseError(s *State) int {
	v, level := s.Arg(1), s.OptInt(2, 1)
	if level > 0 {
		v = s.withPosition(level, v)
	}
	return s.Throw(v)
}

func baseGetMetatable(s *State) int {
	m := s.metatable(s.ArgAny(1))
	if m == nil {
		s.Push(Value{})
		return 1
	}
	if v := m.GetText("__metatable"); !v.IsNil() {
		s.Push(v)
	} else {
		s.Push(m.Value())
	}
	return 1
}

func baseSetMetatable(s *State) int {
	t, m := s.ArgTable(1), s.Arg(2)
	if s.args < 2 || !m.IsNil() && m.Table() == nil {
		s.ArgError(2, "nil or table expected")
	}
	if t.meta != nil && !t.meta.GetText("__metatable").IsNil() {
		s.Errorf("cannot change a protected metatable")
	}
	if t.ReadOnly() {
		s.Failf("Attempt to modify a readonly table")
	}
	t.meta = m.Table()
	s.Push(t.Value())
	return 1
}

func baseIpairs(s *State) int {
	t := s.ArgTable(1)
	s.Push(s.machine.inext.Value())
	s.Push(t.Value())
	s.Push(Int(0))
	return 3
}

func baseInext(s *State) int {
	i := s.ArgInt(2) + 1
	v := s.ArgTable(1).GetInt(i)
	if v.IsNil() {
		return 0
	}
	s.Push(Int(i))
	s.Push(v)
	return 2
}

func basePairs(s *State) int {
	t := s.ArgTable(1)
	s.Push(s.machine.next.Value())
	s.Push(t.Value())
	s.Push(Value{})
	return 3
}

func baseNext(s *State) int {
	key, v, ok := s.ArgTable(1).Next(s.Arg(2))
	if !ok {
		s.Failf("invalid key to 'next'")
	}
	s.Push(key)
	if key.IsNil() {
		return 1
	}
	s.Push(v)
	return 2
}

// baseLoad is Lua's load. It calls its argument for pieces of source until that returns nil or "", and compiles them.
func baseLoad(s *State) int {
	f, name := s.argCallback(1), s.OptString(2, "=(load)")
	var source []byte
	for {
		s.Spend(1)
		r, err := s.Try(f)
		if err != nil {
			s.Push(Value{})
			s.Push(err.Value)
			return 2
		}
		if len(r) == 0 || r[0].IsNil() {
			break
		}
		piece, before := r[0], len(source)
		var ok bool
		if source, ok = s.appendText(source, piece); !ok {
			s.Push(Value{})
			s.Push(s.NewString(s.Where(1) + "reader function must return a string"))
			return 2
		}
		if len(source) == before {
			break
		}
		s.hold(len(source))
	}
	return s.loaded(name, unsafe.String(unsafe.SliceData(source), len(source)))
}

func baseLoadString(s *State) int {
	source := s.ArgString(1)
	return s.loaded(s.OptString(2, source), source)
}

// loaded compiles source and pushes the resulting function, or nil and the error message. It returns the number of
// results.
func (s *State) loaded(name, source string) int {
	f, err := s.Load(name, source)
	if raised, ok := errors.AsType[*Error](err); ok {
		s.Push(Value{})
		s.Push(raised.Value)
		return 2
	}
	s.Push(f.Value())
	return 1
}

// basePcall is Valkey's variant of pcall. If the error is a table with a field err, as redis.call raises, it returns
// that field instead. Without arguments it fails as if it had called a boolean.
func basePcall(s *State) int {
	if s.args == 0 {
		return s.protected(s.place(Bool(true), nil), 0, Value{})
	}
	n := s.protected(s.base, s.args-1, Value{})
	last := &s.stack[s.top-1]
	if n == 2 && !s.stack[s.top-2].Truthy() {
		if t := last.Table(); t != nil {
			if text := t.GetText("err"); text.IsString() || text.IsNumber() {
				*last = text
			}
		}
	}
	return n
}

func baseXpcall(s *State) int {
	handler := s.ArgAny(2)
	return s.protected(s.place(s.Arg(1), nil), 0, handler)
}

// protected calls the function in stack slot at with n arguments, like pcall. It pushes true and the results, or false
// and the error, and returns how many values that is.
func (s *State) protected(at, n int, handler Value) int {
	if err := s.try(at, n, handler); err != nil {
		s.Push(Bool(false))
		s.Push(err.Value)
		return 2
	}
	n = s.top - at
	s.Push(Value{})
	for i := at + n; i > at; i-- {
		s.stack[i] = s.stack[i-1]
	}
	s.stack[at] = Bool(true)
	return n + 1
}

func baseRawEqual(s *State) int {
	a, b := s.ArgAny(1), s.ArgAny(2)
	if a.IsString() && b.IsString() {
		s.Push(Bool(s.heap.equal(a.str(), b.str())))
	} else {
		s.Push(Bool(a.Same(b)))
	}
	return 1
}

func baseRawGet(s *State) int {
	s.Push(s.ArgTable(1).Get(s.ArgAny(2)))
	return 1
}

func baseRawSet(s *State) int {
	t := s.ArgTable(1)
	s.RawSet(t, s.ArgAny(2), s.ArgAny(3))
	s.Push(t.Value())
	return 1
}

func baseSelect(s *State) int {
	if v := s.Arg(1); v.IsString() && strings.HasPrefix(v.Text(), "#") {
		s.Push(Int(s.args - 1))
		return 1
	}
	n := s.ArgInt(1)
	if n < 0 {
		n += s.args
	}
	if n < 1 {
		s.ArgError(1, "index out of range")
	}
	return max(s.args-n, 0) // The results are the last arguments, which are already on top of the stack.
}

func baseToNumber(s *State) int {
	base := s.OptInt(2, 10)
	if base == 10 {
		f, ok := s.ArgAny(1).ToNumber()
		if ok {
			s.Push(Number(f))
		} else {
			s.Push(Value{})
		}
		return 1
	}
	text := s.ArgString(1)
	if base < 2 || base > 36 {
		s.ArgError(2, "base out of range")
	}
	if n, ok := parseUnsigned(text, uint64(base)); ok {
		s.Push(Number(float64(n)))
	} else {
		s.Push(Value{})
	}
	return 1
}

// parseUnsigned parses t in the given base as C's strtoul does: a minus sign wraps around, and overflow yields the
// maximum.
func parseUnsigned(t string, base uint64) (n uint64, ok bool) {
	for t = cString(t); t != "" && isSpace(t[0]); {
		t = t[1:]
	}
	for t != "" && isSpace(t[len(t)-1]) {
		t = t[:len(t)-1]
	}
	minus := strings.HasPrefix(t, "-")
	if minus || strings.HasPrefix(t, "+") {
		t = t[1:]
	}
	if base == 16 && len(t) > 2 && t[0] == '0' && t[1]|0x20 == 'x' {
		t = t[2:]
	}
	full := false
	for i := range len(t) {
		d := uint64(36)
		if c := t[i]; isDigit(c) {
			d = uint64(c - '0')
		} else if isLetter(c) && c != '_' {
			d = uint64(c|0x20-'a') + 10
		}
		if d >= base {
			return 0, false
		}
		hi, lo := bits.Mul64(n, base)
		full = full || hi != 0 || lo+d < lo
		n = lo + d
	}
	switch {
	case full:
		return math.MaxUint64, true
	case minus:
		n = -n
	}
	return n, t != ""
}

func baseToString(s *State) int {
	v := s.ArgAny(1)
	s.Push(s.ToString(v))
	return 1
}

// ToString returns what Lua's tostring returns for v, calling its __tostring metamethod if it has one.
func (s *State) ToString(v Value) Value {
	if m := s.metatable(v); m != nil {
		if h := m.GetText("__tostring"); !h.IsNil() {
			return s.Call1(h, v)
		}
	}
	switch v.Kind() {
	case KindString:
		return v
	case KindNumber:
		return s.NewBytes(appendNumber(make([]byte, 0, numberBytesMax), v.n))
	}
	return s.NewString(v.String())
}

// address formats v as tostring does for objects, such as "table: 0x…". The address is made up, so it is the same in
// every run.
func (v Value) address() string {
	if v.Kind() == KindLight {
		if v.n == 0 {
			return "userdata: (nil)"
		}
		return fmt.Sprintf("userdata: %#x", uint32(v.n))
	}
	return v.Kind().String() + ": 0x" + strconv.FormatUint(0x7f<<40|uint64((*object)(v.p).hash)*32, 16)
}

func baseType(s *State) int {
	s.Push(s.heap.kinds[s.ArgAny(1).Kind()].value())
	return 1
}

func baseUnpack(s *State) int {
	t := s.ArgTable(1)
	from := s.OptInt(2, 1)
	to := s.OptInt(3, 0)
	if s.Arg(3).IsNil() {
		to = t.Len()
	}
	if from > to {
		return 0
	}
	n := to - from + 1
	if n > math.MaxInt32 || s.args+n > resultSlotsMax {
		s.Errorf("too many results to unpack")
	}
	for i := from; i <= to; i++ {
		s.Push(t.GetInt(i))
	}
	return n
}

// argFunction returns the function that the first argument of getfenv or setfenv names, directly or by its stack level.
func (s *State) argFunction(optional bool) *Function {
	if f := s.Arg(1).Function(); f != nil {
		return f
	}
	level := 1
	if !optional {
		level = s.ArgInt(1)
	}
	if level < 0 {
		s.ArgError(1, "level must be non-negative")
	}
	f, ok := s.LevelFunction(level)
	if !ok {
		s.ArgError(1, "invalid level")
	}
	if f == nil {
		s.Errorf("no function environment for tail call at level %d", level)
	}
	return f
}

func baseGetEnvironment(s *State) int {
	f := s.argFunction(s.Arg(1).IsNil())
	if f.Native() {
		s.Push(s.globals.Value())
	} else {
		s.Push(f.env.Value())
	}
	return 1
}

func baseSetEnvironment(s *State) int {
	t := s.ArgTable(2)
	if n, ok := s.Arg(1).ToNumber(); ok && n == 0 {
		s.globals = t
		return 0
	}
	f := s.argFunction(false)
	if f.Native() {
		s.Errorf("'setfenv' cannot change environment of given object")
	}
	f.env = t
	s.Push(f.Value())
	return 1
}

func baseNewProxy(s *State) int {
	s.heap.grow(userdataBytes)
	u := &userdata{object: object{kind: KindUserdata, hash: s.heap.id()}}
	switch v := s.Arg(1); v.Kind() {
	case KindNil:
	case KindBool:
		if v.Truthy() {
			u.meta = s.NewTable(0, 0)
		}
	case KindUserdata:
		u.meta = (*userdata)(v.p).meta
	default:
		s.ArgError(1, "boolean or proxy expected")
	}
	s.Push(Value{p: unsafe.Pointer(u)})
	return 1
}
