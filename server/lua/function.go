package lua

import "unsafe"

// GoFunction is a function of the host. It finds its arguments through State.Arg, pushes its results (State.Push) and
// returns their number.
type GoFunction func(s *State) int

// Function is a Lua closure or a Go function.
type Function struct {
	object
	// proto is the compiled code. It is nil for a Go function.
	proto    *prototype
	env      *Table
	upvalues []*upvalue
	native   GoFunction
	// unary, if set, is equivalent to native for a single number argument. The interpreter calls it without a frame.
	unary func(float64) float64
}

// upvalue is a local variable that closures share. It is open while the variable is on the stack, and closed once its
// scope has ended and the value has moved into own.
type upvalue struct {
	// at points to the value: into the stack while open, and to own once closed.
	at *Value
	// own holds the value once closed. While open, it holds the stack's thread, to keep that alive.
	own Value
	// index is the variable's stack slot while open.
	index int
	next  *upvalue
}

const (
	valueBytes       = int(unsafe.Sizeof(Value{}))
	nodeBytes        = int(unsafe.Sizeof(node{}))
	stateBytes       = int(unsafe.Sizeof(State{}))
	frameBytes       = int(unsafe.Sizeof(frame{}))
	functionBytes    = int(unsafe.Sizeof(Function{}))
	instructionBytes = int(unsafe.Sizeof(instruction(0))) + 4 // including its line number
	userdataBytes    = int(unsafe.Sizeof(userdata{}))
	upvalueBytes     = int(unsafe.Sizeof(upvalue{})) + 8
)

// userdata is the object that newproxy creates. It has only a metatable, and no contents.
type userdata struct {
	object
	meta *Table
}

// Value is the function as a value.
func (f *Function) Value() Value { return Value{p: unsafe.Pointer(f)} }

// Environment is the table in which a function looks its globals up.
func (f *Function) Environment() *Table { return f.env }

// Native reports whether f is a Go function rather than a Lua function.
func (f *Function) Native() bool { return f.proto == nil }

func (s *State) value() Value { return Value{p: unsafe.Pointer(s)} }

// NewString makes a string.
func (s *State) NewString(t string) Value { return s.heap.text(t) }

// NewBytes makes a string of bytes, which are copied.
func (s *State) NewBytes(b []byte) Value {
	return s.heap.text(unsafe.String(unsafe.SliceData(b), len(b)))
}

// NewTable makes a table with capacity for the keys 1..array and for fields other keys. The capacities affect iteration
// order, so where Valkey's C code presizes a table, use the same sizes.
func (s *State) NewTable(array, fields int) *Table {
	h := s.heap
	h.grow(int(unsafe.Sizeof(Table{})))
	t := &Table{object: object{kind: KindTable, hash: h.id()}, heap: h}
	if array > 0 || fields > 0 {
		t.resize(array, fields)
	}
	return t
}

// NewFunction wraps a Go function as a Lua value.
func (s *State) NewFunction(f GoFunction) Value {
	s.heap.grow(functionBytes)
	return (&Function{object: object{kind: KindFunction, hash: s.heap.id()}, native: f, env: s.globals}).Value()
}

// goClosure is a Go function that captures two Lua values and an int. It replaces a func literal, whose captured values
// the memory accounting could not see.
type goClosure struct {
	Function
	list [1]*upvalue
	// link holds the captures: link.own is the first value, link.at points to the field second, and link.index is the int.
	link   upvalue
	second Value
}

func (s *State) newGoClosure(f GoFunction, first, second Value) Value {
	s.heap.grow(functionBytes + upvalueBytes)
	c := &goClosure{second: second}
	c.Function = Function{object: object{kind: KindFunction, hash: s.heap.id()}, native: f, env: s.globals}
	c.link.own, c.link.at = first, &c.second
	c.list[0], c.upvalues = &c.link, c.list[:]
	return c.Value()
}

// captured returns the two values of the running goClosure, and a pointer to its int.
func (s *State) captured() (first, second Value, number *int) {
	u := s.frames[s.depth].fn.upvalues[0]
	return u.own, *u.at, &u.index
}

// closure allocates a Lua function, whose upvalues the caller must set. Up to two upvalue pointers share the function's
// allocation.
func (s *State) closure(p *prototype, env *Table) *Function {
	n := len(p.upvalues)
	s.heap.grow(functionBytes + n*upvalueBytes)
	f := Function{object: object{kind: KindFunction, hash: s.heap.id()}, proto: p, env: env}
	switch n {
	case 1:
		c := &struct {
			Function
			own [1]*upvalue
		}{Function: f}
		c.upvalues = c.own[:]
		return &c.Function
	case 2:
		c := &struct {
			Function
			own [2]*upvalue
		}{Function: f}
		c.upvalues = c.own[:]
		return &c.Function
	}
	c := f // Without this copy, f would escape to the heap in the cases above too.
	c.upvalues = make([]*upvalue, n)
	return &c
}

// Register sets t[name] to a Go function.
func (s *State) Register(t *Table, name string, f GoFunction) { t.SetText(name, s.NewFunction(f)) }

func (p *prototype) size() int {
	return int(unsafe.Sizeof(*p)) + cap(p.code)*instructionBytes + cap(p.constants)*valueBytes +
		cap(p.locals)*int(unsafe.Sizeof(localName{})) + cap(p.upvalues)*int(unsafe.Sizeof(upvalueFrom{}))
}
