package args

import (
	"math"
	"math/big"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/integer"
)

// Timeout reads the seconds, which may have a fraction, for which a command waits, and returns when they are over;
// 0 is never.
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
	if accuracy == big.Below && ms < math.MaxInt64 { // a part of a millisecond is a whole one
		ms++
	}
	return ms, true
}
