package lua

// instruction is an opcode with its operands:
//
//	bits  0–7  opcode
//	      8–15 a: a register, usually for the result
//	     16–31 b: a register, or a constant if it is at least constantBit
//	     32–47 c: like b
//	     32–63 x: a signed number instead of c: a jump distance, or the index of a constant or function
type instruction uint64

// constantBit marks an operand b or c as a constant, whose index is the operand minus constantBit.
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

// rb and rc return b and c for operands that can only be registers. As bytes, they need no bounds check.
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
	opBool                    // R[a] = b != 0; skip the next instruction if c != 0
	opNil                     // R[a..b] = nil
	opGetUp                   // R[a] = upvalue b
	opSetUp                   // upvalue b = R[a]
	opGetGlobal               // R[a] = globals[K[x]]
	opSetGlobal               // globals[K[x]] = R[a]
	opGetField                // R[a] = R[b][K[c]], where K[c] is a string
	opGetIndex                // R[a] = R[b][RK[c]]
	opSetField                // R[a][K[b]] = RK[c], where K[b] is a string
	opSetIndex                // R[a][RK[b]] = RK[c]
	opSelf                    // R[a+1] = R[b]; R[a] = R[b][RK[c]]
	opTable                   // R[a] = {}, presized for b array elements and c other keys (see packSize)
	opSetList                 // R[a][x..] = R[a+1..a+b]; if b is 0, up to the stack top
	opAdd                     // R[a] = RK[b] + RK[c]; the next five opcodes are analogous
	opSub
	opMul
	opDiv
	opMod
	opPow
	opMinus    // R[a] = -R[b]
	opNot      // R[a] = not R[b]
	opLen      // R[a] = #R[b]
	opConcat   // R[a] = R[b] .. … .. R[c]
	opJump     // jump by x instructions
	opEqual    // if (RK[b] == RK[c]) ~= a, skip the next instruction, which is a jump
	opLess     // like opEqual, with <
	opLessEq   // like opEqual, with <=
	opTest     // if R[a]'s truth value is not c, skip the next instruction, which is a jump
	opTestSet  // if R[b]'s truth value is c, R[a] = R[b]; else skip the jump that follows
	opCall     // R[a..] = R[a](R[a+1..a+b-1]), c-1 results; b or c of 0: up to the stack top
	opTailCall // return R[a](R[a+1..a+b-1])
	opReturn   // return R[a..a+b-2]; if b is 0, up to the stack top
	opForPrep  // R[a] -= R[a+2], then jump x to the loop's end
	opForLoop  // R[a] += R[a+2]; if it is within R[a+1]: R[a+3] = R[a], jump x
	opForIn    // R[a+3..a+2+c] = R[a](R[a+1], R[a+2]); if R[a+3] is nil skip a jump, else R[a+2] = R[a+3]
	opClose    // close the upvalues at R[a] and above
	opClosure  // R[a] = a closure of the nested function at index x
	opVarargs  // R[a..a+b-2] = ...; if b is 0, all variadic arguments
	opLine     // call the line hook
)

// prototype is the compiled code of a function, which all its closures share.
type prototype struct {
	code      []instruction
	constants []Value
	functions []*prototype
	// lines holds the source line of each instruction.
	lines    []int32
	locals   []localName
	upvalues []upvalueFrom
	// chunk is the chunk name as error messages show it, possibly shortened.
	chunk string
	// source is the full chunk name.
	source *str
	// line is where the function is defined, or 0 for a chunk's main function.
	line       int
	parameters int
	registers  int
	varargs    bool
	// argTable is set if the variadic arguments go into a local table named arg, as in Lua 5.0.
	argTable bool
	mark     uint16
}

// localName is a local variable's name, and the range of instructions in which it is in scope.
type localName struct {
	name       *str
	start, end int32
}

// upvalueFrom says where a new closure finds one of its upvalues.
type upvalueFrom struct {
	name *str
	// local is set if index is a register of the enclosing function, rather than one of its upvalues.
	local bool
	index uint8
}
