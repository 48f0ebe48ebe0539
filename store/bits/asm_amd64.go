package bits

import "golang.org/x/sys/cpu"

// hasAVX2 and hasAVX512 are set once, before main, and say which routines of asm_amd64.s the CPU can run.
var (
	hasAVX2   = cpu.X86.HasAVX2
	hasAVX512 = hasAVX2 && cpu.X86.HasAVX512F && cpu.X86.HasAVX512VPOPCNTDQ
)

// countAVX2 counts the set bits in the n bytes at p; n must be a non-zero multiple of countStep.
//
//go:noescape
func countAVX2(p *byte, n int) int

// countAVX512 is countAVX2 with the AVX-512 popcount instruction, which makes it about a seventh faster.
//
//go:noescape
func countAVX512(p *byte, n int) int

// mergeAVX2 is mergeGo for the given number of 32-register groups. It reads four bytes past the last group in dense.
//
//go:noescape
func mergeAVX2(raw, dense *byte, groups int)

// packAVX2 is packGo for the given number of 32-register groups. It writes four bytes past the last group in dense.
//
//go:noescape
func packAVX2(dense, raw *byte, groups int)
