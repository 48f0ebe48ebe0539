package lua

import (
	"math"
	"unsafe"
)

// execute runs the Lua function of the current frame, and those that it calls, until the call depth is back at stop, or
// until a function yields or throws.
//
// What the loop needs at each instruction lives in local variables. The registers are a pointer to an array of 256, so
// that a one-byte index needs no bounds check. Any instruction that may call a function may move the stack and frames:
// it saves pc first, and continues at reload, or at load if another function runs now. That also keeps f and r constant
// inside the loop, where the Go compiler would otherwise spill them at every instruction.
func (s *State) execute(stop int) progress {
	var (
		f    *frame
		fn   *Function
		code []instruction
		k    []Value
		r    *[registersRoom]Value
		pc   int
	)
	m := s.machine
load:
	fn, pc = s.frames[s.depth].fn, s.frames[s.depth].pc
	code, k = fn.proto.code, fn.proto.constants
reload:
	f, r = s.current()
	for {
		i := code[pc]
		pc++
		a := i.a()
		switch i.op() {
		case opMove:
			r[a] = r[i.rb()]
		case opConstant:
			r[a] = k[i.x()]
		case opBool:
			r[a] = Bool(i.b() != 0)
			if i.c() != 0 {
				pc++
			}
		case opNil:
			for j := int(a); j <= i.b(); j++ {
				r[uint8(j)] = Value{}
			}
		case opGetUp:
			r[a] = *fn.upvalues[i.b()].at
		case opSetUp:
			*fn.upvalues[i.b()].at = r[a]
		case opGetGlobal:
			if n := fn.env.nodeAt(k[i.x()].str()); n != nil && n.value.p != nil {
				r[a] = n.value
				continue
			}
			f.pc = pc
			s.setRegister(a, s.index(fn.env.Value(), k[i.x()], -1))
			goto reload
		case opSetGlobal:
			f.pc = pc
			s.setIndex(fn.env.Value(), k[i.x()], r[a], -1)
			goto load
		case opGetField:
			if t := r[i.rb()].Table(); t != nil {
				if n := t.nodeAt(k[i.c()-constantBit].str()); n != nil && n.value.p != nil {
					r[a] = n.value
					continue
				}
			}
			goto general
		case opGetIndex:
			key := operand(r, k, i.c())
			if t := r[i.rb()].Table(); t != nil {
				var v Value
				if n := int(key.n); key.p == unsafe.Pointer(&numberTag) && float64(n) == key.n &&
					uint(n-1) < uint(len(t.array)) {
					v = t.array[n-1]
				} else if key.IsString() {
					v = t.getStr(key.str())
				} else {
					v = t.Get(*key)
				}
				if v.p != nil || t.meta == nil {
					r[a] = v
					continue
				}
			}
			goto general
		case opSetField:
			v := operand(r, k, i.c())
			f.pc = pc
			if t := r[a].Table(); t != nil && t.meta == nil && !t.ReadOnly() {
				t.setStr(k[i.b()-constantBit].str(), *v)
				continue
			}
			s.setIndex(r[a], k[i.b()-constantBit], *v, int(a))
			goto load
		case opSetIndex:
			key, v := operand(r, k, i.b()), operand(r, k, i.c())
			f.pc = pc
			if t := r[a].Table(); t != nil && t.meta == nil && !t.ReadOnly() && key.p != nil && key.n == key.n {
				if n := int(key.n); key.IsNumber() && float64(n) == key.n && uint(n-1) < uint(len(t.array)) {
					t.array[n-1] = *v
				} else {
					t.Set(*key, *v)
				}
				continue
			}
			s.setIndex(r[a], *key, *v, int(a))
			goto load
		case opSelf:
			o := r[i.rb()]
			if v := s.method(o, *operand(r, k, i.c())); v.p != nil {
				r[a+1], r[a] = o, v
				continue
			}
			f.pc = pc
			s.setRegister(a, s.index(o, *operand(r, k, i.c()), i.b()))
			s.setRegister(a+1, o)
			goto reload
		case opTable:
			f.pc = pc
			r[a] = s.NewTable(unpackSize(i.b()), unpackSize(i.c())).Value()
		case opSetList:
			n := i.b()
			if n == 0 {
				n = s.top - int(f.base) - int(a) - 1
			}
			f.pc = pc
			at := int(f.base) + int(a)
			(*Table)(r[a].p).setList(i.x(), s.stack[at+1:at+1+n])

		case opAdd:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(x.n + y.n)
				continue
			}
			goto general
		case opSub:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(x.n - y.n)
				continue
			}
			goto general
		case opMul:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(x.n * y.n)
				continue
			}
			goto general
		case opDiv:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(x.n / y.n)
				continue
			}
			goto general
		case opMod:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(modulo(x.n, y.n))
				continue
			}
			goto general
		case opPow:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(power(x.n, y.n))
				continue
			}
			goto general
		case opMinus:
			if x := &r[i.rb()]; x.p == unsafe.Pointer(&numberTag) {
				r[a].setNumber(-x.n)
				continue
			}
			goto general
		case opNot:
			r[a] = Bool(!r[i.rb()].Truthy())
		case opLen:
			f.pc = pc
			r[a].setNumber(float64(s.length(r[i.rb()], i.b())))
		case opConcat:
			f.pc = pc
			if b := i.rb(); i.rc() == b+1 && r[b].Kind() == KindString && r[b+1].Kind() == KindString {
				r[a] = s.heap.joined(r[b].str(), r[b+1].str())
				continue
			}
			s.setRegister(a, s.concat(i.b(), i.c()))
			goto reload

		case opJump:
			x := i.x()
			pc += x
			if x < 0 {
				m.steps--
				if m.steps < 0 {
					f.pc = pc
					s.callHook()
					goto load
				}
			}
		case opEqual, opLess, opLessEq:
			x, y := operand(r, k, i.b()), operand(r, k, i.c())
			var holds bool
			if x.p == unsafe.Pointer(&numberTag) && y.p == unsafe.Pointer(&numberTag) {
				switch i.op() {
				case opEqual:
					holds = x.n == y.n
				case opLess:
					holds = x.n < y.n
				default:
					holds = x.n <= y.n
				}
			} else if i.op() == opEqual && x.IsString() {
				holds = y.IsString() && s.heap.equal(x.str(), y.str())
			} else {
				f.pc = pc
				if s.compare(i.op(), *x, *y) != (a != 0) {
					pc++
				}
				goto reload
			}
			if holds != (a != 0) {
				pc++
			}
		case opTest:
			if r[a].Truthy() != (i.c() != 0) {
				pc++
			}
		case opTestSet:
			if v := r[i.rb()]; v.Truthy() == (i.c() != 0) {
				r[a] = v
			} else {
				pc++
			}

		case opCall, opTailCall:
			at := int(f.base) + int(a)
			n := i.b() - 1
			want := i.c() - 1
			g := r[a].Function()
			if g != nil && g.unary != nil && n == 1 && want == 1 && r[a+1].IsNumber() {
				r[a] = Number(g.unary(r[a+1].n))
				continue
			}
			if n < 0 {
				n = s.top - at - 1
			}
			f.pc = pc
			m.steps--
			if m.steps < 0 {
				s.callHook()
			}
			if i.op() == opTailCall && s.replace(at, n) {
				goto load
			}
			var p progress
			if g != nil && g.proto == nil {
				p = s.callGo(g, at, n, want)
			} else if p = s.begin(at, n, want); p == entered {
				goto load
			}
			if p != returned {
				return p
			}
			goto reload
		case opReturn:
			from, n := int(f.base)+int(a), i.b()-1
			if n < 0 {
				n = s.top - from
			}
			if s.open != nil {
				s.closeUpvalues(int(f.base))
			}
			s.depth--
			s.deliver(int(f.results), from, n, int(f.want))
			if s.depth == stop {
				return returned
			}
			goto load

		case opForPrep:
			f.pc = pc
			s.prepareLoop(r[a:][:3])
			pc += i.x()
		case opForLoop:
			step, limit := r[a+2].n, r[a+1].n
			x := r[a].n + step
			if step > 0 && x <= limit || !(step > 0) && limit <= x {
				pc += i.x()
				r[a].n = x
				r[a+3].setNumber(x)
				m.steps--
				if m.steps < 0 {
					f.pc = pc
					s.callHook()
					goto load
				}
			}
		case opForIn:
			f.pc = pc
			if m.iterate(r, a, i.c()) {
				if r[a+3].p == nil {
					pc++
				}
				continue
			}
			copy(r[a+3:][:3], r[a:])
			s.callAt(int(f.base)+int(a)+3, 2, i.c())
			if _, r := s.current(); r[a+3].p != nil {
				r[a+2] = r[a+3]
			} else {
				pc++
			}
			goto reload
		case opClose:
			s.closeUpvalues(int(f.base) + int(a))
		case opClosure:
			f.pc = pc
			r[a] = s.capture(fn, int(f.base), fn.proto.functions[i.x()])
		case opVarargs:
			s.varargs(f, int(a), i.b()-1)
			goto reload
		case opLine:
			f.pc = pc
			s.showLine(f)
			goto load
		}
		continue

		// The slow path for the cases above: operands of other types, and metamethods.
	general:
		f.pc = pc
		if err := s.evaluate(i); err != nil {
			return s.throw(err)
		}
		goto reload
	}
}

// evaluate is the slow path of an indexing or arithmetic instruction, for operands of any type. It returns the errors
// that scripts catch most often, and panics with the others.
func (s *State) evaluate(i instruction) (err *Error) {
	v := s.operand(i.b())
	switch {
	case i.op() != opGetField && i.op() != opGetIndex:
		v, err = s.arithmetic(i)
	case v.IsNil():
		err = s.typeError("index", v, i.b())
	default:
		v = s.index(v, s.operand(i.c()), i.b())
	}
	if err == nil {
		s.setRegister(i.a(), v)
	}
	return err
}

// iterate is the fast path for one step of a loop over pairs or ipairs, without calling the iterator. It reports
// whether it applied. Registers a to a+2 are the iterator, its table and the last key; the loop's n variables follow.
func (m *machine) iterate(r *[registersRoom]Value, a uint8, n int) bool {
	t, last := r[a+1].Table(), r[a+2]
	var key, v Value
	switch iterator := r[a].Function(); {
	case t == nil || iterator == nil:
		return false
	case iterator == m.inext && last.IsNumber() && last.n >= 0 && last.n < math.MaxInt32:
		if v = t.GetInt(int(last.n) + 1); v.p != nil {
			key = Int(int(last.n) + 1)
		}
	case iterator == m.next:
		// The iterator Value's field n is otherwise unused, so it caches the Walk cursor, which saves a key lookup.
		at := int(r[a].n)
		if !t.cameFrom(at, last) {
			var ok bool
			if at, ok = t.after(last); !ok {
				return false
			}
		}
		key, v, at = t.Walk(at)
		r[a].n = float64(at)
	default:
		return false
	}
	r[a+2] = key
	r[a+3] = key
	r[a+4] = v
	if n > 2 {
		clear(r[a+5:][:n-2])
	}
	return true
}

// operand returns a pointer to the register or constant that the operand o names.
func operand(r *[registersRoom]Value, k []Value, o int) *Value {
	if o >= constantBit {
		return &k[o-constantBit]
	}
	return &r[uint8(o)]
}

// setNumber stores f in v. It skips the pointer write if v is already a number, which avoids Go's write barrier.
func (v *Value) setNumber(f float64) {
	v.n = f
	if v.p != unsafe.Pointer(&numberTag) {
		v.p = unsafe.Pointer(&numberTag)
	}
}

// current returns the running frame and its registers. Any call may move both, so they must be fetched again afterward.
func (s *State) current() (*frame, *[registersRoom]Value) {
	f := &s.frames[s.depth]
	return f, s.registersOf(f)
}

func (s *State) setRegister(a uint8, v Value) { s.stack[int(s.frames[s.depth].base)+int(a)] = v }

// registersOf returns f's registers. The array may extend past the end of the stack, since otherwise every coroutine
// would start with 4 KiB. That is safe, because enter allocates all registers that the function's code uses.
//
//go:nocheckptr
func (s *State) registersOf(f *frame) *[registersRoom]Value {
	return (*[registersRoom]Value)(unsafe.Pointer(&s.stack[f.base]))
}

func (s *State) compare(op opcode, a, b Value) bool {
	switch op {
	case opEqual:
		return s.equal(a, b)
	case opLess:
		return s.less(a, b)
	}
	return s.lessEq(a, b)
}

// replace performs a tail call: the function in stack slot at takes over the running function's frame. It reports
// false, and does nothing, unless that is a Lua function.
func (s *State) replace(at, n int) bool {
	v := s.stack[at]
	if v.Kind() != KindFunction || (*Function)(v.p).proto == nil {
		return false
	}
	f := &s.frames[s.depth]
	s.closeUpvalues(int(f.base))
	to := int(f.results)
	want := int(f.want)
	tails := f.tails
	copy(s.stack[to:], s.stack[at:at+n+1])
	s.depth--
	s.enter((*Function)(v.p), to, n, want)
	s.frames[s.depth].tails = tails + 1
	return true
}

// prepareLoop converts a numeric for loop's start, limit and step to numbers. It subtracts one step from the start,
// which opForLoop adds back.
func (s *State) prepareLoop(r []Value) {
	for i, what := range [...]string{"initial value", "limit", "step"} {
		n, ok := r[i].ToNumber()
		if !ok {
			s.Failf("'for' %s must be a number", what)
		}
		r[i].setNumber(n)
	}
	r[0].n -= r[2].n
}

// capture creates a closure of p inside outer, whose registers start at base, and binds its upvalues.
func (s *State) capture(outer *Function, base int, p *prototype) Value {
	f := s.closure(p, outer.env)
	for i, u := range p.upvalues {
		if u.local {
			f.upvalues[i] = s.share(base + int(u.index))
		} else {
			f.upvalues[i] = outer.upvalues[u.index]
		}
	}
	return f.Value()
}

// varargs copies n variadic arguments, or all if n < 0, into the registers starting at a.
func (s *State) varargs(f *frame, a, n int) {
	to, extra := int(f.base)+a, int(f.extra)
	from := int(f.base) - extra
	if n < 0 {
		n = extra
		if to+n > s.room {
			s.extend(to + n)
		}
		s.top = to + n
	}
	s.deliver(to, from, extra, n)
}

// showLine calls the line hook if a statement begins on a different line from the previous one, or after a backward
// jump.
func (s *State) showLine(f *frame) {
	m, lines := s.machine, f.fn.proto.lines
	if m.lineHook == nil {
		return
	}
	at, before := f.pc-1, int(f.shown)
	f.shown = int32(at)
	if before == 0 || at <= before || lines[at] != lines[before] {
		m.lineHook(int(lines[at]))
	}
}
