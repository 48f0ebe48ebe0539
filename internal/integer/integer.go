// Package integer reads integers in canonical form: the only one that the protocol and the commands accept, and that
// values are stored as numbers from.
package integer

import "math"

// Parse reads an optional minus sign and digits without a leading zero, nothing around them, within int64. "-0" is not
// a number.
func Parse(b []byte) (n int64, ok bool) {
	if len(b) == 1 && b[0] == '0' {
		return 0, true
	}
	digits := b
	if len(b) > 0 && b[0] == '-' {
		digits = b[1:]
	}
	// 19 digits cannot overflow uint64, so one check at the end is enough.
	if len(digits) == 0 || len(digits) > 19 || digits[0] == '0' {
		return 0, false
	}
	var u uint64
	for _, c := range digits {
		c -= '0'
		if c > 9 {
			return 0, false
		}
		u = u*10 + uint64(c)
	}
	if len(digits) < len(b) {
		return -int64(u), u <= -math.MinInt64
	}
	return int64(u), u <= math.MaxInt64
}
