package geo

import (
	"bytes"
	"math"
	"math/bits"
	"strconv"

	"valkey/frontend/resp"
)

// replyDistance writes a distance as a bulk string with four decimal places, even in RESP3.
func replyDistance(w *resp.Writer, d float64) {
	const unit = 10_000
	n := uint64(math.RoundToEven(d * unit))
	var room [32]byte
	b := append(strconv.AppendUint(room[:0], n/unit, 10), '.')
	for rest, power := n%unit, uint64(unit/10); power > 0; power /= 10 {
		b = append(b, '0'+byte(rest/power%10))
	}
	w.Bulk(b)
}

// replyPosition writes a longitude and a latitude.
func replyPosition(w *resp.Writer, p point) {
	w.Array(2)
	replyDegrees(w, p.lon)
	replyDegrees(w, p.lat)
}

// replyDegrees writes a number with up to 17 decimal places.
func replyDegrees(w *resp.Writer, f float64) {
	var room [32]byte
	b := appendDegrees(room[:0], f)
	b = bytes.TrimSuffix(bytes.TrimRight(b, "0"), []byte("."))
	if w.Proto != 3 {
		w.Bulk(b)
		return
	}
	w.Buf = append(w.Buf, ',')
	w.Buf = append(append(w.Buf, b...), "\r\n"...)
}

// appendDegrees is a faster strconv.AppendFloat with 17 decimal places, in integer arithmetic. The magnitude of f must
// be at most 180.
func appendDegrees(b []byte, f float64) []byte {
	const decimals, unit = 17, uint64(1e17)
	fraction, exponent := math.Frexp(math.Abs(f))
	shift := 53 - exponent
	if shift >= 64 {
		return strconv.AppendFloat(b, f, 'f', decimals, 64)
	}
	high, low := bits.Mul64(uint64(fraction*(1<<53)), unit)
	n, rest := high<<(64-shift)|low>>shift, low<<(64-shift)
	if rest|n&1 > 1<<63 { // Round to nearest, with ties to even.
		n++
	}
	if math.Signbit(f) {
		b = append(b, '-')
	}
	b = strconv.AppendUint(b, n/unit, 10)
	point := len(b)
	// Adding unit keeps the fraction's leading zeros. Its leading 1 is then overwritten by the decimal point.
	b = strconv.AppendUint(b, unit+n%unit, 10)
	b[point] = '.'
	return b
}
