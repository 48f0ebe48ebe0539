package lua

import "time"

// Options are what a state needs from its host.
type Options struct {
	MemoryMax int                  // bytes that strings, tables and functions may take; 0: 1 GiB
	HasRoom   func(n int) bool     // whether the process can allocate n bytes more; nil: always
	Random    *Random              // the sequence behind math.random; nil: one of its own
	Clock     func() time.Duration // processor time behind os.clock; nil: always 0
}

// State is a thread of Lua: the main one, which New makes, or a coroutine.
type State struct {
	object
	heap    *heap
	machine *machine
	globals *Table
	stack   []Value
	room    int // slots of the stack that may be used; stackSlack more are behind them
	top     int // behind the last argument or result
	base    int // first argument of the running Go function
	args    int // number of its arguments
	frames  []frame
	depth   int      // the running one
	open    *upvalue // variables of running functions that closures share, from the top of the stack down
	routine routine
}

// machine is what all threads of a state share, apart from the heap.
type machine struct {
	steps      int // left before the hook is called
	hookEvery  int
	hook       func() error
	lineHook   func(line int)
	nested     int // Go functions, metamethods and coroutines within one another
	stringMeta *Table
	next       *Function // what pairs and ipairs return, known to the machine
	inext      *Function
	random     *Random
	clock      func() time.Duration
	scratch    []byte
	thrown     *Error  // on its way up: see Throw
	parser     *parser // for the next source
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

// SetStringMetatable gives all strings a metatable: how ("x"):rep(3) finds its function.
func (s *State) SetStringMetatable(t *Table) { s.machine.stringMeta = t }

// StringMetatable is the metatable of all strings.
func (s *State) StringMetatable() *Table { return s.machine.stringMeta }

// Load compiles a chunk. A name that begins with @ is shown as it is in messages; any other one is taken for the
// source itself, and shown as [string "…"]. The error is an *Error whose Value is the message.
func (s *State) Load(name, source string) (*Function, error) { return s.load(name, source, false) }

// LoadDebug compiles a chunk that calls the line hook (SetLineHook) at each of its statements. Others never do, and
// run at full speed.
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

// SetHook has f called about every n steps (0: 100,000): a backward jump or a call of a function is one, and Spend
// adds more. f may leave the script standing for a while. An error that it returns ends the script: no pcall catches
// it, and Run returns it in Error.Cause. Without f there is no hook.
func (s *State) SetHook(n int, f func() error) {
	m := s.machine
	if n == 0 {
		n = hookEvery
	}
	m.hookEvery = n
	m.steps = n
	m.hook = f
}

// Spend counts steps of work that a Go function does by itself: a loop that a script can make long.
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

// SetLineHook has f called before each statement of functions that LoadDebug made, unless it stands on the line of the
// one before.
func (s *State) SetLineHook(f func(line int)) { s.machine.lineHook = f }
