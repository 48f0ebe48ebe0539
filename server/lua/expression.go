package lua

import "math"

// expressionKind says where the value of an expression is, as far as it is known.
type expressionKind uint8

const (
	exVoid     expressionKind = iota // no value: an empty expression list
	exNil                            // the literal nil
	exTrue                           // the literal true
	exFalse                          // the literal false
	exConstant                       // the constant at index info
	exNumber                         // the literal in number, not yet a constant so that it can be folded
	exLocal                          // the local variable in register info
	exUpvalue                        // the upvalue at index info
	exGlobal                         // the global whose name is the constant at index info
	exIndexed                        // a table field: the table is in register info, the key in register or constant aux
	exJump                           // a comparison: the jump at index info is taken when it holds
	// exOpen is the result of the instruction at index info, whose target register is not chosen yet.
	exOpen
	exRegister // the value in register info
	exCall     // the results of the call instruction at index info
	exVarargs  // the values of the opVarargs at index info
)

// expression describes an expression that is being compiled. whenTrue and whenFalse list the unpatched jumps by which
// `and` and `or` short-circuit out of it.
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

// setResults makes e, a call or `...`, yield n values, or all for -1.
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

// setOneResult truncates e, a call or `...`, to one value.
func (f *function) setOneResult(e *expression) {
	switch e.kind {
	case exCall:
		e.kind, e.info = exRegister, int(f.proto.code[e.info].a())
	case exVarargs:
		f.proto.code[e.info].setB(2)
		e.kind = exOpen
	}
}

// fetch emits the instruction that reads e if it is a variable, so that e becomes a value.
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

// isName reports whether operand is a string constant.
func (f *function) isName(operand int) bool {
	return operand >= constantBit && f.proto.constants[operand-constantBit].IsString()
}

// place puts e's value into register reg, ignoring e's pending jumps.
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
		return // exVoid and exJump have no value to place yet.
	}
	e.kind, e.info = exRegister, reg
}

func truth(b bool) int {
	if b {
		return 1
	}
	return 0
}

// toRegister puts e's value into register reg on every path, resolving e's pending jumps.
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
		if e.info >= f.active { // The register holds no local variable, so the result may stay there.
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

// operandConstantsMax is how many constants an operand can address. Later ones are loaded into a register first.
const operandConstantsMax = 256

// toOperand puts e into a register or the constant table, and returns the operand that names it.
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

// method compiles the lookup of e:key. It leaves the method and e, its first argument, in two consecutive registers.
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

// jumpIf emits a jump that is taken if e's truth value equals cond, and returns it.
func (f *function) jumpIf(e *expression, cond bool) int {
	if e.kind == exOpen {
		if i := f.proto.code[e.info]; i.op() == opNot {
			last := len(f.proto.code) - 1 // Drop the opNot and invert the test.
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

// goOnIf emits a test that falls through if e's truth value equals cond, and jumps away otherwise.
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

// operators holds the left and right precedence of each binary operator. unaryPower is that of the unary ones.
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

// binary compiles the operator o on a and b, and leaves the result in a.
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
			f.releaseExpression(a) // Extend b's opConcat to cover a as well.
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

// fold evaluates op at compile time if both operands are number literals, and reports whether it did. Division by zero
// and NaN results are left to run time.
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
	if !holds && op != opEqual { // Compile a > b as b < a.
		left, right = right, left
		holds = true
	}
	a.kind, a.info = exJump, f.test(op, truth(holds), left, right)
}

// unary applies the unary operator t (-, # or not) to e.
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
