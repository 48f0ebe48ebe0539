package main

import (
	"strings"
	"testing"
)

const crashOfCollector = `SIGSEGV: segmentation violation
PC=0x43033d m=0 sigcode=1 addr=0x0

goroutine 0 gp=0x5967c0 m=0 mp=0x597580 [idle]:
runtime.(*spanQueue).tryDrain(0x7ffd00000400?, 0x430e1e?, 0x7eb9c000?)
	runtime/mgcmark_greenteagc.go:520 +0x5d fp=0x7ffd4b8fe6e0 sp=0x7ffd4b8fe6c0 pc=0x43033d
`

func TestOnlyTheCollectorsCrashIsSetApart(t *testing.T) {
	others := []string{
		"panic: runtime error: invalid memory address or nil pointer dereference\n",
		strings.Replace(crashOfCollector, "(*spanQueue).tryDrain", "scanObject", 1),
		strings.Replace(crashOfCollector, "addr=0x0", "addr=0x7f00", 1),
	}
	for _, other := range others {
		traces := findTraces("server", "ready\n"+crashOfCollector+"ready\n"+other+crashOfCollector)
		if len(traces) != 3 || !isCollectorCrash(traces[0]) || isCollectorCrash(traces[1]) || !isCollectorCrash(traces[2]) {
			t.Errorf("%q gives %q", other, traces)
		}
	}
}
