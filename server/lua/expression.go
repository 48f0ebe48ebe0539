package lua

import "math"

// expressionKind says where the value of an expression is, as far as it is known.
type expressionKind uint8

const (
	exVoid     expressionKind = iota // an empty list
	exNil                            //
	exTrue                           //
	exFalse                          //
	exConstant                       // constant info
	exNumber                         // number, not yet a constant: it may be folded
	exLocal                          // register info
	exUpvalue                        // upvalue info
	exGlobal                         // the global whose name is constant info
	exIndexed                        // table in register info, key in register or constant aux
	exJump                           // a comparison: the jump at info is taken when it holds
	exOpen                           // the instruction at info, whose result register is still free to choose
	exRegister                       // register info
	exCall                           // the call at info
	exVarargs                        // the varargs at info
)

// expression is what the parser knows of an expression. whenTrue and whenFalse are jumps out of it, taken when a part
// has decided the whole.
type expression struct {
	kind                expressionKind
	info, aux           int
	number              float64
	whenTrue, whenFalse int
}

func (e *expression) set(k expressionKind, info int) {
	*e = expression{kind: k, info: info, whenTrue: none, whenFalse: none}
}

func (e *expression) jumps() bool { return e.whenTrue != e.whenFalse }

func (e *expression) isNumeral() bool {
	return e.kind == exNumber && e.whenTrue == none && e.whenFalse == none
}

func (f *function) releaseExpression(e *expression) {
	if e.kind == exRegister {
		f.release(e.info)
	}
}

// setResults fixes how many values a call or varargs leaves, -1 for all.
func (f *function) setResults(e *expression, n int) {
	switch e.kind {
	case exCall:
		f.proto.code[e.info].setC(n + 1)
	case exVarargs:
		i := &f.proto.code[e.info]
		i.setB(n + 1)
		i.setA(f.free)
		f.reserve(1)
	}
}

// setOneResult makes a call or varargs an ordinary value.
func (f *function) setOneResult(e *expression) {
	switch e.kind {
	case exCall:
		e.kind, e.info = exRegister, int(f.proto.code[e.info].a())
	case exVarargs:
		f.proto.code[e.info].setB(2)
		e.kind = exOpen
	}
}

// fetch emits what reads a variable, so that the expression is a value.
func (f *function) fetch(e *expression) {
	switch e.kind {
	case exLocal:
		e.kind = exRegister
	case exUpvalue:
		e.kind, e.info = exOpen, f.emit(encode(opGetUp, 0, e.info, 0))
	case exGlobal:
		e.kind, e.info = exOpen, f.emit(encodeX(opGetGlobal, 0, e.info))
	case exIndexed:
		f.release(e.aux)
		f.release(e.info)
		op := opGetIndex
		if f.isName(e.aux) {
			op = opGetField
		}
		e.kind, e.info = exOpen, f.emit(encode(op, 0, e.info, e.aux))
	case exCall, exVarargs:
		f.setOneResult(e)
	}
}

// isName tells whether an operand is a constant string.
func (f *function) isName(operand int) bool {
	return operand >= constantBit && f.proto.constants[operand-constantBit].IsString()
}

// place puts the value into a register, jumps apart.
func (f *function) place(e *expression, reg int) {
	f.fetch(e)
	switch e.kind {
	case exNil:
		f.nils(reg, 1)
	case exTrue, exFalse:
		f.emit(encode(opBool, reg, truth(e.kind == exTrue), 0))
	case exConstant:
		f.emit(encodeX(opConstant, reg, e.info))
	case exNumber:
		f.emit(encodeX(opConstant, reg, f.addConstant(Number(e.number))))
	case exOpen:
		f.proto.code[e.info].setA(reg)
	case exRegister:
		if reg != e.info {
			f.emit(encode(opMove, reg, e.info, 0))
		}
	default:
		return // exVoid, exJump: nothing to place yet
	}
	e.kind, e.info = exRegister, reg
}

func truth(b bool) int {
	if b {
		return 1
	}
	return 0
}

// toRegister puts the value into a register, whichever way it came about.
func (f *function) toRegister(e *expression, reg int) {
	f.place(e, reg)
	if e.kind == exJump {
		f.join(&e.whenTrue, e.info)
	}
	if e.jumps() {
		loadFalse, loadTrue := none, none
		if f.needsValue(e.whenTrue) || f.needsValue(e.whenFalse) {
			over := none
			if e.kind != exJump {
				over = f.jump()
			}
			f.label()
			loadFalse = f.emit(encode(opBool, reg, 0, 1))
			f.label()
			loadTrue = f.emit(encode(opBool, reg, 1, 0))
			f.patchHere(over)
		}
		end := f.label()
		f.patchValues(e.whenFalse, end, reg, loadFalse)
		f.patchValues(e.whenTrue, end, reg, loadTrue)
	}
	e.set(exRegister, reg)
}

func (f *function) toNext(e *expression) {
	f.fetch(e)
	f.releaseExpression(e)
	f.reserve(1)
	f.toRegister(e, f.free-1)
}

func (f *function) toAny(e *expression) int {
	f.fetch(e)
	if e.kind == exRegister {
		if !e.jumps() {
			return e.info
		}
		if e.info >= f.active { // no local: the value may stay there
			f.toRegister(e, e.info)
			return e.info
		}
	}
	f.toNext(e)
	return e.info
}

func (f *function) toValue(e *expression) {
	if e.jumps() {
		f.toAny(e)
	} else {
		f.fetch(e)
	}
}

// operandConstantsMax is the number of constants that an operand reaches; others go through a register.
const operandConstantsMax = 256

// toOperand makes the value a register or a constant.
func (f *function) toOperand(e *expression) int {
	f.toValue(e)
	room := len(f.proto.constants) < operandConstantsMax
	if room {
		switch e.kind {
		case exNil:
			e.info = f.addConstant(Value{})
		case exTrue, exFalse:
			e.info = f.addConstant(Bool(e.kind == exTrue))
		case exNumber:
			e.info = f.addConstant(Number(e.number))
		case exConstant:
		default:
			return f.toAny(e)
		}
		e.kind = exConstant
	}
	if e.kind == exConstant && e.info < operandConstantsMax {
		return constantBit + e.info
	}
	return f.toAny(e)
}

// assign stores an expression in a variable.
func (f *function) assign(to, e *expression) {
	switch to.kind {
	case exLocal:
		f.releaseExpression(e)
		f.toRegister(e, to.info)
		return
	case exUpvalue:
		f.emit(encode(opSetUp, f.toAny(e), to.info, 0))
	case exGlobal:
		f.emit(encodeX(opSetGlobal, f.toAny(e), to.info))
	case exIndexed:
		v := f.toOperand(e)
		op := opSetIndex
		if f.isName(to.aux) {
			op = opSetField
		}
		f.emit(encode(op, to.info, to.aux, v))
	}
	f.releaseExpression(e)
}

// method makes e:key into the function and its first argument, in two registers.
func (f *function) method(e, key *expression) {
	f.toAny(e)
	f.releaseExpression(e)
	at := f.free
	f.reserve(2)
	f.emit(encode(opSelf, at, e.info, f.toOperand(key)))
	f.releaseExpression(key)
	e.kind, e.info = exRegister, at
}

// Conditions.

func (f *function) invert(e *expression) {
	i := f.condition(e.info)
	i.setA(1 - int(i.a()))
}

func (f *function) test(op opcode, a, b, c int) int {
	f.emit(encode(op, a, b, c))
	return f.jump()
}

// jumpIf emits a jump that is taken when the value is what cond says.
func (f *function) jumpIf(e *expression, cond bool) int {
	if e.kind == exOpen {
		if i := f.proto.code[e.info]; i.op() == opNot {
			last := len(f.proto.code) - 1 // drop the not and turn the test round
			f.proto.code, f.proto.lines = f.proto.code[:last], f.proto.lines[:last]
			return f.test(opTest, i.b(), 0, truth(!cond))
		}
	}
	if e.kind != exRegister {
		f.reserve(1)
		f.place(e, f.free-1)
	}
	f.releaseExpression(e)
	return f.test(opTestSet, 0, e.info, truth(cond))
}

// goOnIf has the code that follows run only when the value is what cond says; other values jump away.
func (f *function) goOnIf(e *expression, cond bool) {
	f.fetch(e)
	jump := none
	switch {
	case cond && (e.kind == exConstant || e.kind == exNumber || e.kind == exTrue):
	case !cond && (e.kind == exNil || e.kind == exFalse):
	case e.kind == exJump:
		if cond {
			f.invert(e)
		}
		jump = e.info
	default:
		jump = f.jumpIf(e, !cond)
	}
	if cond {
		f.join(&e.whenFalse, jump)
		f.patchHere(e.whenTrue)
		e.whenTrue = none
	} else {
		f.join(&e.whenTrue, jump)
		f.patchHere(e.whenFalse)
		e.whenFalse = none
	}
}

func (f *function) not(e *expression) {
	f.fetch(e)
	switch e.kind {
	case exNil, exFalse:
		e.kind = exTrue
	case exConstant, exNumber, exTrue:
		e.kind = exFalse
	case exJump:
		f.invert(e)
	default:
		if e.kind == exOpen {
			f.reserve(1)
			f.place(e, f.free-1)
		}
		f.releaseExpression(e)
		e.kind, e.info = exOpen, f.emit(encode(opNot, 0, e.info, 0))
	}
	e.whenTrue, e.whenFalse = e.whenFalse, e.whenTrue
	f.dropValues(e.whenTrue)
	f.dropValues(e.whenFalse)
}

func (f *function) dropValues(list int) {
	for ; list != none; list = f.destination(list) {
		f.keepIn(list, none)
	}
}

// Operators.

type operator uint8

const (
	orNone operator = iota
	orAdd
	orSub
	orMul
	orDiv
	orMod
	orPow
	orConcat
	orNotEqual
	orEqual
	orLess
	orLessEq
	orGreater
	orGreaterEq
	orAnd
	orOr
)

// operators has the binding power of each operator to the left and to the right, unaryPower that of - # not.
var operators = [...]struct{ left, right uint8 }{
	orAdd: {6, 6}, orSub: {6, 6}, orMul: {7, 7}, orDiv: {7, 7}, orMod: {7, 7}, orPow: {10, 9}, orConcat: {5, 4},
	orNotEqual: {3, 3}, orEqual: {3, 3}, orLess: {3, 3}, orLessEq: {3, 3}, orGreater: {3, 3}, orGreaterEq: {3, 3},
	orAnd: {2, 2}, orOr: {1, 1},
}

const unaryPower = 8

func binaryOperator(t token) operator {
	switch t {
	case '+':
		return orAdd
	case '-':
		return orSub
	case '*':
		return orMul
	case '/':
		return orDiv
	case '%':
		return orMod
	case '^':
		return orPow
	case tokConcat:
		return orConcat
	case tokNotEqual:
		return orNotEqual
	case tokEqual:
		return orEqual
	case '<':
		return orLess
	case tokLessEqual:
		return orLessEq
	case '>':
		return orGreater
	case tokGreaterEqual:
		return orGreaterEq
	case tokAnd:
		return orAnd
	case tokOr:
		return orOr
	}
	return orNone
}

// left prepares the left operand before the right one is compiled.
func (f *function) left(o operator, e *expression) {
	switch o {
	case orAnd:
		f.goOnIf(e, true)
	case orOr:
		f.goOnIf(e, false)
	case orConcat:
		f.toNext(e)
	case orAdd, orSub, orMul, orDiv, orMod, orPow:
		if !e.isNumeral() {
			f.toOperand(e)
		}
	default:
		f.toOperand(e)
	}
}

// binary makes a the result of an operator.
func (f *function) binary(o operator, a, b *expression) {
	switch o {
	case orAnd:
		f.fetch(b)
		f.join(&b.whenFalse, a.whenFalse)
		*a = *b
	case orOr:
		f.fetch(b)
		f.join(&b.whenTrue, a.whenTrue)
		*a = *b
	case orConcat:
		f.toValue(b)
		if b.kind == exOpen && f.proto.code[b.info].op() == opConcat {
			f.releaseExpression(a) // one instruction joins them all
			f.proto.code[b.info].setB(a.info)
			a.kind, a.info = exOpen, b.info
			return
		}
		f.toNext(b)
		f.arithmetic(opConcat, a, b)
	case orAdd, orSub, orMul, orDiv, orMod, orPow:
		f.arithmetic(opAdd+opcode(o-orAdd), a, b)
	case orEqual, orNotEqual:
		f.compare(opEqual, o == orEqual, a, b)
	case orLess, orLessEq:
		f.compare(opLess+opcode(o-orLess), true, a, b)
	default:
		f.compare(opLess+opcode(o-orGreater), false, a, b)
	}
}

func (f *function) arithmetic(op opcode, a, b *expression) {
	if fold(op, a, b) {
		return
	}
	right := 0
	if op != opMinus && op != opLen {
		right = f.toOperand(b)
	}
	left := f.toOperand(a)
	if left > right {
		f.releaseExpression(a)
		f.releaseExpression(b)
	} else {
		f.releaseExpression(b)
		f.releaseExpression(a)
	}
	a.set(exOpen, f.emit(encode(op, 0, left, right)))
}

// fold reckons with numbers at once, unless the result is left to the machine: divisions by zero and NaN.
func fold(op opcode, a, b *expression) bool {
	if !a.isNumeral() || !b.isNumeral() || op == opLen || op == opConcat {
		return false
	}
	if (op == opDiv || op == opMod) && b.number == 0 {
		return false
	}
	r := calculate(op, a.number, b.number)
	if math.IsNaN(r) {
		return false
	}
	a.number = r
	return true
}

func (f *function) compare(op opcode, holds bool, a, b *expression) {
	left := f.toOperand(a)
	right := f.toOperand(b)
	f.releaseExpression(b)
	f.releaseExpression(a)
	if !holds && op != opEqual { // a > b is b < a
		left, right = right, left
		holds = true
	}
	a.kind, a.info = exJump, f.test(op, truth(holds), left, right)
}

// unary makes e the result of - # or not.
func (f *function) unary(t token, e *expression) {
	var zero expression
	zero.set(exNumber, 0)
	switch t {
	case tokNot:
		f.not(e)
	case '-':
		if !e.isNumeral() {
			f.toAny(e)
		}
		f.arithmetic(opMinus, e, &zero)
	case '#':
		f.toAny(e)
		f.arithmetic(opLen, e, &zero)
	}
}
