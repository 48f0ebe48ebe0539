#include "textflag.h"

// The kernels keep the query in SI, the rows in R8-R11, the next rows in R12, R13, BX and DX, and the offset in AX.
// Row i has its sums in Y(2i) and Y(2i+1); a line of the query is in Y8 and Y9.

// Takes the rows from AX, the next rows from DX and the number of floats from CX.
#define BEGIN \
	MOVQ   0(AX), R8   \
	MOVQ   8(AX), R9   \
	MOVQ   16(AX), R10 \
	MOVQ   24(AX), R11 \
	MOVQ   0(DX), R12  \
	MOVQ   8(DX), R13  \
	MOVQ   16(DX), BX  \
	MOVQ   24(DX), DX  \
	SHLQ   $2, CX      \
	XORQ   AX, AX      \
	VXORPS Y0, Y0, Y0  \
	VXORPS Y1, Y1, Y1  \
	VXORPS Y2, Y2, Y2  \
	VXORPS Y3, Y3, Y3  \
	VXORPS Y4, Y4, Y4  \
	VXORPS Y5, Y5, Y5  \
	VXORPS Y6, Y6, Y6  \
	VXORPS Y7, Y7, Y7

#define LINE \
	VMOVUPS    (SI)(AX*1), Y8   \
	VMOVUPS    32(SI)(AX*1), Y9 \
	PREFETCHT0 (R12)(AX*1)      \
	PREFETCHT0 (R13)(AX*1)      \
	PREFETCHT0 (BX)(AX*1)       \
	PREFETCHT0 (DX)(AX*1)

#define DOT(row, low, high) \
	VFMADD231PS (row)(AX*1), Y8, low \
	VFMADD231PS 32(row)(AX*1), Y9, high

#define SQUARES(row, low, high) \
	VSUBPS      (row)(AX*1), Y8, Y10   \
	VSUBPS      32(row)(AX*1), Y9, Y11 \
	VFMADD231PS Y10, Y10, low          \
	VFMADD231PS Y11, Y11, high

// With packed rows CX and AX count their bytes, of which the query has twice as many, and row i has its scale in
// Y(12+i).
#define SCALES \
	SHRQ         $1, CX           \
	VBROADCASTSS (R8)(CX*1), Y12  \
	VBROADCASTSS (R9)(CX*1), Y13  \
	VBROADCASTSS (R10)(CX*1), Y14 \
	VBROADCASTSS (R11)(CX*1), Y15

#define PACKED_LINE \
	VMOVUPS    (SI)(AX*2), Y8   \
	VMOVUPS    32(SI)(AX*2), Y9 \
	PREFETCHT0 32(R12)(AX*1)    \
	PREFETCHT0 32(R13)(AX*1)    \
	PREFETCHT0 32(BX)(AX*1)     \
	PREFETCHT0 32(DX)(AX*1)

#define UNPACK(row) \
	VPMOVSXWD (row)(AX*1), Y10   \
	VPMOVSXWD 16(row)(AX*1), Y11 \
	VCVTDQ2PS Y10, Y10           \
	VCVTDQ2PS Y11, Y11

#define PACKED_DOT(row, scale, low, high) \
	UNPACK(row)                 \
	VMULPS      scale, Y10, Y10 \
	VMULPS      scale, Y11, Y11 \
	VFMADD231PS Y10, Y8, low    \
	VFMADD231PS Y11, Y9, high

#define PACKED_SQUARES(row, scale, low, high) \
	UNPACK(row)                \
	VFMSUB213PS Y8, scale, Y10 \
	VFMSUB213PS Y9, scale, Y11 \
	VFMADD231PS Y10, Y10, low  \
	VFMADD231PS Y11, Y11, high

// Adds up the sums of each row, all in the same order, and stores the four at DI.
#define FINISH \
	VADDPS       Y1, Y0, Y0 \
	VADDPS       Y3, Y2, Y2 \
	VADDPS       Y5, Y4, Y4 \
	VADDPS       Y7, Y6, Y6 \
	VHADDPS      Y2, Y0, Y0 \
	VHADDPS      Y6, Y4, Y4 \
	VHADDPS      Y4, Y0, Y0 \
	VEXTRACTF128 $1, Y0, X1 \
	VADDPS       X1, X0, X0 \
	VMOVUPS      X0, (DI)   \
	VZEROUPPER

// func dotAVX2(query *float32, rows, next *rowGroup, n int, sums *[4]float32)
TEXT ·dotAVX2(SB), NOSPLIT, $0-40
	MOVQ query+0(FP), SI
	MOVQ rows+8(FP), AX
	MOVQ next+16(FP), DX
	MOVQ n+24(FP), CX
	MOVQ sums+32(FP), DI
	BEGIN

line:
	LINE
	DOT(R8, Y0, Y1)
	DOT(R9, Y2, Y3)
	DOT(R10, Y4, Y5)
	DOT(R11, Y6, Y7)
	ADDQ $64, AX
	CMPQ AX, CX
	JB   line
	FINISH
	RET

// func squaresAVX2(query *float32, rows, next *rowGroup, n int, sums *[4]float32)
TEXT ·squaresAVX2(SB), NOSPLIT, $0-40
	MOVQ query+0(FP), SI
	MOVQ rows+8(FP), AX
	MOVQ next+16(FP), DX
	MOVQ n+24(FP), CX
	MOVQ sums+32(FP), DI
	BEGIN

line:
	LINE
	SQUARES(R8, Y0, Y1)
	SQUARES(R9, Y2, Y3)
	SQUARES(R10, Y4, Y5)
	SQUARES(R11, Y6, Y7)
	ADDQ $64, AX
	CMPQ AX, CX
	JB   line
	FINISH
	RET

// func dotPackedAVX2(query *float32, rows, next *rowGroup, n int, sums *[4]float32)
TEXT ·dotPackedAVX2(SB), NOSPLIT, $0-40
	MOVQ query+0(FP), SI
	MOVQ rows+8(FP), AX
	MOVQ next+16(FP), DX
	MOVQ n+24(FP), CX
	MOVQ sums+32(FP), DI
	BEGIN
	SCALES

line:
	PACKED_LINE
	PACKED_DOT(R8, Y12, Y0, Y1)
	PACKED_DOT(R9, Y13, Y2, Y3)
	PACKED_DOT(R10, Y14, Y4, Y5)
	PACKED_DOT(R11, Y15, Y6, Y7)
	ADDQ $32, AX
	CMPQ AX, CX
	JB   line
	FINISH
	RET

// func squaresPackedAVX2(query *float32, rows, next *rowGroup, n int, sums *[4]float32)
TEXT ·squaresPackedAVX2(SB), NOSPLIT, $0-40
	MOVQ query+0(FP), SI
	MOVQ rows+8(FP), AX
	MOVQ next+16(FP), DX
	MOVQ n+24(FP), CX
	MOVQ sums+32(FP), DI
	BEGIN
	SCALES

line:
	PACKED_LINE
	PACKED_SQUARES(R8, Y12, Y0, Y1)
	PACKED_SQUARES(R9, Y13, Y2, Y3)
	PACKED_SQUARES(R10, Y14, Y4, Y5)
	PACKED_SQUARES(R11, Y15, Y6, Y7)
	ADDQ $32, AX
	CMPQ AX, CX
	JB   line
	FINISH
	RET

// func prefetchRows(base *uint32, rowBytes, bytes int, rows []uint32)
TEXT ·prefetchRows(SB), NOSPLIT|NOFRAME, $0-48
	MOVQ base+0(FP), DI
	MOVQ rowBytes+8(FP), DX
	MOVQ bytes+16(FP), R8
	MOVQ rows_base+24(FP), SI
	MOVQ rows_len+32(FP), CX
	JMP  next

row:
	MOVL  (SI), AX
	ADDQ  $4, SI
	IMULQ DX, AX
	ADDQ  DI, AX
	LEAQ  (AX)(R8*1), BX

line:
	PREFETCHT0 (AX)
	ADDQ       $64, AX
	CMPQ       AX, BX
	JB         line

next:
	DECQ CX
	JGE  row
	RET
