package lua

// expressions parses an expression list and returns its length. The last expression is left in e, and the others in
// consecutive registers.
func (p *parser) expressions(e *expression) int {
	n := 1
	p.expression(e)
	for p.accept(',') {
		p.f.toNext(e)
		p.expression(e)
		n++
	}
	return n
}

func (p *parser) expression(e *expression) { p.binding(e, 0) }

// binding parses an expression whose operators have a precedence above power. It returns the first operator that it did
// not consume.
func (p *parser) binding(e *expression, power uint8) operator {
	p.enter()
	if t := p.word.token; t == tokNot || t == '-' || t == '#' {
		p.next()
		p.binding(e, unaryPower)
		p.f.unary(t, e)
	} else {
		p.simple(e)
	}
	o := binaryOperator(p.word.token)
	for o != orNone && operators[o].left > power {
		p.next()
		p.f.left(o, e)
		var right expression
		next := p.binding(&right, operators[o].right)
		p.f.binary(o, e, &right)
		o = next
	}
	p.leave()
	return o
}

func (p *parser) simple(e *expression) {
	switch p.word.token {
	case tokNumber:
		e.set(exNumber, 0)
		e.number = p.word.number
	case tokString:
		e.set(exConstant, p.f.addConstant(p.word.text.value()))
	case tokNil:
		e.set(exNil, 0)
	case tokTrue:
		e.set(exTrue, 0)
	case tokFalse:
		e.set(exFalse, 0)
	case tokDots:
		if !p.f.proto.varargs {
			p.failHere("cannot use '...' outside a vararg function")
		}
		p.f.proto.argTable = false
		e.set(exVarargs, p.f.emit(encode(opVarargs, 0, 1, 0)))
	case '{':
		p.table(e)
		return
	case tokFunction:
		p.next()
		p.body(e, false, p.line)
		return
	default:
		p.primary(e)
		return
	}
	p.next()
}

// primary parses a name or a parenthesized expression, with all the fields, indexes and calls that follow it.
func (p *parser) primary(e *expression) {
	f := p.f
	switch p.word.token {
	case '(':
		line := p.line
		p.next()
		p.expression(e)
		p.expectEnd(')', '(', line)
		f.fetch(e)
	case tokName:
		p.variable(e)
	default:
		p.failHere("unexpected symbol")
	}
	for {
		switch p.word.token {
		case '.':
			p.field(e)
		case '[':
			f.toAny(e)
			var key expression
			p.index(&key)
			p.indexed(e, &key)
		case ':':
			p.next()
			var key expression
			key.set(exConstant, f.addConstant(p.expectName().value()))
			f.method(e, &key)
			p.arguments(e)
		case '(', tokString, '{':
			f.toNext(e)
			p.arguments(e)
		default:
			return
		}
	}
}

// indexed makes e into e[key].
func (p *parser) indexed(e, key *expression) {
	e.aux = p.f.toOperand(key)
	e.kind = exIndexed
}

// field reads .name or :name.
func (p *parser) field(e *expression) {
	p.f.toAny(e)
	p.next()
	var key expression
	key.set(exConstant, p.f.addConstant(p.expectName().value()))
	p.indexed(e, &key)
}

func (p *parser) index(key *expression) {
	p.next()
	p.expression(key)
	p.f.toValue(key)
	p.expect(']')
}

// arguments parses the arguments of a call, and emits the call. The function is in e's register.
func (p *parser) arguments(e *expression) {
	f, line := p.f, p.line
	var args expression
	args.set(exVoid, 0)
	switch p.word.token {
	case '(':
		if line != p.lastLine {
			p.failHere("ambiguous syntax (function call x new statement)")
		}
		p.next()
		if p.word.token != ')' {
			p.expressions(&args)
			if args.kind == exCall || args.kind == exVarargs {
				f.setResults(&args, -1)
			}
		}
		p.expectEnd(')', '(', line)
	case '{':
		p.table(&args)
	case tokString:
		args.set(exConstant, f.addConstant(p.word.text.value()))
		p.next()
	default:
		p.failHere("function arguments expected")
	}
	base, count := e.info, 0 // A count of 0 means up to the stack top.
	if args.kind != exCall && args.kind != exVarargs {
		if args.kind != exVoid {
			f.toNext(&args)
		}
		count = f.free - base
	}
	e.set(exCall, f.emit(encode(opCall, base, count, 2)))
	f.fixLine(line)
	f.free = base + 1 // The call frees its argument registers, and leaves one result.
}

// body parses a function's parameters and block, and leaves the closure in e.
func (p *parser) body(e *expression, method bool, line int) {
	p.open(line)
	p.expect('(')
	if method {
		p.declare(p.heap.name("self"))
		p.startLocals(1)
	}
	p.parameters()
	p.expect(')')
	p.statements()
	p.expectEnd(tokEnd, tokFunction, line)
	proto := p.close()
	f := p.f
	f.proto.functions = append(f.proto.functions, proto)
	e.set(exOpen, f.emit(encodeX(opClosure, 0, len(f.proto.functions)-1)))
}

func (p *parser) parameters() {
	f := p.f
	for more := p.word.token != ')'; more; {
		switch p.word.token {
		case tokName:
			p.declare(p.expectName())
			more = p.accept(',')
		case tokDots:
			p.next()
			p.declare(p.heap.name("arg"))
			f.proto.varargs = true
			f.proto.argTable = true
			more = false
		default:
			p.failHere("<name> or '...' expected")
		}
	}
	p.startLocals(len(f.declared) - f.active)
	f.proto.parameters = f.active
	if f.proto.varargs {
		f.proto.parameters-- // The implicit arg table is a local, not a parameter.
	}
	f.reserve(f.active)
}

// listBatch is how many array elements of a table constructor are collected in registers before they are stored.
const listBatch = 50

// constructor is the parser's state for a table constructor.
type constructor struct {
	// at is the register that holds the table.
	at   int
	item expression
	// array counts the array elements so far.
	array  int
	fields int
	// pending counts the array elements that have not been stored in the table yet.
	pending int
}

func (p *parser) table(e *expression) {
	f, line := p.f, p.line
	made := f.emit(encode(opTable, 0, 0, 0))
	var c constructor
	c.item.set(exVoid, 0)
	e.set(exOpen, made)
	f.toNext(e)
	c.at = e.info
	p.expect('{')
	for p.word.token != '}' {
		p.endItem(&c)
		switch {
		case p.word.token == '[', p.word.token == tokName && p.lookahead() == '=':
			p.pair(&c)
		default:
			p.expression(&c.item)
			c.array++
			c.pending++
		}
		if !p.accept(',') && !p.accept(';') {
			break
		}
	}
	p.expectEnd('}', '{', line)
	p.endItems(&c)
	f.proto.code[made].setB(packSize(c.array))
	f.proto.code[made].setC(packSize(c.fields))
}

// pair reads name = value or [key] = value.
func (p *parser) pair(c *constructor) {
	f, free := p.f, p.f.free
	var key, v expression
	if p.word.token == tokName {
		key.set(exConstant, f.addConstant(p.expectName().value()))
	} else {
		p.index(&key)
	}
	c.fields++
	p.expect('=')
	k := f.toOperand(&key)
	p.expression(&v)
	op := opSetIndex
	if f.isName(k) {
		op = opSetField
	}
	f.emit(encode(op, c.at, k, f.toOperand(&v)))
	f.free = free
}

// endItem moves the last array element into a register, and stores the batch in the table if it is full.
func (p *parser) endItem(c *constructor) {
	if c.item.kind == exVoid {
		return
	}
	p.f.toNext(&c.item)
	c.item.set(exVoid, 0)
	if c.pending == listBatch {
		p.storeItems(c, c.pending)
	}
}

func (p *parser) endItems(c *constructor) {
	switch {
	case c.pending == 0:
	case c.item.kind == exCall || c.item.kind == exVarargs:
		p.f.setResults(&c.item, -1)
		p.storeItems(c, 0)
		c.array-- // The last item's count is unknown, so the size hint leaves it out.
	default:
		if c.item.kind != exVoid {
			p.f.toNext(&c.item)
		}
		p.storeItems(c, c.pending)
	}
}

func (p *parser) storeItems(c *constructor, count int) {
	i := encodeX(opSetList, c.at, (c.array-1)/listBatch*listBatch+1)
	i.setB(count)
	p.f.emit(i)
	p.f.free = c.at + 1
	c.pending = 0
}

// packSize encodes a table size as a 4-bit mantissa and a shift. It rounds up exactly as PUC does, because a table's
// initial capacity affects its iteration order, and its length if it has holes.
func packSize(n int) int {
	shift := 0
	for ; n >= 16; n = (n + 1) >> 1 {
		shift++
	}
	return shift<<4 | n
}

func unpackSize(packed int) int { return packed & 15 << (packed >> 4) }
