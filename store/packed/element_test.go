package packed

import (
	"math"
	"strconv"
	"testing"
)

func TestDigits(t *testing.T) {
	for _, n := range []int64{0, 9, 10, -9, -10, 1e18 - 1, 1e18, math.MaxInt64, math.MinInt64} {
		if Digits(n) != len(strconv.FormatInt(n, 10)) {
			t.Errorf("Digits(%d) = %d", n, Digits(n))
		}
	}
}
