package lua

// frame is a running function.
type frame struct {
	fn      *Function // nil: the host
	pc      int       // next instruction, written whenever something may look
	held    int       // bytes that it keeps in Go memory: see State.hold
	base    int32     // its first register
	results int32     // slot that held the function, where its results go
	want    int32     // number of results, -1: all
	extra   int32     // arguments in ..., which lie below base
	tails   int32     // tail calls that have replaced this frame
	shown   int32     // instruction for which the line hook was called last
}

func (f *frame) lua() bool { return f.fn != nil && f.fn.proto != nil }

const (
	registersRoom  = 256 // what the machine sees as registers: see State.execute
	stackSlack     = 4   // slots behind the last register, so that a slice that starts there still points into the stack
	stackSlotsMin  = 256 // of the main thread
	roomMin        = 48  // slots that a finished script clears
	framesMin      = 16
	stackSlotsKept = 4096
)

// extend makes at least to slots usable.
func (s *State) extend(to int) {
	if need := to + stackSlack; need > len(s.stack) {
		s.growInCall(2 * need * valueBytes)
		bigger := make([]Value, 2*need)
		copy(bigger, s.stack)
		s.stack = bigger
		for u := s.open; u != nil; u = u.next {
			u.at = &s.stack[u.index]
		}
	}
	s.room = max(to, min(2*s.room, len(s.stack)-stackSlack))
}

// growInCall is heap.grow for a moment at which arguments or results may lie anywhere on the stack.
func (s *State) growInCall(n int) {
	top := s.top
	s.top = s.room
	s.heap.grow(n)
	s.top = top
}

// high is behind the last slot in use. A Lua function has all of its registers; what a call has left above them is
// taken by the next instruction, before anything asks here.
func (s *State) high() int {
	if f := &s.frames[s.depth]; f.lua() {
		return int(f.base) + f.fn.proto.registers
	}
	return s.top
}

func (s *State) growFrames() {
	if len(s.frames) >= callsMax {
		s.Failf("stack overflow")
	}
	s.growInCall(len(s.frames) * frameBytes)
	frames := make([]frame, min(2*len(s.frames), callsMax))
	copy(frames, s.frames)
	s.frames = frames
}

// progress tells how far a call has come.
type progress uint8

const (
	returned progress = iota // the function has run
	entered                  // a Lua function has its frame, for execute
	yielded                  // the coroutine is to be left
	thrown                   // a function has ended with machine.thrown; its frame is still there
)

// What a Go function returns in place of a number of results.
const (
	yieldResult = -1
	throwResult = -2
)

// begin calls what stands in slot at with the n values behind it.
func (s *State) begin(at, n, want int) progress {
	var f *Function
	if v := s.stack[at]; v.Kind() == KindFunction {
		f = (*Function)(v.p)
	} else {
		f = s.callable(at, n)
		n++
	}
	if f.proto != nil {
		s.enter(f, at, n, want)
		return entered
	}
	return s.callGo(f, at, n, want)
}

// callable puts the __call of a value in its place, the value being the first argument.
func (s *State) callable(at, n int) *Function {
	v := s.stack[at]
	h := s.handler(v, eventCall)
	if h.Kind() != KindFunction {
		panic(s.typeError("call", v, at-int(s.frames[s.depth].base)))
	}
	if at+n+2 > s.room {
		s.extend(at + n + 2)
	}
	copy(s.stack[at+1:at+n+2], s.stack[at:at+n+1])
	s.stack[at] = h
	s.top = at + n + 2
	return (*Function)(h.p)
}

// enter makes the frame of a Lua function.
func (s *State) enter(f *Function, at, n, want int) {
	p := f.proto
	base, extra := at+1, 0
	if p.varargs {
		base += n
	}
	if base+p.registers > s.room {
		s.extend(base + p.registers)
	}
	if p.varargs {
		extra = s.spread(p, at+1, n)
	} else {
		for i := n; i < p.parameters; i++ {
			s.stack[base+i] = Value{}
		}
	}
	if s.depth+1 == len(s.frames) {
		s.growFrames()
	}
	s.depth++
	r := &s.frames[s.depth]
	r.fn = f
	r.pc = 0
	r.held = 0
	r.tails = 0
	r.shown = 0
	r.base = int32(base)
	r.results = int32(at)
	r.want = int32(want)
	r.extra = int32(extra)
}

// spread copies the named parameters above the arguments of a function with ..., and gives the number of the others.
func (s *State) spread(p *prototype, from, n int) int {
	base := from + n
	for i := range p.parameters {
		if i < n {
			s.stack[base+i], s.stack[from+i] = s.stack[from+i], Value{}
		} else {
			s.stack[base+i] = Value{}
		}
	}
	extra := max(n-p.parameters, 0)
	s.stack[base+p.parameters] = Value{}
	if p.argTable {
		s.top = base + p.parameters + 1 // keeps the arguments alive until the frame is there
		t := s.NewTable(extra, 1)
		for i := range extra {
			t.SetInt(i+1, s.stack[base-extra+i])
		}
		t.SetText("n", Int(extra))
		s.stack[base+p.parameters] = t.Value()
	}
	return extra
}

// callGo runs a Go function.
func (s *State) callGo(f *Function, at, n, want int) progress {
	base, args := s.base, s.args
	if s.depth+1 == len(s.frames) {
		s.growFrames()
	}
	s.depth++
	fr := &s.frames[s.depth]
	// No other field of a Go function's frame is ever read.
	fr.fn = f
	fr.held = 0
	fr.tails = 0
	fr.want = int32(want)
	s.base = at + 1
	s.args = n
	s.top = at + 1 + n
	if s.top > s.room {
		s.extend(s.top)
	}
	r := f.native(s)
	if r == throwResult {
		return thrown
	}
	s.depth--
	s.base, s.args = base, args
	switch {
	case r == yieldResult:
		return yielded
	case r == 1 && want == 1:
		s.stack[at] = s.stack[s.top-1]
	default:
		s.deliver(at, s.top-r, r, want)
	}
	return returned
}

// deliver moves n values to where the caller wants them. They are mostly few, for which copy is slower.
func (s *State) deliver(to, from, n, want int) {
	if want < 0 {
		want, s.top = n, to+n
	}
	for i := range want {
		var v Value
		if i < n {
			v = s.stack[from+i]
		}
		s.stack[to+i] = v
	}
}

// callAt calls what stands in slot at to its end, from Go.
func (s *State) callAt(at, n, want int) {
	if err := s.callOrThrow(at, n, want); err != nil {
		panic(err)
	}
}

// callOrThrow is callAt that returns the error of a Throw, with nothing unwound yet.
func (s *State) callOrThrow(at, n, want int) *Error {
	m := s.machine
	m.nested++
	if m.nested >= nestedMax {
		s.nestedTooDeep()
	}
	p := s.begin(at, n, want)
	if p == entered {
		p = s.execute(s.depth - 1)
	}
	if p == thrown {
		return m.takeThrown()
	}
	m.nested--
	return nil
}

// nestedTooDeep leaves a handler of the error some room, and no more than that.
func (s *State) nestedTooDeep() {
	if s.machine.nested == nestedMax {
		s.Failf("C stack overflow")
	}
	if s.machine.nested >= nestedMax+nestedMax/8 {
		s.Raise(s.NewString("error in error handling"))
	}
}

// place writes a function with its arguments behind all that is in use.
func (s *State) place(f Value, args []Value) int {
	at := s.high()
	end := at + 1 + len(args)
	if end > s.room {
		s.extend(end)
	}
	s.stack[at] = f
	for i, v := range args {
		s.stack[at+1+i] = v
	}
	return at
}

// Call calls a value, with metamethods, from within a Go function. The results are valid until the next call or
// allocation. An error goes on to whoever catches it.
func (s *State) Call(f Value, args ...Value) []Value {
	top, at := s.top, s.place(f, args)
	s.callAt(at, len(args), -1)
	r := s.stack[at:s.top:s.top]
	s.top = top
	return r
}

// Call1 is Call for its first result.
func (s *State) Call1(f Value, args ...Value) Value {
	top, at := s.top, s.place(f, args)
	s.callAt(at, len(args), 1)
	s.top = top
	return s.stack[at]
}

// Try is Call with errors caught, as pcall does.
func (s *State) Try(f Value, args ...Value) ([]Value, *Error) {
	top, at := s.top, s.place(f, args)
	err := s.try(at, len(args), Value{})
	r := s.stack[at:max(at, s.top):max(at, s.top)]
	s.top = top
	if err != nil {
		return nil, err
	}
	return r, nil
}

// try calls what stands in slot at and catches its error. Before anything is unwound, the error goes through handler,
// if there is one.
func (s *State) try(at, n int, handler Value) (err *Error) {
	depth := s.depth
	base := s.base
	args := s.args
	nested := s.machine.nested
	defer func() {
		if e := recovered(recover()); e != nil {
			err = e
		}
		if err == nil {
			return
		}
		if !handler.IsNil() && err.Cause == nil {
			s.handle(handler, err)
		}
		s.depth = depth
		s.base = base
		s.args = args
		s.machine.nested = nested
		s.top = at
		s.closeUpvalues(at)
		if err.Cause != nil {
			panic(err) // nothing in a script catches the host's own end of it
		}
	}()
	return s.callOrThrow(at, n, -1)
}

// handle replaces an error by what a handler makes of it. One that fails has its own end.
func (s *State) handle(handler Value, err *Error) {
	defer func() {
		if e := recovered(recover()); e != nil {
			err.Value, err.Cause = s.NewString("error in error handling"), e.Cause
		}
	}()
	err.Value = s.Call1(handler, err.Value)
}

// Run calls a function from outside of any script and returns its results, which are valid until the next call. The
// error is an *Error.
func (s *State) Run(f *Function, args ...Value) (results []Value, err error) {
	defer func() {
		if e := recovered(recover()); e != nil {
			s.closeUpvalues(0)
			results, err = nil, e
			s.depth = 0
			s.base = 0
			s.args = 0
			s.machine.nested = 0
			s.finish(0)
		}
	}()
	s.top = 0
	s.heap.runs++
	at := s.place(f.Value(), args)
	s.callAt(at, len(args), -1)
	n := s.top
	s.finish(n)
	return s.stack[:n:n], nil
}

// finish forgets what a script has left on the stack.
func (s *State) finish(results int) {
	if s.heap.runs == 0 { // a collection has counted what the script held at the time
		s.RootsDropped()
	}
	if results > s.room {
		results = s.room
	}
	clear(s.stack[results:s.room])
	s.top = results
	s.room = max(roomMin, results)
	if len(s.stack) > stackSlotsKept && results < stackSlotsMin-stackSlack {
		s.stack = append(make([]Value, 0, stackSlotsMin), s.stack[:stackSlotsMin]...)
	}
	if len(s.frames) > stackSlotsKept {
		s.frames = make([]frame, framesMin)
	}
}

// Upvalues.

// share finds or makes the upvalue of a slot of the stack.
func (s *State) share(index int) *upvalue {
	at := &s.open
	for *at != nil && (*at).index > index {
		at = &(*at).next
	}
	if *at == nil || (*at).index != index {
		*at = &upvalue{at: &s.stack[index], own: s.value(), index: index, next: *at}
	}
	return *at
}

// closeUpvalues parts the variables in slot from and above from the stack.
func (s *State) closeUpvalues(from int) {
	for u := s.open; u != nil && u.index >= from; u = s.open {
		u.own = *u.at
		u.at = &u.own
		s.open, u.next = u.next, nil
	}
}
