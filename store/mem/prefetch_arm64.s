#include "textflag.h"

// func prefetch(p unsafe.Pointer)
TEXT ·prefetch(SB), NOSPLIT|NOFRAME, $0-8
	MOVD p+0(FP), R0
	PRFM (R0), PLDL1KEEP
	RET

// func prefetchAll(base unsafe.Pointer, refs []Ref)
TEXT ·prefetchAll(SB), NOSPLIT|NOFRAME, $0-32
	MOVD base+0(FP), R0
	MOVD refs_base+8(FP), R1
	MOVD refs_len+16(FP), R2
	CBZ  R2, done

next:
	MOVD.P 8(R1), R3
	ADD    R3<<3, R0, R3
	PRFM   (R3), PLDL1KEEP
	SUB    $1, R2
	CBNZ   R2, next

done:
	RET
