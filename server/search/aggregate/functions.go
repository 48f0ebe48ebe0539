package aggregate

import (
	"math"
	"strings"
	"time"

	"github.com/itchyny/timefmt-go"
)

// function is one that an expression can call. Unless it takes any value, an argument that is neither a number nor a
// string makes the result Null.
type function struct {
	argsMin, argsMax int
	call             func(r *run, args []Value) Value
	takesAny         bool
}

var functions = map[string]function{
	"exists": {1, 1, func(_ *run, a []Value) Value { return boolean(!a[0].isNil()) }, true},

	"abs":   numeric(math.Abs),
	"ceil":  numeric(math.Ceil),
	"exp":   numeric(math.Exp),
	"floor": numeric(math.Floor),
	"log":   numeric(math.Log),
	"log2":  numeric(math.Log2),
	"sqrt":  numeric(math.Sqrt),

	"lower":      letters('A', 'a'),
	"upper":      letters('a', 'A'),
	"strlen":     {argsMin: 1, argsMax: 1, call: strlen},
	"startswith": {argsMin: 2, argsMax: 2, call: startsWith},
	"contains":   {argsMin: 2, argsMax: 2, call: contains},
	"substr":     {argsMin: 3, argsMax: 3, call: substr},
	"concat":     {argsMin: 0, argsMax: 50, call: concat},

	"dayofweek":   calendar(func(t time.Time) int64 { return int64(t.Weekday()) }),
	"dayofmonth":  calendar(func(t time.Time) int64 { return int64(t.Day()) }),
	"dayofyear":   calendar(func(t time.Time) int64 { return int64(t.YearDay() - 1) }),
	"monthofyear": calendar(func(t time.Time) int64 { return int64(t.Month() - 1) }),
	"year":        calendar(func(t time.Time) int64 { return int64(t.Year()) }),
	"minute":      calendar(func(t time.Time) int64 { return t.Truncate(time.Minute).Unix() }),
	"hour":        calendar(func(t time.Time) int64 { return t.Truncate(time.Hour).Unix() }),
	"day":         calendar(func(t time.Time) int64 { return t.Truncate(24 * time.Hour).Unix() }),
	"month":       calendar(func(t time.Time) int64 { return t.Truncate(24*time.Hour).AddDate(0, 0, 1-t.Day()).Unix() }),
	"timefmt":     {argsMin: 1, argsMax: 2, call: formatTime},
	"parsetime":   {argsMin: 1, argsMax: 2, call: parseTime},
}

func numeric(f func(float64) float64) function {
	return function{argsMin: 1, argsMax: 1, call: func(_ *run, a []Value) Value {
		if n, ok := a[0].toNumber(); ok {
			return number(signedNaN(f(n)))
		}
		return number(math.NaN())
	}}
}

// letters moves the ASCII letters from one case to the other.
func letters(from, to byte) function {
	return function{argsMin: 1, argsMax: 1, call: func(r *run, a []Value) Value {
		if a[0].Kind != String || !r.take(len(a[0].text)) {
			return null()
		}
		b := []byte(a[0].text)
		for i, c := range b {
			if c-from < 26 {
				b[i] = c - from + to
			}
		}
		return text(string(b))
	}}
}

func strlen(_ *run, a []Value) Value { return number(float64(len(a[0].String()))) }

func startsWith(_ *run, a []Value) Value {
	return boolean(strings.HasPrefix(a[0].String(), a[1].String()))
}

// contains counts occurrences. The empty string occurs around every byte.
func contains(_ *run, a []Value) Value {
	s, part := a[0].String(), a[1].String()
	if part == "" {
		return number(float64(len(s) + 1))
	}
	return number(float64(strings.Count(s, part)))
}

// substr counts bytes. A negative offset is from the end, and a negative length leaves out so many at the end.
func substr(_ *run, a []Value) Value {
	s := a[0].String()
	offset, offsetOK := a[1].toNumber()
	length, lengthOK := a[2].toNumber()
	if !offsetOK || !lengthOK || math.IsNaN(offset) || math.IsNaN(length) {
		return null()
	}
	if offset = math.Trunc(offset); offset < 0 {
		offset += float64(len(s))
	}
	if offset < 0 || offset > float64(len(s)) {
		return text("")
	}
	s = s[int(offset):]
	if length = math.Trunc(length); length < 0 {
		length += float64(len(s))
	}
	return text(s[:int(min(max(length, 0), float64(len(s))))])
}

func concat(r *run, a []Value) Value {
	parts := make([]string, len(a))
	for i, v := range a {
		if parts[i] = v.String(); !r.take(len(parts[i])) {
			return null()
		}
	}
	return text(strings.Join(parts, ""))
}

// toTime converts seconds since 1970, in UTC.
func (v Value) toTime() (t time.Time, ok bool) {
	const secondsMax = 1 << 55 // a year fits into 32 bits
	seconds, ok := v.toNumber()
	return time.Unix(int64(seconds), 0).UTC(), ok && math.Abs(seconds) < secondsMax
}

// calendar makes a function of a time, which is Null before 1970.
func calendar(f func(time.Time) int64) function {
	return function{argsMin: 1, argsMax: 1, call: func(_ *run, a []Value) Value {
		seconds, _ := a[0].toNumber()
		if t, ok := a[0].toTime(); ok && seconds >= 0 {
			return number(float64(f(t)))
		}
		return null()
	}}
}

// timeFormat returns the strftime format among the arguments of timefmt or parsetime.
func timeFormat(a []Value) (format string, ok bool) {
	if len(a) < 2 {
		return "%FT%TZ", true
	}
	format = a[1].String()
	return format, format != "" && len(format) <= timeFormatBytesMax
}

func formatTime(r *run, a []Value) Value {
	t, timeOK := a[0].toTime()
	if format, ok := timeFormat(a); ok && timeOK {
		if s := timefmt.Format(t, format); r.take(len(s)) {
			return text(s)
		}
	}
	return null()
}

func parseTime(_ *run, a []Value) Value {
	if format, ok := timeFormat(a); ok {
		if t, err := timefmt.Parse(a[0].String(), format); err == nil {
			return number(float64(t.Unix()))
		}
	}
	return null()
}
