package lua

import "slices"

// function is a function while it is compiled.
type function struct {
	proto    *prototype
	outer    *function
	parser   *parser
	block    *block
	target   int     // the last place that something jumps to: nothing before it may be merged
	pending  int     // jumps to the next instruction
	free     int     // first free register
	declared []int32 // locals in scope, by their index in proto.locals; those from active on are not there yet
	active   int
	constant *Table                  // index of each constant, once there are many
	recent   [recentConstants]uint16 // places of constants, by the hash of strings
}

// none ends a list of jumps.
const none = -1

func (f *function) here() int { return len(f.proto.code) }

// emit appends an instruction, on the line of the word that was consumed last.
func (f *function) emit(i instruction) int {
	f.patchPending()
	f.parser.charge(2 * instructionBytes) // append leaves as much again behind
	f.proto.code = append(f.proto.code, i)
	f.proto.lines = append(f.proto.lines, int32(f.parser.lastLine))
	return len(f.proto.code) - 1
}

func (f *function) fixLine(line int) { f.proto.lines[len(f.proto.lines)-1] = int32(line) }

// nils sets n registers to nil, together with those that the instruction before has set.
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

// Jumps that are not patched yet are chained through their distances.

func (f *function) jump() int {
	pending := f.pending
	f.pending = none
	j := f.emit(encodeX(opJump, 0, none))
	f.join(&j, pending)
	return j
}

// label makes the next instruction one that may be jumped to.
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

// join appends list b of jumps to list a.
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

// condition is the instruction that decides whether a jump is taken.
func (f *function) condition(at int) *instruction {
	if at >= 1 && f.proto.code[at-1].op() >= opEqual && f.proto.code[at-1].op() <= opTestSet {
		return &f.proto.code[at-1]
	}
	return &f.proto.code[at]
}

// needsValue tells whether a jump of the list comes from something that leaves no value.
func (f *function) needsValue(list int) bool {
	for ; list != none; list = f.destination(list) {
		if f.condition(list).op() != opTestSet {
			return true
		}
	}
	return false
}

// keepIn has a test put its value into a register, or into none.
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

// patchValues aims the jumps that leave a value in reg at one place, the others at another.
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
	linearConstants = 24 // so many are searched one by one
)

// addConstant gives the index of a constant, which is there once. As in PUC, 0 and -0 are the same one.
func (f *function) addConstant(v Value) int {
	p := f.proto
	var recent *uint16
	if v.IsString() { // names come again and again, and are mostly one object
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

// constantKey stands for nil in the index, which cannot hold it.
func constantKey(v Value) Value {
	if v.IsNil() {
		return Light(0)
	}
	return v
}
