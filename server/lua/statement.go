package lua

// statements parses statements up to the end of a block.
func (p *parser) statements() {
	p.enter()
	for last := false; !last && !p.blockEnds(); {
		if p.debug && p.word.token != ';' {
			p.f.emit(encode(opLine, 0, 0, 0))
			p.f.fixLine(p.line)
		}
		last = p.statement()
		p.accept(';')
		p.f.free = p.f.active
	}
	p.leave()
}

func (p *parser) blockEnds() bool {
	switch p.word.token {
	case tokElse, tokElseif, tokEnd, tokEOF, tokUntil:
		return true
	}
	return false
}

func (p *parser) block() {
	var b block
	p.f.enterBlock(&b, false)
	p.statements()
	p.leaveBlock()
}

// statement parses one statement, and reports whether it must be the last of its block, as return and break must.
func (p *parser) statement() bool {
	line := p.line
	switch p.word.token {
	case tokIf:
		p.ifStatement(line)
	case tokWhile:
		p.whileStatement(line)
	case tokDo:
		p.next()
		p.block()
		p.expectEnd(tokEnd, tokDo, line)
	case tokFor:
		p.forStatement(line)
	case tokRepeat:
		p.repeatStatement(line)
	case tokFunction:
		p.functionStatement(line)
	case tokLocal:
		p.next()
		if p.accept(tokFunction) {
			p.localFunction()
		} else {
			p.localStatement()
		}
	case tokReturn:
		p.returnStatement()
		return true
	case tokBreak:
		p.next()
		p.breakStatement()
		return true
	default:
		p.expressionStatement()
	}
	return false
}

func (p *parser) condition() int {
	var e expression
	p.expression(&e)
	if e.kind == exNil {
		e.kind = exFalse
	}
	p.f.goOnIf(&e, true)
	return e.whenFalse
}

func (p *parser) ifStatement(line int) {
	f, end := p.f, none
	skip := p.thenBlock()
	for p.word.token == tokElseif {
		f.join(&end, f.jump())
		f.patchHere(skip)
		skip = p.thenBlock()
	}
	if p.word.token == tokElse {
		f.join(&end, f.jump())
		f.patchHere(skip)
		p.next()
		p.block()
	} else {
		f.join(&end, skip)
	}
	f.patchHere(end)
	p.expectEnd(tokEnd, tokIf, line)
}

// thenBlock parses a condition and its block, and returns the jumps that are taken if the condition is false.
func (p *parser) thenBlock() int {
	p.next()
	skip := p.condition()
	p.expect(tokThen)
	p.block()
	return skip
}

func (p *parser) whileStatement(line int) {
	f := p.f
	p.next()
	start := f.label()
	exit := p.condition()
	var b block
	f.enterBlock(&b, true)
	p.expect(tokDo)
	p.block()
	f.patchTo(f.jump(), start)
	p.expectEnd(tokEnd, tokWhile, line)
	p.leaveBlock()
	f.patchHere(exit)
}

func (p *parser) repeatStatement(line int) {
	f := p.f
	start := f.label()
	var loop, scope block
	f.enterBlock(&loop, true)
	f.enterBlock(&scope, false)
	p.next()
	p.statements()
	p.expectEnd(tokUntil, tokRepeat, line)
	exit := p.condition() // The condition can use the block's locals.
	if !scope.captured {
		p.leaveBlock()
		f.patchTo(exit, start)
	} else {
		p.breakStatement() // Upvalues must be closed both when the loop exits and when it repeats.
		f.patchHere(exit)
		p.leaveBlock()
		f.patchTo(f.jump(), start)
	}
	p.leaveBlock()
}

func (p *parser) breakStatement() {
	f := p.f
	b, captured := f.block, false
	for b != nil && !b.loop {
		captured = captured || b.captured
		b = b.outer
	}
	if b == nil {
		p.failHere("no loop to break")
	}
	if captured {
		f.emit(encode(opClose, b.active, 0, 0))
	}
	f.join(&b.breaks, f.jump())
}

func (p *parser) forStatement(line int) {
	var b block
	p.f.enterBlock(&b, true)
	p.next()
	name := p.expectName()
	switch p.word.token {
	case '=':
		p.countedFor(name, line)
	case ',', tokIn:
		p.forIn(name)
	default:
		p.failHere("'=' or 'in' expected")
	}
	p.expectEnd(tokEnd, tokFor, line)
	p.leaveBlock()
}

func (p *parser) countedFor(name *str, line int) {
	base := p.f.free
	p.hidden("(for index)")
	p.hidden("(for limit)")
	p.hidden("(for step)")
	p.declare(name)
	p.expect('=')
	p.loopNumber()
	p.expect(',')
	p.loopNumber()
	if p.accept(',') {
		p.loopNumber()
	} else {
		p.f.emit(encodeX(opConstant, p.f.free, p.f.addConstant(Number(1))))
		p.f.reserve(1)
	}
	p.loopBody(base, line, 1, true)
}

func (p *parser) loopNumber() {
	var e expression
	p.expression(&e)
	p.f.toNext(&e)
}

func (p *parser) forIn(name *str) {
	base, names := p.f.free, 1
	p.hidden("(for generator)")
	p.hidden("(for state)")
	p.hidden("(for control)")
	p.declare(name)
	for p.accept(',') {
		p.declare(p.expectName())
		names++
	}
	p.expect(tokIn)
	line := p.line
	var e expression
	p.adjust(3, p.expressions(&e), &e)
	p.f.need(3) // Calling the iterator needs three more registers.
	p.loopBody(base, line, names, false)
}

// loopBody parses the block of a for loop, and emits the loop instructions. The three hidden control variables are
// already in the registers from base on.
func (p *parser) loopBody(base, line, names int, counted bool) {
	f := p.f
	p.startLocals(3)
	p.expect(tokDo)
	var start int
	if counted {
		start = f.emit(encodeX(opForPrep, base, none))
	} else {
		start = f.jump()
	}
	var b block
	f.enterBlock(&b, false)
	p.startLocals(names)
	f.reserve(names)
	p.statements()
	p.leaveBlock()
	f.patchHere(start)
	if counted {
		end := f.emit(encodeX(opForLoop, base, none))
		f.fixLine(line)
		f.patchTo(end, start+1)
	} else {
		f.emit(encode(opForIn, base, 0, names))
		f.fixLine(line)
		f.patchTo(f.jump(), start+1)
	}
}

func (p *parser) functionStatement(line int) {
	p.next()
	var name, body expression
	p.variable(&name)
	for p.word.token == '.' {
		p.field(&name)
	}
	method := p.word.token == ':'
	if method {
		p.field(&name)
	}
	p.body(&body, method, line)
	p.f.assign(&name, &body)
	p.f.fixLine(line)
}

func (p *parser) localFunction() {
	f := p.f
	p.declare(p.expectName())
	var v, body expression
	v.set(exLocal, f.free)
	f.reserve(1)
	p.startLocals(1) // The name is in scope in the body, so that the function can call itself.
	p.body(&body, false, p.line)
	f.assign(&v, &body)
	// For the debugger, the local exists only once the closure is created.
	f.proto.locals[f.declared[f.active-1]].start = int32(f.here())
}

func (p *parser) localStatement() {
	names := 0
	for {
		p.declare(p.expectName())
		names++
		if !p.accept(',') {
			break
		}
	}
	var e expression
	values := 0
	e.set(exVoid, 0)
	if p.accept('=') {
		values = p.expressions(&e)
	}
	p.adjust(names, values, &e)
	p.startLocals(names)
}

// adjust pads a list of values with nil, or with more results of a final call, to fill the variables. e is the last
// value.
func (p *parser) adjust(variables, values int, e *expression) {
	f, extra := p.f, variables-values
	if e.kind == exCall || e.kind == exVarargs {
		extra = max(extra+1, 0)
		f.setResults(e, extra)
		if extra > 1 {
			f.reserve(extra - 1)
		}
		return
	}
	if e.kind != exVoid {
		f.toNext(e)
	}
	if extra > 0 {
		at := f.free
		f.reserve(extra)
		f.nils(at, extra)
	}
}

func (p *parser) returnStatement() {
	f := p.f
	p.next()
	if p.blockEnds() || p.word.token == ';' {
		f.emit(encode(opReturn, 0, 1, 0))
		return
	}
	var e expression
	n := p.expressions(&e)
	switch {
	case e.kind == exCall || e.kind == exVarargs:
		f.setResults(&e, -1)
		if e.kind == exCall && n == 1 {
			call := f.proto.code[e.info]
			f.proto.code[e.info] = encode(opTailCall, int(call.a()), call.b(), 0)
		}
		f.emit(encode(opReturn, f.active, 0, 0))
	case n == 1:
		f.emit(encode(opReturn, f.toAny(&e), 2, 0))
	default:
		f.toNext(&e)
		f.emit(encode(opReturn, f.active, n+1, 0))
	}
}

// target is a variable on the left of an assignment.
type target struct {
	before *target
	e      expression
}

func (p *parser) expressionStatement() {
	var t target
	p.primary(&t.e)
	if t.e.kind == exCall {
		p.f.proto.code[t.e.info].setC(1) // A call statement keeps no results.
		return
	}
	p.assignment(&t, 1)
}

// assignment parses the targets after t, the nth, and then the values. It assigns from the last target to the first.
func (p *parser) assignment(t *target, n int) {
	if t.e.kind < exLocal || t.e.kind > exIndexed {
		p.failHere("syntax error")
	}
	var e expression
	if p.accept(',') {
		next := target{before: t}
		p.primary(&next.e)
		if next.e.kind == exLocal {
			p.keepApart(t, &next.e)
		}
		p.f.limit(n, syntaxDepthMax-p.depth, "variables in assignment")
		p.assignment(&next, n+1)
	} else {
		p.expect('=')
		if values := p.expressions(&e); values != n {
			p.adjust(n, values, &e)
			if values > n {
				p.f.free -= values - n
			}
		} else {
			p.f.setOneResult(&e)
			p.f.assign(&t.e, &e)
			return
		}
	}
	e.set(exRegister, p.f.free-1)
	p.f.assign(&t.e, &e)
}

// keepApart copies local, which the assignment changes, to a spare register if an earlier target uses it as table or
// key. That target then sees the old value.
func (p *parser) keepApart(t *target, local *expression) {
	f := p.f
	extra := p.f.free
	clash := false
	for ; t != nil; t = t.before {
		if t.e.kind != exIndexed {
			continue
		}
		if t.e.info == local.info {
			t.e.info, clash = extra, true
		}
		if t.e.aux == local.info {
			t.e.aux, clash = extra, true
		}
	}
	if clash {
		f.emit(encode(opMove, f.free, local.info, 0))
		f.reserve(1)
	}
}
