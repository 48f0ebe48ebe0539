package lua

import "strconv"

// Names of variables for messages and debuggers: what the compiler knew, found again from the instructions.

// line is where the function is.
func (f *frame) line() int {
	return int(f.fn.proto.lines[max(f.pc, 1)-1]) // 0: a loop has just gone back to the start
}

// at finds the frame of a level: 0 is the running function, 1 its caller. A tail call has left a level without a
// frame: nil, true.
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

// Where is the position of a running function as a prefix of messages, "user_script:1: ", and "" for a Go function.
// Levels count as in Level.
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

// Level describes a running function.
type Level struct {
	Name   string // as its caller named it, "" when unknown
	Source string // name of its chunk; "=[Go]" for a Go function, "=(tail call)" for one that left no trace
	Line   int    // line that it is at, -1 when there is none
}

// Level tells of the function that runs now (0), of its caller (1), and so on; false at the end.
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

// Locals gives the local variables of a running function that are in scope, in the order of their declaration.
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

// LevelFunction is the function of a level, nil for a lost one; false at the end.
func (s *State) LevelFunction(level int) (*Function, bool) {
	f, ok := s.at(level)
	if f == nil {
		return nil, ok
	}
	return f.fn, true
}

// calledAs is the name by which the function of a frame was called, and what kind of variable that was.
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

// localIn is the local variable that a register holds before instruction pc, or nil.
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

// nameOf tells which variable instruction pc finds in a register: a local, or what was loaded into it.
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

// setter finds the last instruction before end that sets a register, along the straight way: jumps forward are
// followed, unless they lead beyond end.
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
