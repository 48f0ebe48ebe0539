package lua

// calculate applies the arithmetic opcode op to a and b.
func calculate(op opcode, a, b float64) float64 {
	switch op {
	case opAdd:
		return a + b
	case opSub:
		return a - b
	case opMul:
		return a * b
	case opDiv:
		return a / b
	case opMod:
		return modulo(a, b)
	case opPow:
		return power(a, b)
	}
	return -a
}

// arithmetic evaluates instruction i for operands that are not both numbers. It converts numeric strings, or calls a
// metamethod.
func (s *State) arithmetic(i instruction) (Value, *Error) {
	a, b := s.operand(i.b()), s.operand(i.c())
	if i.op() == opMinus {
		b = a
	}
	x, okX := a.ToNumber()
	y, okY := b.ToNumber()
	if okX && okY {
		return Number(calculate(i.op(), x, y)), nil
	}
	e := eventAdd + event(i.op()-opAdd)
	h := s.handler(a, e)
	if h.IsNil() {
		h = s.handler(b, e)
	}
	if h.IsNil() {
		reg, v := i.b(), a
		if okX {
			reg, v = i.c(), b
		}
		return Value{}, s.typeError("perform arithmetic on", v, reg)
	}
	return s.Call1(h, a, b), nil
}

// operand is the value of a register or constant of the running function.
func (s *State) operand(o int) Value {
	f := &s.frames[s.depth]
	if o >= constantBit {
		return f.fn.proto.constants[o-constantBit]
	}
	return s.stack[int(f.base)+o]
}

func (s *State) length(v Value, reg int) int {
	switch v.Kind() {
	case KindString:
		return v.str().n
	case KindTable:
		return (*Table)(v.p).Len()
	}
	panic(s.typeError("get length of", v, reg))
}

// equal is a == b.
func (s *State) equal(a, b Value) bool {
	if a.Same(b) {
		return true
	}
	k := a.Kind()
	if k != b.Kind() || k != KindTable && k != KindUserdata {
		return false
	}
	h := s.sameHandler(a, b, eventEqual)
	return !h.IsNil() && s.Call1(h, a, b).Truthy()
}

// sameHandler returns the metamethod for e if a and b have the same one, or else nil.
func (s *State) sameHandler(a, b Value, e event) Value {
	h := s.handler(a, e)
	if h.IsNil() || !h.Same(s.handler(b, e)) {
		return Value{}
	}
	return h
}

// less is a < b.
func (s *State) less(a, b Value) bool {
	if a.Kind() == b.Kind() {
		switch a.Kind() {
		case KindNumber:
			return a.n < b.n
		case KindString:
			return a.str().text() < b.str().text()
		}
		if h := s.sameHandler(a, b, eventLess); !h.IsNil() {
			return s.Call1(h, a, b).Truthy()
		}
	}
	s.compareError(a, b)
	return false
}

// lessEq is a <= b. Without an __le metamethod, it falls back to not (b < a).
func (s *State) lessEq(a, b Value) bool {
	if a.Kind() == b.Kind() {
		switch a.Kind() {
		case KindNumber:
			return a.n <= b.n
		case KindString:
			return a.str().text() <= b.str().text()
		}
		if h := s.sameHandler(a, b, eventLessEq); !h.IsNil() {
			return s.Call1(h, a, b).Truthy()
		}
		if h := s.sameHandler(b, a, eventLess); !h.IsNil() {
			return !s.Call1(h, b, a).Truthy()
		}
	}
	s.compareError(a, b)
	return false
}

// concat concatenates the registers from..to of the running function. It works from the right, and joins each run of
// strings and numbers in one step.
func (s *State) concat(from, to int) Value {
	r := s.registers()
	for {
		first, n := to, 0
		for first >= from {
			size, ok := textSize(r[first])
			if !ok {
				break
			}
			n += size
			first--
		}
		first++
		if first < to {
			r[first] = s.join(r[first:to+1], n)
		} else {
			first = to - 1
			v := s.concatWith(r[first], r[to], first)
			r = s.registers()
			r[first] = v
		}
		if to = first; to == from {
			return r[from]
		}
	}
}

func (s *State) registers() []Value {
	f := &s.frames[s.depth]
	return s.stack[f.base : int(f.base)+f.fn.proto.registers]
}

// textSize returns the length of a string, or an upper bound for the length of a number's text. It reports false for
// other kinds.
func textSize(v Value) (int, bool) {
	switch v.Kind() {
	case KindString:
		return v.str().n, true
	case KindNumber:
		return numberBytesMax, true
	}
	return 0, false
}

const numberBytesMax = 32

// join concatenates v, which holds only strings and numbers. size is the sum of their textSize.
func (s *State) join(v []Value, size int) Value {
	var buffer [4 * numberBytesMax]byte
	digits := buffer[:0] // the text of each number in order, prefixed by a length byte
	for i := range v {
		if v[i].IsNumber() {
			from := len(digits)
			digits = appendNumber(append(digits, 0), v[i].n)
			n := len(digits) - from - 1
			digits[from] = byte(n)
			size += n - numberBytesMax
		}
	}
	var short [recentBytesMax]byte
	var t *str
	b := short[:]
	if size > len(short) {
		t = s.heap.alloc(size)
		b = t.bytes()
	}
	for i := range v {
		if v[i].IsNumber() {
			n := int(digits[0])
			b = b[copy(b, digits[1:1+n]):]
			digits = digits[1+n:]
		} else {
			b = b[copy(b, v[i].str().text()):]
		}
	}
	if t == nil {
		return s.NewBytes(short[:size])
	}
	return t.value()
}

// concatWith concatenates a and b by the __concat metamethod, as at least one is neither a string nor a number. reg is
// a's register, for error messages.
func (s *State) concatWith(a, b Value, reg int) Value {
	h := s.handler(a, eventConcat)
	if h.IsNil() {
		h = s.handler(b, eventConcat)
	}
	if h.IsNil() {
		v := a
		if _, ok := textSize(a); ok {
			v, reg = b, reg+1
		}
		panic(s.typeError("concatenate", v, reg))
	}
	return s.Call1(h, a, b)
}
