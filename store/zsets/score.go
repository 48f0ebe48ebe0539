package zsets

import (
	"math"

	"valkey/internal/double"
	"valkey/internal/integer"
	"valkey/store/packed"
)

// scoreBytesMax is the maximum size of a packed score.
const scoreBytesMax = double.TextMax + 2

// appendScore appends a score to the packed elements in run, as Valkey's listpacks store it: as an integer if it is
// one, and otherwise as text. Negative zero therefore becomes 0.
func appendScore(run []byte, score float64) []byte {
	if n, ok := double.Integer(score); ok {
		return packed.AppendInt(run, n)
	}
	var text [double.TextMax]byte
	return packed.Append(run, double.Append(text[:0], score))
}

func isNegativeZero(score float64) bool { return score == 0 && math.Signbit(score) }

// firstScore reads the score at the start of a sequence of packed elements.
func firstScore(run []byte) float64 {
	if text, ok := packed.FirstText(run); ok {
		f, _ := double.Parse(text) // The text was validated when it was stored.
		return f
	}
	n, _ := packed.FirstInt(run)
	return float64(n)
}

// firstText returns the first of the packed elements in run as text. A number is formatted into the buffer room.
func firstText(run []byte, room *[packed.IntTextMax]byte) []byte {
	if text, ok := packed.FirstText(run); ok {
		return text
	}
	n, _ := packed.FirstInt(run)
	return integer.Format(n, room)
}
