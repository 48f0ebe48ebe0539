package args

import (
	"math"
	"testing"
)

func TestRange(t *testing.T) {
	for _, c := range []struct {
		first, last int64
		n, from, to int
	}{
		{0, -1, 5, 0, 5}, {1, 2, 5, 1, 3}, {-2, -1, 5, 3, 5}, {-9, 1, 5, 0, 2}, {3, 99, 5, 3, 5}, {3, 2, 5, 0, 0},
		{5, 9, 5, 0, 0}, {0, 0, 0, 0, 0}, {math.MinInt64, math.MaxInt64, 5, 0, 5}, {math.MaxInt64, math.MinInt64, 5, 0, 0},
	} {
		if from, to := Range(c.first, c.last, c.n); from != c.from || to != c.to {
			t.Errorf("%d..%d of %d: [%d:%d], want [%d:%d]", c.first, c.last, c.n, from, to, c.from, c.to)
		}
	}
}

func TestElements(t *testing.T) {
	for _, c := range []struct {
		first, last int64
		n, from, to int
	}{
		{0, -1, 5, 0, 5}, {0, -5, 5, 0, 1}, {0, -6, 5, 0, 0}, {-9, -9, 5, 0, 0}, {-9, 1, 5, 0, 2},
		{0, math.MinInt64, 5, 0, 0},
	} {
		if from, to := Elements(c.first, c.last, c.n); from != c.from || to != c.to {
			t.Errorf("%d..%d of %d: [%d:%d], want [%d:%d]", c.first, c.last, c.n, from, to, c.from, c.to)
		}
	}
}
