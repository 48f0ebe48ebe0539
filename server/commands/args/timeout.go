package args

import (
	"math"
	"math/big"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/integer"
)

// Timeout parses argument i as a blocking command's timeout in seconds, which may be fractional, and returns the
// deadline. A deadline of 0 means to wait forever.
func Timeout(c *session.Call, i int) (deadline clock.Instant, err error) {
	ms, ok := milliseconds(c.Argv[i])
	if !ok {
		return 0, errTimeout
	}
	switch {
	case ms < 0:
		return 0, session.ErrTimeoutNeg
	case ms > math.MaxInt64-c.Front.Wall().Ms():
		return 0, session.ErrTimeoutRange
	case ms > 0:
		return c.Front.Clocks().After(ms), nil
	}
	return 0, nil
}

func milliseconds(text []byte) (ms int64, ok bool) {
	if n, ok := integer.Parse(text); ok && n == int64(int32(n)) {
		return n * 1000, true
	}
	seconds, ok := ParseDecimal(text)
	if !ok {
		return 0, false
	}
	ms, accuracy := seconds.Mul(seconds, big.NewFloat(1000)).Int64()
	if accuracy == big.Below && ms < math.MaxInt64 { // Round a fraction of a millisecond up.
		ms++
	}
	return ms, true
}
