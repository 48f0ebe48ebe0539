package lua

import "slices"

// function is the compiler's state for the function being compiled.
type function struct {
	proto  *prototype
	outer  *function
	parser *parser
	block  *block
	// target is the index of the latest jump target. Instructions before it must not be merged with later ones.
	target int
	// pending is the list of jumps that lead to the next instruction to be emitted.
	pending int
	// free is the first free register.
	free int
	// declared lists the locals by their index in proto.locals. The first active are in scope; the rest are not yet.
	declared []int32
	active   int
	// constant maps each constant to its index. It is nil until there are linearConstants of them.
	constant *Table
	// recent caches the indexes of string constants, by hash.
	recent [recentConstants]uint16
}

// none ends a list of jumps.
const none = -1

func (f *function) here() int { return len(f.proto.code) }

// emit appends i, with the line of the last consumed token, and returns its index.
func (f *function) emit(i instruction) int {
	f.patchPending()
	f.parser.charge(2 * instructionBytes) // Charge double, for append's spare capacity.
	f.proto.code = append(f.proto.code, i)
	f.proto.lines = append(f.proto.lines, int32(f.parser.lastLine))
	return len(f.proto.code) - 1
}

func (f *function) fixLine(line int) { f.proto.lines[len(f.proto.lines)-1] = int32(line) }

// nils emits code that sets n registers to nil, starting at from. If possible it extends a preceding opNil instead.
func (f *function) nils(from, n int) {
	if f.here() > f.target && f.here() > 0 {
		last := &f.proto.code[f.here()-1]
		if last.op() == opNil && int(last.a()) <= from && from <= last.b()+1 {
			last.setB(max(last.b(), from+n-1))
			return
		}
	}
	f.emit(encode(opNil, from, from+n-1, 0))
}

// jump emits a jump whose target is not known yet, and returns it as a jump list. Unpatched jumps form a linked list
// through their distance operands.

func (f *function) jump() int {
	pending := f.pending
	f.pending = none
	j := f.emit(encodeX(opJump, 0, none))
	f.join(&j, pending)
	return j
}

// label marks the next instruction as a jump target, and returns its index.
func (f *function) label() int {
	f.target = f.here()
	return f.target
}

func (f *function) destination(at int) int {
	x := f.proto.code[at].x()
	if x == none {
		return none
	}
	return at + 1 + x
}

func (f *function) aim(at, dest int) { f.proto.code[at].setX(dest - at - 1) }

// join appends the jump list b to the jump list a.
func (f *function) join(a *int, b int) {
	if b == none {
		return
	}
	if *a == none {
		*a = b
		return
	}
	at := *a
	for next := f.destination(at); next != none; next = f.destination(at) {
		at = next
	}
	f.aim(at, b)
}

// condition returns the test that controls the jump at index at, or the jump itself if it is unconditional.
func (f *function) condition(at int) *instruction {
	if at >= 1 && f.proto.code[at-1].op() >= opEqual && f.proto.code[at-1].op() <= opTestSet {
		return &f.proto.code[at-1]
	}
	return &f.proto.code[at]
}

// needsValue reports whether any jump in list comes from a test that leaves no value in a register, so that a boolean
// must be loaded for it.
func (f *function) needsValue(list int) bool {
	for ; list != none; list = f.destination(list) {
		if f.condition(list).op() != opTestSet {
			return true
		}
	}
	return false
}

// keepIn makes the opTestSet before the jump at index at store its value in reg, or turns it into an opTest if no copy
// is needed. It reports false if the jump has no opTestSet.
func (f *function) keepIn(at, reg int) bool {
	i := f.condition(at)
	if i.op() != opTestSet {
		return false
	}
	if reg != none && reg != i.b() {
		i.setA(reg)
	} else {
		*i = encode(opTest, i.b(), 0, i.c())
	}
	return true
}

// patchValues patches each jump in list: one that can leave its value in reg goes to valued, and the rest go to other.
func (f *function) patchValues(list, valued, reg, other int) {
	for list != none {
		next := f.destination(list)
		if f.keepIn(list, reg) {
			f.aim(list, valued)
		} else {
			f.aim(list, other)
		}
		list = next
	}
}

func (f *function) patchPending() {
	if f.pending != none {
		f.patchValues(f.pending, f.here(), none, f.here())
		f.pending = none
	}
}

func (f *function) patchTo(list, target int) {
	if target == f.here() {
		f.patchHere(list)
	} else {
		f.patchValues(list, target, none, target)
	}
}

func (f *function) patchHere(list int) {
	f.label()
	f.join(&f.pending, list)
}

// Registers.

func (f *function) need(n int) {
	if top := f.free + n; top > f.proto.registers {
		if top >= registersMax {
			f.parser.failHere("function or expression too complex")
		}
		f.proto.registers = top
	}
}

func (f *function) reserve(n int) {
	f.need(n)
	f.free += n
}

func (f *function) release(reg int) {
	if reg < constantBit && reg >= f.active {
		f.free--
	}
}

const (
	recentConstants = 32
	linearConstants = 24 // Below this many constants, a linear search is used.
)

// addConstant returns the index of constant v, adding it if it is new. As in PUC, 0 and -0 are the same constant.
func (f *function) addConstant(v Value) int {
	p := f.proto
	var recent *uint16
	if v.IsString() { // Names recur often, usually as the same object.
		recent = &f.recent[v.str().sum()%recentConstants]
		if i := int(*recent); i < len(p.constants) && p.constants[i].p == v.p {
			return i
		}
	}
	i := f.findConstant(v)
	if i < 0 {
		i = len(p.constants)
		p.constants = append(p.constants, v)
	}
	if recent != nil {
		*recent = uint16(i)
	}
	return i
}

func (f *function) findConstant(v Value) int {
	p := f.proto
	if len(p.constants) < linearConstants {
		return slices.IndexFunc(p.constants, v.Same)
	}
	if f.constant == nil {
		f.constant = &Table{object: object{kind: KindTable}, heap: f.parser.heap}
		for i, k := range p.constants {
			f.constant.Set(constantKey(k), Int(i))
		}
	}
	if i := f.constant.Get(constantKey(v)); !i.IsNil() {
		return int(i.n)
	}
	f.constant.Set(constantKey(v), Int(len(p.constants)))
	return -1
}

// constantKey returns v's key in function.constant. nil cannot be a table key, so Light(0) stands in for it.
func constantKey(v Value) Value {
	if v.IsNil() {
		return Light(0)
	}
	return v
}
