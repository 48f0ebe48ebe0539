package zsets

import (
	"math"

	"valkey/internal/double"
	"valkey/store/packed"
)

// scoreBytesMax is the longest score in a run.
const scoreBytesMax = double.TextMax + 2

// appendScore appends a score to a run as Valkey's listpacks have it: a number if it is an integer, otherwise text. So
// negative zero becomes 0.
func appendScore(run []byte, score float64) []byte {
	if n, ok := double.Integer(score); ok {
		return packed.AppendInt(run, n)
	}
	var text [double.TextMax]byte
	return packed.Append(run, double.Append(text[:0], score))
}

func isNegativeZero(score float64) bool { return score == 0 && math.Signbit(score) }

// scoreOf reads a score from a run.
func scoreOf(e packed.Element) float64 {
	if e.IsNum {
		return float64(e.Num)
	}
	f, _ := double.Parse(e.Text) // that it is one was checked when it came
	return f
}
