package lua

import (
	"math"
	"strconv"
	"strings"
)

// numberDigits is the number of significant digits with which Lua formats a number.
const numberDigits = 14

// powersOfTen lists the powers of ten that a float64 holds exactly.
var powersOfTen = [...]float64{
	1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20,
	1e21, 1e22,
}

// appendNumber appends a number as C's "%.14g" shows it.
func appendNumber(b []byte, f float64) []byte { return appendDigits(b, f, numberDigits) }

// appendDigits appends a number as C's %g shows it with a precision from 1 to 14.
func appendDigits(b []byte, f float64, precision int) []byte {
	if i := int64(f); float64(i) == f && math.Abs(f) < powersOfTen[precision] && (i != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(b, i, 10)
	}
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(b, unusual(f)...)
	}
	return strconv.AppendFloat(b, f, 'g', precision, 64)
}

// unusual formats an infinity or NaN as C does, which shows a NaN's sign too.
func unusual(f float64) string {
	t := "inf"
	if math.IsNaN(f) {
		t = "nan"
	}
	if math.Signbit(f) {
		return "-" + t
	}
	return t
}

// parseNumber parses t, which must be one number with optional whitespace around it. As in C, a zero byte ends t.
func parseNumber(t string) (float64, bool) {
	f, n := scanNumber(t)
	if n == 0 {
		return 0, false
	}
	for n < len(t) && isSpace(t[n]) {
		n++
	}
	return f, n == len(t) || t[n] == 0
}

// scanNumber parses the number at the start of t as C's strtod does: whitespace, a sign, and then decimal digits, hex
// digits after 0x, an infinity or NaN. n is the number of bytes consumed, or 0 if there is no number.
func scanNumber(t string) (f float64, n int) {
	for n < len(t) && isSpace(t[n]) {
		n++
	}
	negative := false
	if n < len(t) && (t[n] == '-' || t[n] == '+') {
		negative = t[n] == '-'
		n++
	}
	f, taken := scanMagnitude(t[n:])
	if taken == 0 {
		return 0, 0
	}
	if negative {
		f = math.Copysign(f, -1)
	}
	return f, n + taken
}

func scanMagnitude(t string) (f float64, n int) {
	digits := 0
	behindPoint := 0
	value := uint64(0)
	point := false
	for ; n < len(t); n++ {
		if d := t[n] - '0'; d <= 9 {
			value = value*10 + uint64(d)
			digits++
			if point {
				behindPoint++
			}
		} else if t[n] != '.' || point {
			break
		} else {
			point = true
		}
	}
	if digits == 0 {
		return scanWord(t)
	}
	if n == 1 && t[0] == '0' && len(t) > 1 && t[1]|0x20 == 'x' {
		return scanHex(t)
	}
	end := skipExponent(t, n, 'e')
	if end == n && digits <= 15 {
		return float64(value) / powersOfTen[behindPoint], n // Both are exact, so the quotient is correctly rounded.
	}
	f, _ = strconv.ParseFloat(t[:end], 64) // On a range error f is infinite or zero, as in C.
	return f, end
}

// scanHex parses a hexadecimal number with an optional point and binary exponent. If no digit follows "0x", it consumes
// only the 0.
func scanHex(t string) (f float64, n int) {
	digits, point := 0, false
	for n = 2; n < len(t); n++ {
		if isHex(t[n]) {
			digits++
		} else if t[n] != '.' || point {
			break
		} else {
			point = true
		}
	}
	if digits == 0 {
		return 0, 1
	}
	end := skipExponent(t, n, 'p')
	text := t[:end]
	if end == n {
		text += "p0"
	}
	f, _ = strconv.ParseFloat(text, 64)
	return f, end
}

// skipExponent returns the end of the exponent that begins at t[n] with the letter mark, or n if there is none.
func skipExponent(t string, n int, mark byte) int {
	i := n
	if i == len(t) || t[i]|0x20 != mark {
		return n
	}
	i++
	if i < len(t) && (t[i] == '-' || t[i] == '+') {
		i++
	}
	if i == len(t) || !isDigit(t[i]) {
		return n
	}
	for i < len(t) && isDigit(t[i]) {
		i++
	}
	return i
}

// scanWord parses inf, infinity, nan and nan(letters), ignoring case.
func scanWord(t string) (f float64, n int) {
	begins := func(word string) bool { return len(t) >= len(word) && strings.EqualFold(t[:len(word)], word) }
	switch {
	case begins("infinity"):
		return math.Inf(1), 8
	case begins("inf"):
		return math.Inf(1), 3
	case !begins("nan"):
		return 0, 0
	}
	const quietNaN = 0x7ff8 << 48 // math.NaN has an extra bit set, which cmsgpack would show.
	f, n = math.Float64frombits(quietNaN), 3
	if n < len(t) && t[n] == '(' {
		i := n + 1
		for i < len(t) && (isAlpha(t[i]) || isDigit(t[i]) || t[i] == '_') {
			i++
		}
		if i < len(t) && t[i] == ')' {
			n = i + 1
		}
	}
	return f, n
}

// toUnsigned converts f to a uint64 as C does on amd64, also if f is out of range.
func toUnsigned(f float64) uint64 {
	if f >= 1<<63 {
		return uint64(toInteger(f-1<<63)) ^ 1<<63
	}
	return uint64(toInteger(f))
}

// These character classes are those of the "C" locale.

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isUpper(c byte) bool { return c-'A' <= 'Z'-'A' }
func isLower(c byte) bool { return c-'a' <= 'z'-'a' }
func isAlpha(c byte) bool { return c|0x20-'a' <= 'z'-'a' }
func isHex(c byte) bool   { return isDigit(c) || c|0x20-'a' <= 'f'-'a' }
func isGraph(c byte) bool { return c > ' ' && c < 0x7f }
