package double

import (
	"errors"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestDoubleText(t *testing.T) {
	cases := []struct {
		f    float64
		want string
	}{
		{0, "0"},
		{math.Copysign(0, -1), "-0"},
		{math.NaN(), "nan"},
		{math.Inf(1), "inf"},
		{math.Inf(-1), "-inf"},
		{3, "3"},
		{-17, "-17"},
		{3.14, "3.14"},
		{-0.5, "-0.5"},
		{0.30000000000000004, "0.30000000000000004"},
		{1e15, "1000000000000000"},
		{1e18, "1000000000000000000"},
		{4611686018427387904, "4611686018427387904"}, // 2^62, the largest value printed as an exact integer
		{9223372036854775808, "9223372036854776000"},
		{1e20, "1e+20"},
		{1e21, "1e+21"},
		{1.5e300, "1.5e+300"},
		{-1.7976931348623157e308, "-1.7976931348623157e+308"},
		{5e-324, "5e-324"},
		{0.001, "0.001"},
		{0.000001, "0.000001"},
		{0.0000001, "1e-7"},
		{0.001234, "0.001234"},
		{0.00001234, "1.234e-5"},
		{1.23456789e-8, "1.23456789e-8"},
		// For these numbers, Grisu2 misses the shortest or the nearest digits.
		{4.990752767256525e-19, "4.9907527672565255e-19"},
		{686425302438963.2, "686425302438963.3"},
		{-7.106426066689783e-48, "-7.106426066689782e-48"},
		{0.3061770121304421, "0.30617701213044213"},
		{-3.4635784277749586e+211, "-3.4635784277749587e+211"},
	}
	for _, c := range cases {
		if got := string(Append(nil, c.f)); got != c.want {
			t.Errorf("%v: got %s, want %s", c.f, got, c.want)
		}
	}
}

func TestDoubleReadsBack(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 100_000 {
		f := math.Float64frombits(rng.Uint64())
		text := Append(nil, f)
		got, err := strconv.ParseFloat(string(text), 64)
		if !math.IsNaN(f) && (err != nil || got != f) {
			t.Fatalf("%x became %s", f, text)
		}
		if len(text) > TextMax {
			t.Fatalf("%s has %d bytes", text, len(text))
		}
	}
}

func BenchmarkDouble(b *testing.B) {
	buf := make([]byte, 0, 64)
	for b.Loop() {
		buf = Append(buf[:0], 3.14159)
	}
}

// TestShortest checks the form used in digests, which unlike replies shows large integers with an exponent.
func TestShortest(t *testing.T) {
	for f, want := range map[float64]string{
		0: "0", math.Copysign(0, -1): "-0", 12: "12", 1e15: "1e+15", 1e18: "1e+18", 123456789012: "123456789012",
		0.5: "0.5", math.Inf(-1): "-inf",
	} {
		if got := string(Shortest(nil, f)); got != want {
			t.Errorf("%v: got %s, want %s", f, got, want)
		}
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]float64{
		"0": 0, "+5": 5, "1.": 1, ".5": 0.5, "-.5e1": -5, "1E5": 1e5, "0e999999": 0, "inf": math.Inf(1),
		"+Inf": math.Inf(1), "-Infinity": math.Inf(-1), "4.9e-324": 5e-324,
	} {
		if got, err := Parse([]byte(text)); err != nil || got != want {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"", ".", "-", "nan", "-nan", "infinity1", "++5", " 5", "5 ", "0x10", "0x1p3", "1e", "1e+", "1_0",
		"1d5", "5\x00", "1e5e",
	} {
		if got, err := Parse([]byte(text)); !errors.Is(err, ErrSyntax) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]float64{
		"1e999": math.Inf(1), "-1e999": math.Inf(-1), "1e-400": 0, "2e-324": 0, "0.1e-400": 0,
	} {
		if got, err := Parse([]byte(text)); !errors.Is(err, ErrRange) || got != want {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestParseShortAgreesWithStrconv(t *testing.T) {
	texts := []string{
		"4503599627370496.5", "4503599627370497.5", "4503599627370496.51", "9999999999999999999", ".000000000000000001",
		"0", "-0", "-0.0", ".5", "5.", "0.1", "-123.456", "9007199254740993", "9999999999999999", ".123456789012345",
		"1234567.12345678", "1.2.3", "1..", ".", "-", "-.", "--1", "", "1234567:.5", "1234567/9", "0.1234567\xfa",
		"e+1", "-e+1", ".e+1", "1.e+1", "1e+1", "1.5e+:", "1.5e+1e+1", "-0.0e+1", "1e-", "1e+", "1e1", "1e11", "1e--1",
		"1e+27", "1e+28", "1e-27", "1e-28", "9007199254740993e+1", "1e+23", "18446744073709551616", "0e-99",
		"0.018446744073709551616", "0.0009999999999999999999", "00000000000000000000001", "0.0.000000000000000000001",
	}
	rng := rand.New(rand.NewPCG(5, 6))
	for range 100_000 {
		digits := strconv.FormatUint(rng.Uint64()>>rng.IntN(64), 10)
		point := rng.IntN(len(digits))
		text := digits[:point] + "." + digits[point:]
		exponent := strconv.Itoa(rng.IntN(50))
		texts = append(texts, text, text+"e+"+exponent, text+"e-"+exponent, "0."+"000000000"[:point%10]+digits)
	}
	for _, text := range texts {
		got, err := Parse([]byte(text))
		want, wantErr := strconv.ParseFloat(text, 64)
		if math.Float64bits(got) != math.Float64bits(want) || (err == nil) != (wantErr == nil) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}
