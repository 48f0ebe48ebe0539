package report

import (
	"fmt"
	"strconv"
	"time"
)

// Field is one row of INFO: a name, and a function that takes its value from a reading. A nil value omits the row.
type Field[R any] struct {
	Name  string
	Value func(R) any
}

// Value types with a special format. Integers, strings and booleans (1 and 0) need no such type.
type (
	// Percent is written as 12.34%.
	Percent float64
	// Ratio is written as 12.34.
	Ratio float64
	// CPU is written as seconds with microseconds.
	CPU time.Duration
	// Human is an amount of bytes, written as 1.50M.
	Human uint64
)

// Rows appends a row for each of fields, with values taken from r. F may be any struct type with the same fields as
// Field.
func Rows[R any, F ~struct {
	Name  string
	Value func(R) any
}](b []byte, fields []F, r R) []byte {
	for i := range fields {
		f := Field[R](fields[i])
		if v := f.Value(r); v != nil {
			b = append(append(b, f.Name...), ':')
			b = append(appendValue(b, v), '\r', '\n')
		}
	}
	return b
}

func appendValue(b []byte, v any) []byte {
	switch v := v.(type) {
	case string:
		return appendText(b, v)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case uint64:
		return strconv.AppendUint(b, v, 10)
	case bool:
		if v {
			return append(b, '1')
		}
		return append(b, '0')
	case Percent:
		return append(appendHundredths(b, float64(v)), '%')
	case Ratio:
		return appendHundredths(b, float64(v))
	case CPU:
		return appendSeconds(b, time.Duration(v))
	case Human:
		return appendHuman(b, uint64(v))
	}
	panic(fmt.Sprintf("BUG: report: a value of type %T", v))
}

func appendHundredths(b []byte, f float64) []byte { return strconv.AppendFloat(b, f, 'f', 2, 64) }

// appendSeconds writes a duration that is not negative.
func appendSeconds(b []byte, d time.Duration) []byte {
	b = strconv.AppendInt(b, int64(d/time.Second), 10)
	point := len(b)
	// Adding a second preserves the leading zeros; the point then overwrites its 1.
	b = strconv.AppendInt(b, (time.Second + d%time.Second).Microseconds(), 10)
	b[point] = '.'
	return b
}

// appendText appends text that may come from a client or an operator. It replaces control characters, so that the text
// cannot end its line and inject a field.
func appendText(b []byte, v string) []byte {
	at := len(b)
	b = append(b, v...)
	for i, c := range b[at:] {
		if c < ' ' || c == 0x7f {
			b[at+i] = '.'
		}
	}
	return b
}

func appendHuman(b []byte, n uint64) []byte {
	if n < 1024 {
		return append(strconv.AppendUint(b, n, 10), 'B')
	}
	f := float64(n)
	for _, unit := range "KMGTP" {
		f /= 1024
		if f < 1024 || unit == 'P' {
			return append(appendHundredths(b, f), byte(unit))
		}
	}
	return b
}

// Constant returns a Value function that always yields v, for a field that does not vary in this server.
func Constant[R any](v any) func(R) any { return func(R) any { return v } }

// Unless returns v, or nil if out is set, which omits the field.
func Unless(out bool, v any) any {
	if out {
		return nil
	}
	return v
}
