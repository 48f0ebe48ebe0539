package args

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestShortSumEqualsLongSum(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	digits := func(most int) (text string) {
		for range 1 + r.IntN(most) {
			text += []string{"0", "9", strconv.Itoa(r.IntN(10))}[r.IntN(3)]
		}
		return text
	}
	number := func() string {
		sign := []string{"", "-"}[r.IntN(2)]
		if r.IntN(4) == 0 { // Binary fractions produce exact ties in rounding.
			return sign + fmt.Sprintf("%.18f", float64(r.IntN(1<<20))/(1<<18))
		}
		return sign + []string{"0", digits(shortWhole + 1)}[r.IntN(2)] + []string{"", ".", "." + digits(20)}[r.IntN(3)]
	}
	short, last := 0, "0"
	const sums = 30_000
	for range sums {
		a, b := []string{number(), last}[r.IntN(2)], number()
		x, _ := ParseDecimal([]byte(a))
		y, _ := ParseDecimal([]byte(b))
		last = string(AppendDecimal(nil, new(big.Float).Add(x, y)))
		if got, ok := AppendShortSum(nil, []byte(a), []byte(b)); ok && string(got) != last {
			t.Fatalf("%s + %s = %s, want %s", a, b, got, last)
		} else if ok {
			short++
		}
	}
	if short < sums/2 {
		t.Errorf("only %d of %d sums were short", short, sums)
	}
	for _, text := range []string{"", "-", ".", "1e3", "+1", "--1", "1.2.3", "0x10", "inf", " 1"} {
		if got, ok := AppendShortSum(nil, []byte(text), []byte("1")); ok {
			t.Errorf("%q + 1 = %s", text, got)
		}
	}
}
