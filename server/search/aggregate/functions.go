package aggregate

import (
	"math"
	"time"

	"github.com/itchyny/timefmt-go"

	"valkey/server/search/geo"
)

// function is a built-in function of expressions. Unless takesAny is set, an argument that is neither a number nor a
// string makes the result Null.
type function struct {
	argsMin, argsMax int
	call             func(r *run, args []Value) Value
	takesAny         bool
}

var functions = map[string]function{
	"exists":    {1, 1, func(_ *run, a []Value) Value { return boolean(!a[0].isNil()) }, true},
	"case":      {3, 3, choose, true},
	"to_number": {argsMin: 1, argsMax: 1, call: toNumber},
	"to_str":    {1, 1, func(_ *run, a []Value) Value { return text(a[0].String()) }, true},

	"geodistance": {argsMin: 2, argsMax: 4, call: geoDistance},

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
	"format":     {1, operandsMax, formatString, true},
	"split":      {argsMin: 1, argsMax: 3, call: split},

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

func choose(_ *run, a []Value) Value {
	if a[0].isTrue() {
		return a[1]
	}
	return a[2]
}

func toNumber(_ *run, a []Value) Value {
	if n, ok := a[0].toNumber(); ok {
		return number(n)
	}
	return null()
}

// geoDistance returns the distance between two points in metres, rounded to two decimals. Each point is given as one
// "lon,lat" string or as two numbers.
func geoDistance(_ *run, a []Value) Value {
	from, rest, fromOK := takePoint(a)
	to, rest, toOK := takePoint(rest)
	if !fromOK || !toOK || len(rest) > 0 {
		return number(math.NaN())
	}
	return number(math.Round(geo.Distance(from, to)*100) / 100)
}

func takePoint(a []Value) (p geo.Point, rest []Value, ok bool) {
	if len(a) == 0 {
		return p, nil, false
	}
	lon, isNumber := a[0].toNumber()
	if !isNumber || len(a) == 1 {
		p, ok = geo.Parse(a[0].text)
		return p, a[1:], ok
	}
	lat, ok := a[1].toNumber()
	return geo.Point{Lon: lon, Lat: lat}, a[2:], ok
}

func numeric(f func(float64) float64) function {
	return function{argsMin: 1, argsMax: 1, call: func(_ *run, a []Value) Value {
		if n, ok := a[0].toNumber(); ok {
			return number(signedNaN(f(n)))
		}
		return number(math.NaN())
	}}
}

// toTime interprets v as Unix seconds, and returns the time in UTC.
func (v Value) toTime() (t time.Time, ok bool) {
	const secondsMax = 1 << 55 // The limit keeps the year within 32 bits.
	seconds, ok := v.toNumber()
	return time.Unix(int64(seconds), 0).UTC(), ok && math.Abs(seconds) < secondsMax
}

// calendar wraps f as an expression function of a Unix timestamp. The result is Null for a time before 1970.
func calendar(f func(time.Time) int64) function {
	return function{argsMin: 1, argsMax: 1, call: func(_ *run, a []Value) Value {
		seconds, _ := a[0].toNumber()
		if t, ok := a[0].toTime(); ok && seconds >= 0 {
			return number(float64(f(t)))
		}
		return null()
	}}
}

// timeFormat returns the strftime format argument of timefmt or parsetime, or the default format if there is none.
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
		if s := timefmt.Format(t, format); r.takeForRow(len(s)) {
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
