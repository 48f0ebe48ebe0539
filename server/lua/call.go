package lua

// frame is the call frame of a running function.
type frame struct {
	// fn is the function. It is nil in the bottom frame, which stands for the host.
	fn *Function
	// pc is the index of the next instruction. execute saves it before any call or error that may read it.
	pc int
	// held is the number of bytes that the function keeps in Go memory; see State.hold.
	held int
	// base is the stack index of the function's first register.
	base int32
	// results is the stack index where the results go, which held the function at the call.
	results int32
	// want is the number of results that the caller wants, or -1 for all.
	want int32
	// extra is the number of variadic arguments, which lie just below base.
	extra int32
	// tails counts the tail calls that have reused this frame.
	tails int32
	// shown is the index of the last opLine that ran in this frame; see showLine.
	shown int32
}

func (f *frame) lua() bool { return f.fn != nil && f.fn.proto != nil }

const (
	// registersRoom is the length of the register array that State.execute sees, so that any byte is a valid index.
	registersRoom = 256
	// stackSlack is the number of spare slots after the last register, so that a slice that starts there still points into
	// the stack.
	stackSlack    = 4
	stackSlotsMin = 256 // stackSlotsMin is the initial stack size of the main thread.
	// roomMin is the number of usable stack slots (State.room) after a script ends. It is small, because that many slots
	// are cleared after the next script.
	roomMin        = 48
	framesMin      = 16
	stackSlotsKept = 4096
)

// extend grows the stack so that at least the first to slots are usable. It may move the stack.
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

// growInCall is like heap.grow, but keeps the whole usable stack alive in a collection. It is for moments in a call
// when arguments or results may lie above top.
func (s *State) growInCall(n int) {
	top := s.top
	s.top = s.room
	s.heap.grow(n)
	s.top = top
}

// high returns the index after the last stack slot in use. For a Lua function that is the end of its registers: any
// results that a call has left above them are consumed by the next instruction, before high can be called.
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

// progress is the outcome of starting or running a call.
type progress uint8

const (
	returned progress = iota // The function has returned.
	entered                  // A Lua function's frame is set up, and execute must run it.
	yielded                  // The running coroutine has yielded.
	thrown                   // A function has failed with machine.thrown; its frame is not unwound yet.
)

// Special values that a Go function returns instead of its number of results.
const (
	yieldResult = -1
	throwResult = -2
)

// begin starts a call of the value in stack slot at, with the n values after it as arguments. A Go function runs at
// once, whereas a Lua function only gets its frame.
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

// callable inserts the __call metamethod of the value in stack slot at, so that the value becomes its first argument.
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

// enter pushes the frame for a call of the Lua function f.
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

// spread moves the named parameters of a variadic function above its n arguments, which start at stack slot from. It
// returns the number of variadic arguments.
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
		s.top = base + p.parameters + 1 // Keep the arguments alive during the allocation, as there is no frame yet.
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

// deliver moves n results from stack slot from to slot to, padding with nil or truncating to want. It uses a loop
// because copy is slower for so few values.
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

// callAt calls the value in stack slot at with n arguments, and runs it to completion. An error is raised as a panic.
func (s *State) callAt(at, n, want int) {
	if err := s.callOrThrow(at, n, want); err != nil {
		panic(err)
	}
}

// callOrThrow is like callAt, but returns the error of a Throw instead of panicking, with nothing unwound yet.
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

// nestedTooDeep raises "C stack overflow" at nestedMax. Error handlers may nest an eighth deeper before they fail too.
func (s *State) nestedTooDeep() {
	if s.machine.nested == nestedMax {
		s.Failf("C stack overflow")
	}
	if s.machine.nested >= nestedMax+nestedMax/8 {
		s.Raise(s.NewString("error in error handling"))
	}
}

// place copies f and args onto the stack above all slots in use, and returns the index of f.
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

// Call calls f from within a Go function, honoring __call. The results are valid until the next call or allocation. An
// error propagates to the enclosing pcall or Run.
func (s *State) Call(f Value, args ...Value) []Value {
	top, at := s.top, s.place(f, args)
	s.callAt(at, len(args), -1)
	r := s.stack[at:s.top:s.top]
	s.top = top
	return r
}

// Call1 is like Call, but returns only the first result.
func (s *State) Call1(f Value, args ...Value) Value {
	top, at := s.top, s.place(f, args)
	s.callAt(at, len(args), 1)
	s.top = top
	return s.stack[at]
}

// Try is like Call, but catches errors, as pcall does.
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

// try calls the value in stack slot at with n arguments, and catches its error. Unless handler is nil, the error is
// passed through it before anything is unwound, as in xpcall.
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
			panic(err) // The host's hook has ended the script, which no pcall may catch.
		}
	}()
	return s.callOrThrow(at, n, -1)
}

// handle replaces err's value with the result of calling handler on it. If handler fails, the value becomes "error in
// error handling".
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

// finish clears what a script has left on the stack, except for its results, and shrinks a large stack.
func (s *State) finish(results int) {
	if s.heap.runs == 0 { // A collection during the script counted values that are now dropped.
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

// share returns the open upvalue for the stack slot index, creating it if necessary.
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

// closeUpvalues closes the open upvalues at stack slot from and above: each copies its value off the stack.
func (s *State) closeUpvalues(from int) {
	for u := s.open; u != nil && u.index >= from; u = s.open {
		u.own = *u.at
		u.at = &u.own
		s.open, u.next = u.next, nil
	}
}
