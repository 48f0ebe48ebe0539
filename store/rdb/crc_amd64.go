package rdb

import "golang.org/x/sys/cpu"

var canFold = cpu.X86.HasPCLMULQDQ

// fold replaces rest by bytes that have the checksum of rest followed by p, whose length is a multiple of foldBytes and
// not zero.
//
//go:noescape
func fold(rest *[foldBytes]byte, p []byte, factors *[2]uint64)
