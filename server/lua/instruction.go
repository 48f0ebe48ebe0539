package lua

// instruction is an operation with its operands:
//
//	bits  0–7  operation
//	      8–15 a: a register, mostly that of the result
//	     16–31 b: a register, or a constant from constantBit on
//	     32–47 c: as b
//	     32–63 x: a signed number in place of c: a distance to jump, the index of a constant or function
type instruction uint64

// constantBit in an operand b or c means constant number b - constantBit.
const constantBit = 256

func encode(op opcode, a, b, c int) instruction {
	return instruction(op) | instruction(uint8(a))<<8 | instruction(uint16(b))<<16 | instruction(uint16(c))<<32
}

func encodeX(op opcode, a, x int) instruction {
	return instruction(op) | instruction(uint8(a))<<8 | instruction(uint32(x))<<32
}

func (i instruction) op() opcode { return opcode(i) }
func (i instruction) a() uint8   { return uint8(i >> 8) }
func (i instruction) b() int     { return int(uint16(i >> 16)) }
func (i instruction) c() int     { return int(uint16(i >> 32)) }
func (i instruction) x() int     { return int(int32(i >> 32)) }

// rb and rc are b and c where they can only be registers: as bytes, they need no check of bounds.
func (i instruction) rb() uint8 { return uint8(i >> 16) }
func (i instruction) rc() uint8 { return uint8(i >> 32) }

func (i *instruction) setA(a int) { *i = *i&^(0xff<<8) | instruction(uint8(a))<<8 }
func (i *instruction) setB(b int) { *i = *i&^(0xffff<<16) | instruction(uint16(b))<<16 }
func (i *instruction) setC(c int) { *i = *i&^(0xffff<<32) | instruction(uint16(c))<<32 }
func (i *instruction) setX(x int) { *i = *i&0xffffffff | instruction(uint32(x))<<32 }

// opcode is what an instruction does. R is a register, K a constant, RK either.
type opcode uint8

const (
	opMove      opcode = iota // R[a] = R[b]
	opConstant                // R[a] = K[x]
	opBool                    // R[a] = b != 0; skip the next one if c
	opNil                     // R[a..b] = nil
	opGetUp                   // R[a] = upvalue b
	opSetUp                   // upvalue b = R[a]
	opGetGlobal               // R[a] = globals[K[x]]
	opSetGlobal               // globals[K[x]] = R[a]
	opGetField                // R[a] = R[b][K[c]], a string
	opGetIndex                // R[a] = R[b][RK[c]]
	opSetField                // R[a][K[b]] = RK[c], b a string
	opSetIndex                // R[a][RK[b]] = RK[c]
	opSelf                    // R[a+1] = R[b]; R[a] = R[b][RK[c]]
	opTable                   // R[a] = {} with room for b in the array and c more
	opSetList                 // R[a][x..] = R[a+1..a+b]; b 0: up to the top
	opAdd                     // R[a] = RK[b] + RK[c]; the others alike
	opSub
	opMul
	opDiv
	opMod
	opPow
	opMinus    // R[a] = -R[b]
	opNot      // R[a] = not R[b]
	opLen      // R[a] = #R[b]
	opConcat   // R[a] = R[b] .. … .. R[c]
	opJump     // go on x further
	opEqual    // if (RK[b] == RK[c]) ~= a, skip the next one, which is a jump
	opLess     // the same with <
	opLessEq   // the same with <=
	opTest     // if R[a] is not as c says, skip the next one, which is a jump
	opTestSet  // if R[b] is as c says, R[a] = R[b], else skip the next one, which is a jump
	opCall     // R[a..] = R[a](R[a+1..a+b-1]), c-1 results; b or c 0: up to the top
	opTailCall // return R[a](R[a+1..a+b-1])
	opReturn   // return R[a..a+b-2]; b 0: up to the top
	opForPrep  // R[a] -= R[a+2], then jump x to the loop's end
	opForLoop  // R[a] += R[a+2]; if it is within R[a+1]: R[a+3] = R[a], jump x
	opForIn    // R[a+3..a+2+c] = R[a](R[a+1], R[a+2]); if R[a+3] is nil skip the next one, else R[a+2] = R[a+3]
	opClose    // close the upvalues at R[a] and above
	opClosure  // R[a] = function x of this one
	opVarargs  // R[a..a+b-2] = ...; b 0: all of them
	opLine     // call the line hook
)

// prototype is a compiled function without its variables.
type prototype struct {
	code       []instruction
	constants  []Value
	functions  []*prototype
	lines      []int32 // of each instruction
	locals     []localName
	upvalues   []upvalueFrom
	chunk      string // as messages show it
	source     *str   // the whole name
	line       int    // where it is defined, 0: the main function
	parameters int
	registers  int
	varargs    bool
	argTable   bool // it wants its extra arguments in a local named arg, as Lua 5.0 had it
	mark       uint16
}

// localName is a local variable and the instructions between which it is there.
type localName struct {
	name       *str
	start, end int32
}

// upvalueFrom tells a closure where an upvalue comes from when it is made.
type upvalueFrom struct {
	name  *str
	local bool // a register of the enclosing function; else one of its upvalues
	index uint8
}
