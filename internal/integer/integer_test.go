package integer

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestParse(t *testing.T) {
	good := []int64{0, 1, -1, 9, 10, -10, 99, 1 << 31, math.MaxInt64, math.MinInt64, math.MaxInt64 - 1, math.MinInt64 + 1}
	for n, step := int64(1), 0; step < 19; n, step = n*10, step+1 {
		good = append(good, n, n-1, n+1, -n, -n+1)
	}
	for _, n := range good {
		text := strconv.FormatInt(n, 10)
		if got, ok := Parse([]byte(text)); !ok || got != n {
			t.Errorf("Parse(%q) = %d, %v", text, got, ok)
		}
	}
	for _, text := range []string{
		"", "-", "+1", "-0", "00", "01", "-01", " 1", "1 ", "1x", "0x1", "1.0", "1e3", "--1", "9223372036854775808",
		"-9223372036854775809", "99999999999999999999", "18446744073709551616", "123456789012345678901", "\x00", "1\x00",
	} {
		if n, ok := Parse([]byte(text)); ok {
			t.Errorf("Parse(%q) = %d", text, n)
		}
	}
}

func TestFormat(t *testing.T) {
	var room [TextMax]byte
	check := func(n int64) {
		if got, want := Format(n, &room), strconv.FormatInt(n, 10); string(got) != want {
			t.Fatalf("Format(%s) = %q", want, got)
		}
	}
	check(math.MinInt64)
	check(math.MaxInt64)
	for n, step := int64(1), 0; step < 19; n, step = n*10, step+1 {
		for _, near := range []int64{n - 1, n, -n, 1 - n} {
			check(near)
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for fours := range int64(10_000) { // Every group of four digits appears in both halves of a word.
		check(fours * 10_001)
		check(int64(r.Uint64()) >> r.IntN(64))
	}
}
