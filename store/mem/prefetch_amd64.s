#include "textflag.h"

// func prefetch(p unsafe.Pointer)
TEXT ·prefetch(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ p+0(FP), AX
	PREFETCHT0 (AX)
	RET

// func prefetchAll(base unsafe.Pointer, refs []Ref)
TEXT ·prefetchAll(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ  base+0(FP), AX
	MOVQ  refs_base+8(FP), SI
	MOVQ  refs_len+16(FP), CX
	TESTQ CX, CX
	JEQ   done

next:
	MOVQ       (SI), DX
	PREFETCHT0 (AX)(DX*8)
	ADDQ       $8, SI
	DECQ       CX
	JNE        next

done:
	RET
