package lua

// routine is the coroutine state of a State.
type routine struct {
	status routineStatus
	// level is machine.nested at the time of the resume. The coroutine may yield only at that level.
	level int
	// from and n locate the yielded values: n slots of the coroutine's stack, starting at from.
	from int
	n    int
}

type routineStatus uint8

const (
	suspended routineStatus = iota
	running
	normal // The coroutine has resumed another one.
	dead
)

var statusNames = [...]string{"suspended", "running", "normal", "dead"}

// The initial capacity of a coroutine: stack slots beyond its function's registers, and call frames.
const (
	routineSlots  = stackSlack + 4
	routineFrames = 3
)

func openCoroutine(s *State) {
	t := s.NewTable(0, 6)
	s.Register(t, "create", coCreate)
	s.Register(t, "resume", coResume)
	s.Register(t, "running", coRunning)
	s.Register(t, "status", coStatus)
	s.Register(t, "wrap", coWrap)
	s.Register(t, "yield", coYield)
	s.globals.SetText("coroutine", t.Value())
}

func (s *State) newRoutine() *State {
	f := s.Arg(1).Function()
	if f == nil || f.Native() {
		s.ArgError(1, "Lua function expected")
	}
	co := newThread(s.heap, s.machine, s.globals, 1+f.proto.registers+routineSlots, routineFrames)
	co.stack[0], co.top = f.Value(), 1
	return co
}

func coCreate(s *State) int {
	s.Push(s.newRoutine().value())
	return 1
}

func (s *State) argThread(i int) *State {
	v := s.Arg(i)
	if v.Kind() != KindThread {
		s.ArgError(i, "coroutine expected")
	}
	return (*State)(v.p)
}

func coResume(s *State) int {
	co := s.argThread(1)
	r, err := s.resume(co, s.stack[s.base+1:s.base+s.args])
	if err != nil {
		s.Push(Bool(false))
		s.Push(err.Value)
		return 2
	}
	s.Push(Bool(true))
	return 1 + s.pushAll(r)
}

func (s *State) pushAll(v []Value) int {
	if s.top+len(v) > s.room {
		s.extend(s.top + len(v))
	}
	for i, x := range v { // There are usually one or two values, for which copy is slower.
		s.stack[s.top+i] = x
	}
	s.top += len(v)
	return len(v)
}

func coWrap(s *State) int {
	co := s.newRoutine().value()
	s.Push(co)
	s.Push(s.newGoClosure(coWrapped, co, Value{}))
	return 1
}

func coWrapped(s *State) int {
	co, _, _ := s.captured()
	r, err := s.resume((*State)(co.p), s.stack[s.base:s.base+s.args])
	if err == nil {
		return s.pushAll(r)
	}
	err.Value, s.machine.thrown = s.withPosition(1, err.Value), err
	return throwResult
}

func coYield(s *State) int {
	if s == s.heap.main || s.machine.nested != s.routine.level {
		s.Failf("attempt to yield across metamethod/C-call boundary")
	}
	s.routine.from, s.routine.n = s.base, s.args
	return yieldResult
}

func coRunning(s *State) int {
	if s == s.heap.main {
		s.Push(Value{})
	} else {
		s.Push(s.value())
	}
	return 1
}

func coStatus(s *State) int {
	s.Push(s.NewString(statusNames[s.argThread(1).routine.status]))
	return 1
}

// resume runs co until it yields or ends. The results alias co's stack.
func (s *State) resume(co *State, args []Value) (results []Value, err *Error) {
	m := s.machine
	if co.routine.status != suspended {
		return nil, s.raised(s.NewString("cannot resume " + statusNames[co.routine.status] + " coroutine"))
	}
	if m.nested >= nestedMax {
		return nil, s.raised(s.NewString("C stack overflow"))
	}
	nested, before := m.nested, s.routine.status
	m.nested++
	s.routine.status = normal
	co.routine.status = running
	co.routine.level = m.nested
	s.heap.running = co
	defer func() {
		m.nested = nested
		s.routine.status = before
		s.heap.running = s
		if e := recovered(recover()); e != nil {
			err = e
		}
		if err == nil {
			return
		}
		co.routine.status = dead
		co.closeUpvalues(0)
		if err.Cause != nil {
			panic(err)
		}
	}()
	switch co.proceed(args) {
	case thrown:
		return nil, m.takeThrown()
	case returned:
		co.routine.status = dead
		return co.stack[:co.top], nil
	}
	co.routine.status = suspended
	return co.stack[co.routine.from : co.routine.from+co.routine.n], nil
}

// proceed starts the coroutine's function with args, or continues after its yield, with args as the yield's results.
func (s *State) proceed(args []Value) progress {
	if s.depth == 0 {
		s.top = 1
		s.pushAll(args)
		s.enter(s.stack[0].Function(), 0, len(args), -1)
		return s.execute(0)
	}
	f := &s.frames[s.depth]
	call := f.fn.proto.code[f.pc-1]
	at, want := int(f.base)+int(call.a()), call.c()-1
	if call.op() == opTailCall {
		want = -1
	}
	s.top = s.high()
	s.pushAll(args)
	s.deliver(at, s.top-len(args), len(args), want)
	return s.execute(0)
}
