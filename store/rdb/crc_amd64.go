package rdb

import "golang.org/x/sys/cpu"

var canFold = cpu.X86.HasPCLMULQDQ

// fold replaces rest with bytes that have the same checksum as rest followed by p. The length of p must be a non-zero
// multiple of foldBytes.
//
//go:noescape
func fold(rest *[foldBytes]byte, p []byte, factors *[2]uint64)
