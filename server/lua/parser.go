package lua

import (
	"fmt"
	"slices"
)

// parser parses statements and emits their code in the same pass, without a syntax tree.
type parser struct {
	lexer
	state *State
	// name is the chunk name.
	name *str
	f    *function
	// spare is a free list of finished functions, linked by outer, whose slices are reused.
	spare *function
	// shown is the chunk name as runtime errors show it.
	shown string
	// depth is the nesting of blocks and expressions. As in PUC, it starts at the nesting of the calls around the
	// compiler.
	depth int
	// debug makes the parser emit an opLine before each statement.
	debug bool
}

// block is a scope. breaks are the jumps out of a loop.
type block struct {
	outer  *block
	breaks int
	// active is the number of locals in scope outside the block.
	active   int
	captured bool
	loop     bool
}

// compile makes the main function of a chunk. Syntax errors are raised.
func (s *State) compile(name *str, source string, debug bool) *prototype {
	p := s.machine.parser
	s.machine.parser = nil // The parser is put back only on success.
	if p == nil || len(source) > sourceBytesKept {
		p = &parser{}
	}
	p.debug = debug
	p.shown = shownChunk(name.text(), chunkBytes)
	p.depth = s.machine.nested
	p.lexer = lexer{heap: s.heap, source: source, chunk: name.text(), line: 1, lastLine: 1, buffer: p.buffer[:0]}
	p.state, p.name = s, name
	p.open(0)
	p.f.proto.varargs = true
	p.next()
	p.statements()
	p.check(tokEOF)
	proto := p.close()
	if len(source) <= sourceBytesKept {
		p.lexer = lexer{buffer: p.buffer}
		p.state = nil
		p.name = nil
		p.shown = ""
		s.machine.parser = p
	}
	return proto
}

// open begins a function nested in the current one. It reuses the slices of a finished function if there is one.
func (p *parser) open(line int) {
	f := p.spare
	if f == nil {
		f = &function{proto: &prototype{}, parser: p}
	} else {
		p.spare = f.outer
	}
	f.outer = p.f
	f.target = none
	f.pending = none
	f.proto.chunk = p.shown
	f.proto.source = p.name
	f.proto.line = line
	f.proto.registers = 2
	p.f = f
}

// close ends the current function, and returns its prototype with right-sized copies of the slices.
func (p *parser) close() *prototype {
	f, was := p.f, p.f.proto
	p.endLocals(0)
	f.emit(encode(opReturn, 0, 1, 0))
	done := *was
	done.code = slices.Clone(was.code)
	done.lines = slices.Clone(was.lines)
	done.constants = slices.Clone(was.constants)
	done.locals, done.upvalues = slices.Clone(was.locals), slices.Clone(was.upvalues)
	p.charge(done.size())
	p.f = f.outer
	*was = prototype{
		code: was.code[:0], lines: was.lines[:0], constants: was.constants[:0], locals: was.locals[:0],
		upvalues: was.upvalues[:0],
	}
	*f = function{proto: was, outer: p.spare, parser: p, declared: f.declared[:0]}
	p.spare = f
	return &done
}

// charge counts n bytes of compiler output against the memory limit, since no collection can reach that output yet.
func (p *parser) charge(n int) { p.state.hold(p.state.frames[p.state.depth].held + n) }

// Tokens.

func (p *parser) accept(t token) bool {
	if p.word.token == t {
		p.next()
		return true
	}
	return false
}

func (p *parser) check(t token) {
	if p.word.token != t {
		p.failHere("'" + t.String() + "' expected")
	}
}

func (p *parser) expect(t token) {
	p.check(t)
	p.next()
}

func (p *parser) expectName() *str {
	p.check(tokName)
	t := p.word.text
	p.next()
	return t
}

// expectEnd consumes t, which closes the opener on the given line. If t is missing, the error names that line, unless
// it is the current one.
func (p *parser) expectEnd(t, opener token, line int) {
	if p.accept(t) {
		return
	}
	if line == p.line {
		p.check(t)
	}
	p.failHere(fmt.Sprintf("'%s' expected (to close '%s' at line %d)", t, opener, line))
}

func (p *parser) enter() {
	p.depth++
	if p.depth > syntaxDepthMax {
		p.fail("chunk has too many syntax levels", "")
	}
}

func (p *parser) leave() { p.depth-- }

// limit raises a syntax error if n, the function's number of what, exceeds max.
func (f *function) limit(n, max int, what string) {
	if n <= max {
		return
	}
	where := "main function"
	if f.proto.line != 0 {
		where = fmt.Sprintf("function at line %d", f.proto.line)
	}
	f.parser.fail(fmt.Sprintf("%s has more than %d %s", where, max, what), "")
}

// Variables.

// declare adds a local variable, which comes into scope with startLocals.
func (p *parser) declare(name *str) {
	f := p.f
	f.limit(len(f.declared)+1, localsMax, "local variables")
	f.declared = append(f.declared, int32(len(f.proto.locals)))
	f.proto.locals = append(f.proto.locals, localName{name: name})
}

// hidden declares an internal local variable, under a name that is no valid identifier.
func (p *parser) hidden(name string) { p.declare(p.heap.name(name)) }

func (p *parser) startLocals(n int) {
	f := p.f
	for ; n > 0; n-- {
		f.proto.locals[f.declared[f.active]].start = int32(f.here())
		f.active++
	}
}

func (p *parser) endLocals(to int) {
	f := p.f
	for f.active > to {
		f.active--
		f.proto.locals[f.declared[f.active]].end = int32(f.here())
	}
	f.declared = f.declared[:to]
}

// variable parses a name, and resolves it to a local, an upvalue or a global.
func (p *parser) variable(e *expression) {
	name := p.expectName()
	if !p.f.resolve(name, e, true) {
		e.set(exGlobal, p.f.addConstant(name.value()))
	}
}

// resolve sets e to the local or upvalue called name, and reports false if name is a global. own is false when an
// enclosing function is searched, whose local is then captured.
func (f *function) resolve(name *str, e *expression, own bool) bool {
	if f == nil {
		return false
	}
	for i := f.active - 1; i >= 0; i-- {
		if f.proto.locals[f.declared[i]].name.equal(name) {
			e.set(exLocal, i)
			if !own {
				f.capture(i)
			}
			return true
		}
	}
	if !f.outer.resolve(name, e, false) {
		return false
	}
	e.set(exUpvalue, f.upvalue(name, e))
	return true
}

// capture marks the block that declares local, so that the local's upvalue is closed when the block ends.
func (f *function) capture(local int) {
	b := f.block
	for b != nil && b.active > local {
		b = b.outer
	}
	if b != nil {
		b.captured = true
	}
}

func (f *function) upvalue(name *str, e *expression) int {
	u := upvalueFrom{name: name, local: e.kind == exLocal, index: uint8(e.info)}
	for i, have := range f.proto.upvalues {
		if have.local == u.local && have.index == u.index {
			return i
		}
	}
	f.limit(len(f.proto.upvalues)+1, upvaluesMax, "upvalues")
	f.proto.upvalues = append(f.proto.upvalues, u)
	return len(f.proto.upvalues) - 1
}

// Blocks.

func (f *function) enterBlock(b *block, loop bool) {
	*b = block{outer: f.block, breaks: none, active: f.active, loop: loop}
	f.block = b
}

func (p *parser) leaveBlock() {
	f := p.f
	b := f.block
	f.block = b.outer
	p.endLocals(b.active)
	if b.captured {
		f.emit(encode(opClose, b.active, 0, 0))
	}
	f.free = f.active
	f.patchHere(b.breaks)
}
