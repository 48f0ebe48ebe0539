package lua

import "time"

// Options are what a state needs from its host.
type Options struct {
	// MemoryMax limits the bytes that strings, tables and functions may take. 0 means 1 GiB.
	MemoryMax int
	// HasRoom reports whether the process can allocate n more bytes. nil means always.
	HasRoom func(n int) bool
	// Random is the generator for math.random. With nil, the state has a private one.
	Random *Random
	// Clock returns the processor time for os.clock. With nil, that is always 0.
	Clock func() time.Duration
}

// State is a thread of Lua: the main one, which New makes, or a coroutine.
type State struct {
	object
	heap    *heap
	machine *machine
	globals *Table
	stack   []Value
	// room is the number of stack slots that may be used. At least stackSlack more follow them.
	room int
	// top is the stack index after the last argument or result.
	top int
	// base is the stack index of the running Go function's first argument.
	base int
	// args is the running Go function's number of arguments.
	args   int
	frames []frame
	// depth is the index in frames of the running function.
	depth int
	// open is the list of open upvalues, from the top of the stack down.
	open    *upvalue
	routine routine
}

// machine is what all threads of a state share, apart from the heap.
type machine struct {
	// steps is the number of steps left until the hook is called.
	steps     int
	hookEvery int
	hook      func() error
	lineHook  func(line int)
	// nested is the depth of nested Go functions, metamethods and coroutines; see nestedMax.
	nested     int
	stringMeta *Table
	// next and inext are the iterators that pairs and ipairs return, which iterate recognizes for its fast path.
	next    *Function
	inext   *Function
	random  *Random
	clock   func() time.Duration
	scratch []byte
	// thrown is the error that is being propagated without a panic; see Throw.
	thrown *Error
	// parser is kept for reuse by the next compilation, or is nil.
	parser *parser
}

// New makes a state without any globals.
func New(o Options) *State {
	if o.MemoryMax == 0 {
		o.MemoryMax = MemoryMaxDefault
	}
	if o.Random == nil {
		o.Random = &Random{}
	}
	if o.Clock == nil {
		o.Clock = func() time.Duration { return 0 }
	}
	h := &heap{max: o.MemoryMax, collectAt: min(collectBytesMin, o.MemoryMax), hasRoom: o.HasRoom}
	h.checkAt = min(checkBytes, h.collectAt)
	m := &machine{random: o.Random, clock: o.Clock}
	s := newThread(h, m, nil, stackSlotsMin, framesMin)
	h.main, h.running = s, s
	s.routine.status = running
	for e, name := range eventNames {
		h.events[e] = h.name(name)
	}
	for k, name := range kindNames {
		h.kinds[k] = h.name(name)
	}
	s.globals = s.NewTable(0, 0)
	s.SetHook(0, nil)
	return s
}

func newThread(h *heap, m *machine, globals *Table, slots, frames int) *State {
	h.grow(stateBytes + slots*valueBytes + frames*frameBytes)
	s := &State{object: object{kind: KindThread, hash: h.id()}, heap: h, machine: m, globals: globals}
	s.stack, s.room = make([]Value, slots), slots-stackSlack
	s.frames = make([]frame, frames)
	return s
}

// Globals is the table of global variables. Load gives it to functions as their environment.
func (s *State) Globals() *Table { return s.globals }

// SetGlobals makes another table the environment of functions that are loaded from now on.
func (s *State) SetGlobals(t *Table) { s.globals = t }

// SetStringMetatable sets the metatable of all strings, through which ("x"):rep(3) finds its method.
func (s *State) SetStringMetatable(t *Table) { s.machine.stringMeta = t }

// StringMetatable is the metatable of all strings.
func (s *State) StringMetatable() *Table { return s.machine.stringMeta }

// Load compiles a chunk. Messages show a name that begins with @ without that prefix; any other name is taken for the
// source itself, and shown as [string "…"]. The error is an *Error whose Value is the message.
func (s *State) Load(name, source string) (*Function, error) { return s.load(name, source, false) }

// LoadDebug is like Load, but the chunk calls the line hook (SetLineHook) at each of its statements. Chunks from Load
// never do, and run at full speed.
func (s *State) LoadDebug(name, source string) (*Function, error) { return s.load(name, source, true) }

func (s *State) load(name, source string, debug bool) (f *Function, err error) {
	held := s.frames[s.depth].held
	err = s.Protect(func() { f = s.closure(s.compile(s.heap.name(name), source, debug), s.globals) })
	s.hold(held)
	return f, err
}

// Protect calls f, which may allocate values but calls no function, and returns the *Error that it raises. Outside of a
// script nothing else would catch "not enough memory".
func (s *State) Protect(f func()) (err error) {
	defer func() {
		if e := recovered(recover()); e != nil {
			err = e
		}
	}()
	f()
	return nil
}

// SetHook makes the interpreter call f about every n steps (100,000 if n is 0). A backward jump or a function call is
// one step, and Spend adds more. f may suspend the script for a while. An error from f ends the script: no pcall
// catches it, and Run returns it in Error.Cause. A nil f removes the hook.
func (s *State) SetHook(n int, f func() error) {
	m := s.machine
	if n == 0 {
		n = hookEvery
	}
	m.hookEvery = n
	m.steps = n
	m.hook = f
}

// Spend counts steps of work toward the next call of the hook. A Go function calls it in loops that a script can make
// long.
func (s *State) Spend(steps int) {
	s.machine.steps -= steps
	if s.machine.steps < 0 {
		s.callHook()
	}
}

func (s *State) callHook() {
	m := s.machine
	m.steps = m.hookEvery
	if m.hook == nil {
		return
	}
	if err := m.hook(); err != nil {
		e := s.raised(Value{})
		e.Cause = err
		panic(e)
	}
}

// SetLineHook makes functions from LoadDebug call f before each statement, unless that is on the same line as the
// previous one.
func (s *State) SetLineHook(f func(line int)) { s.machine.lineHook = f }
