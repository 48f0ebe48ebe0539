package main

import (
	"regexp"
	"strings"

	"valkey/testenv"
)

// collectorCrash matches how a program ends whose collector is refused memory for its queue: the runtime does not check
// that allocation, and writes through nil. Another fault of memory has another first frame.
var collectorCrash = regexp.MustCompile(
	`^SIGSEGV: .*\nPC=.* addr=0x0\n(?:.*\n){1,2}goroutine 0 .*\nruntime\.\(\*spanQueue\)\.(?:tryDrain|drain)\(`)

// collectorNote ends the description of such a crash.
const collectorNote = ", in the collector's queue"

// findTraces describes every crash in a log, since one that is excused must not hide that of a later run.
func findTraces(name, log string) (traces []string) {
	rest := log
	for line := range strings.Lines(log) {
		switch crash := testenv.FindCrash(name, line); {
		case crash == nil:
		case collectorCrash.MatchString(rest):
			traces = append(traces, crash.Error()+collectorNote)
		default:
			traces = append(traces, crash.Error())
		}
		rest = rest[len(line):]
	}
	return traces
}

// crashedServers counts the traces of servers. Without memory several may end, and each end may need a failover.
func crashedServers(traces []string) (n int) {
	for _, trace := range traces {
		if name, _, _ := strings.Cut(trace, ":"); strings.HasSuffix(name, "server") {
			n++
		}
	}
	return n
}

func isCollectorCrash(trace string) bool { return strings.HasSuffix(trace, collectorNote) }
