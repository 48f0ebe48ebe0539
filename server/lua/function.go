package lua

import "unsafe"

// GoFunction is a function of the host. It finds its arguments through State.Arg, pushes its results (State.Push) and
// returns their number.
type GoFunction func(s *State) int

// Function is a Lua function with its variables, or a Go function.
type Function struct {
	object
	proto    *prototype // nil: native
	env      *Table
	upvalues []*upvalue
	native   GoFunction
	unary    func(float64) float64 // what native does with one number, for the machine to call without a frame
}

// upvalue is a local variable that closures share. While its function runs, it stands on the stack; then it moves here.
type upvalue struct {
	at    *Value // where it is: the stack or own
	own   Value  // while it is on a stack: that thread, which it keeps alive
	index int    // slot on the stack
	next  *upvalue
}

const (
	valueBytes       = int(unsafe.Sizeof(Value{}))
	nodeBytes        = int(unsafe.Sizeof(node{}))
	stateBytes       = int(unsafe.Sizeof(State{}))
	frameBytes       = int(unsafe.Sizeof(frame{}))
	functionBytes    = int(unsafe.Sizeof(Function{}))
	instructionBytes = int(unsafe.Sizeof(instruction(0))) + 4 // with its line
	userdataBytes    = int(unsafe.Sizeof(userdata{}))
	upvalueBytes     = int(unsafe.Sizeof(upvalue{})) + 8
)

// userdata is an object without contents: all that newproxy makes.
type userdata struct {
	object
	meta *Table
}

// Value is the function as a value.
func (f *Function) Value() Value { return Value{p: unsafe.Pointer(f)} }

// Environment is the table in which a function looks its globals up.
func (f *Function) Environment() *Table { return f.env }

// Native tells Go functions from those of Lua.
func (f *Function) Native() bool { return f.proto == nil }

func (s *State) value() Value { return Value{p: unsafe.Pointer(s)} }

// NewString makes a string.
func (s *State) NewString(t string) Value { return s.heap.text(t) }

// NewBytes makes a string of bytes, which are copied.
func (s *State) NewBytes(b []byte) Value {
	return s.heap.text(unsafe.String(unsafe.SliceData(b), len(b)))
}

// NewTable makes a table with room for array elements 1..n and for a number of other keys. The room decides the order
// in which the table is walked: where Valkey's C code makes a table of a size, use that size.
func (s *State) NewTable(array, fields int) *Table {
	h := s.heap
	h.grow(int(unsafe.Sizeof(Table{})))
	t := &Table{object: object{kind: KindTable, hash: h.id()}, heap: h}
	if array > 0 || fields > 0 {
		t.resize(array, fields)
	}
	return t
}

// NewFunction makes a function of the host into a value.
func (s *State) NewFunction(f GoFunction) Value {
	s.heap.grow(functionBytes)
	return (&Function{object: object{kind: KindFunction, hash: s.heap.id()}, native: f, env: s.globals}).Value()
}

// goClosure is a Go function with two values and a number. A collection could not see what a func literal captures.
type goClosure struct {
	Function
	list   [1]*upvalue
	link   upvalue // own is the first value, and at points to the second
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

// captured gives the values and the number of the running goClosure.
func (s *State) captured() (first, second Value, number *int) {
	u := s.frames[s.depth].fn.upvalues[0]
	return u.own, *u.at, &u.index
}

// closure makes a Lua function. Its upvalues are still to be set. One or two lie in the function's own allocation.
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
	c := f // a copy, or f would be allocated in the cases above too
	c.upvalues = make([]*upvalue, n)
	return &c
}

// Register sets t[name] to a Go function.
func (s *State) Register(t *Table, name string, f GoFunction) { t.SetText(name, s.NewFunction(f)) }

func (p *prototype) size() int {
	return int(unsafe.Sizeof(*p)) + cap(p.code)*instructionBytes + cap(p.constants)*valueBytes +
		cap(p.locals)*int(unsafe.Sizeof(localName{})) + cap(p.upvalues)*int(unsafe.Sizeof(upvalueFrom{}))
}
