package report

import (
	"fmt"
	"strings"
)

// Count formats n with noun, in the plural unless n is 1.
func Count[N int | int64 | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "ry"); ok {
		noun = stem + "rie"
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Size formats a number of bytes.
func Size(bytes int64) string {
	if bytes < 1<<20 {
		return Count(bytes, "byte")
	}
	return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
}
