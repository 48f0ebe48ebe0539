package lua

import "strconv"

// This file recovers variable names and source positions from compiled code, for error messages and the debugger.

// line returns the source line that the frame's function is executing.
func (f *frame) line() int {
	return int(f.fn.proto.lines[max(f.pc, 1)-1]) // pc is 0 if a loop has just jumped back to the start.
}

// at returns the frame at a stack level: 0 is the running function, 1 its caller. It returns nil and true for a level
// whose frame a tail call has replaced, and false beyond the stack.
func (s *State) at(level int) (f *frame, ok bool) {
	i := s.depth
	for ; level > 0 && i > 0; i-- {
		level--
		if s.frames[i].lua() {
			level -= int(s.frames[i].tails)
		}
	}
	switch {
	case level < 0:
		return nil, true
	case level > 0 || i == 0:
		return nil, false
	}
	return &s.frames[i], true
}

// Where returns the position of the function at a stack level as a message prefix, such as "user_script:1: ", or "" for
// a Go function. Levels count as in Level.
func (s *State) Where(level int) string {
	var room [messageBytes]byte
	return string(s.appendWhere(room[:0], level))
}

func (s *State) appendWhere(b []byte, level int) []byte {
	f, _ := s.at(level)
	if f == nil || !f.lua() || f.line() <= 0 {
		return b
	}
	b = append(append(b, f.fn.proto.chunk...), ':')
	return append(strconv.AppendInt(b, int64(f.line()), 10), ": "...)
}

// Level describes a function on the call stack.
type Level struct {
	// Name is the name by which the function was called, or "" if that is unknown.
	Name string
	// Source is the chunk name. It is "=[Go]" for a Go function, and "=(tail call)" for one that a tail call replaced.
	Source string
	// Line is the line being executed, or -1 if there is none.
	Line int
}

// Level describes the function at stack level i: 0 is the running function, 1 its caller, and so on. It reports false
// beyond the stack.
func (s *State) Level(i int) (Level, bool) {
	f, ok := s.at(i)
	switch {
	case !ok:
		return Level{}, false
	case f == nil:
		return Level{Source: "=(tail call)", Line: -1}, true
	}
	l := Level{Source: "=[Go]", Line: -1}
	if f.lua() {
		l.Source, l.Line = f.fn.proto.source.text(), f.line()
	}
	for at := s.depth; at > 0; at-- {
		if &s.frames[at] == f {
			l.Name, _ = s.calledAs(at)
		}
	}
	return l, true
}

// Locals calls each for every local variable in scope in the function at the given stack level, in order of
// declaration.
func (s *State) Locals(level int, each func(name string, v Value)) {
	f, _ := s.at(level)
	if f == nil || !f.lua() {
		return
	}
	for reg := 0; ; reg++ {
		name := f.fn.proto.localIn(reg, f.pc-1)
		if name == nil {
			return
		}
		each(name.text(), s.stack[int(f.base)+reg])
	}
}

// LevelFunction returns the function at a stack level, or nil if a tail call has replaced it. It reports false beyond
// the stack.
func (s *State) LevelFunction(level int) (*Function, bool) {
	f, ok := s.at(level)
	if f == nil {
		return nil, ok
	}
	return f.fn, true
}

// calledAs returns the name by which the function in frames[depth] was called, and the kind of that name, such as
// "global" or "method". Both are empty if unknown.
func (s *State) calledAs(depth int) (name, kind string) {
	f := &s.frames[depth]
	if depth < 1 || f.lua() && f.tails > 0 || !s.frames[depth-1].lua() {
		return "", ""
	}
	caller := &s.frames[depth-1]
	p := caller.fn.proto
	switch i := p.code[caller.pc-1]; i.op() {
	case opCall, opTailCall, opForIn:
		return p.nameOf(int(i.a()), caller.pc-1)
	}
	return "", ""
}

// localIn returns the name of the local variable in register reg at instruction pc, or nil.
func (p *prototype) localIn(reg, pc int) *str {
	for i := range p.locals {
		l := &p.locals[i]
		if int(l.start) > pc {
			break
		}
		if pc < int(l.end) {
			if reg == 0 {
				return l.name
			}
			reg--
		}
	}
	return nil
}

// nameOf returns the name and kind of the variable in register reg at instruction pc: a local, or whatever was last
// loaded into the register. Both are empty if unknown.
func (p *prototype) nameOf(reg, pc int) (name, kind string) {
	if l := p.localIn(reg, pc); l != nil {
		return l.text(), "local"
	}
	at := p.setter(reg, pc)
	if at < 0 {
		return "", ""
	}
	switch i := p.code[at]; i.op() {
	case opGetGlobal:
		return p.constants[i.x()].Text(), "global"
	case opMove:
		if i.b() < int(i.a()) {
			return p.nameOf(i.b(), at)
		}
	case opGetField, opGetIndex:
		return p.constantName(i.c()), "field"
	case opGetUp:
		return p.upvalues[i.b()].name.text(), "upvalue"
	case opSelf:
		return p.constantName(i.c()), "method"
	}
	return "", ""
}

func (p *prototype) constantName(operand int) string {
	if operand >= constantBit && p.constants[operand-constantBit].IsString() {
		return p.constants[operand-constantBit].Text()
	}
	return "?"
}

// setter returns the index of the last instruction before end that writes register reg, or -1. It scans from the start,
// and follows forward jumps unless they lead beyond end.
func (p *prototype) setter(reg, end int) int {
	last := -1
	for pc := 0; pc < end; pc++ {
		i := p.code[pc]
		a := int(i.a())
		sets := a == reg
		switch i.op() {
		case opNil:
			sets = a <= reg && reg <= i.b()
		case opForIn:
			sets = reg >= a+2
		case opCall, opTailCall:
			sets = reg >= a
		case opSelf:
			sets = reg == a || reg == a+1
		case opJump, opSetUp, opSetGlobal, opSetField, opSetIndex, opSetList, opEqual, opLess, opLessEq, opReturn,
			opClose, opLine:
			sets = false
		}
		if sets {
			last = pc
		}
		if i.op() == opJump || i.op() == opForLoop || i.op() == opForPrep {
			if to := pc + 1 + i.x(); pc < to && to <= end {
				pc = to - 1
			}
		}
	}
	return last
}
