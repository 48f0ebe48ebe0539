package adapter

import (
	"math"
	"slices"
	"strconv"
	"time"
)

// findTimeout returns the index and the unit of a blocking command's timeout. Without a timeout, the index is 0.
func findTimeout(argv [][]byte) (at int, unit time.Duration) {
	var name word
	switch string(name.lower(argv[0])) {
	case "blmpop", "bzmpop":
		return min(1, len(argv)-1), time.Second
	case "wait", "waitaof":
		return len(argv) - 1, time.Millisecond
	case "xread", "xreadgroup":
		for i := 1; i+1 < len(argv) && !is(argv[i], "streams"); i++ {
			switch {
			case is(argv[i], "group"): // A group or a consumer may have the name of an option.
				i += 2
			case is(argv[i], "block"):
				at = i + 1
			}
		}
		return at, time.Millisecond
	}
	return len(argv) - 1, time.Second
}

// timeoutOf returns how long a blocking command waits, or 0 if there is no limit to that.
func timeoutOf(argv [][]byte) time.Duration {
	at, unit := findTimeout(argv)
	if at == 0 {
		return 0
	}
	n, err := strconv.ParseFloat(string(argv[at]), 64)
	n *= float64(unit)
	if err == nil && n > 0 && n < math.MaxInt64/2 {
		return time.Duration(n)
	}
	return 0
}

// withTimeout returns a copy of a command that has a timeout, with another.
func withTimeout(argv [][]byte, timeout time.Duration) [][]byte {
	at, unit := findTimeout(argv)
	argv = slices.Clone(argv)
	argv[at] = strconv.AppendFloat(nil, float64(timeout.Truncate(time.Millisecond))/float64(unit), 'f', -1, 64)
	return argv
}
