package aggregate

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"strconv"
	"strings"
	"unsafe"
)

// Kind is the type of a value. Values of different kinds sort in the order of the constants, except that Missing and
// Null always sort last.
type Kind uint8

// The kinds of Value.
const (
	// Missing means that the document lacks the field. Replies leave such a value out.
	Missing Kind = iota
	// Null means that a computation has no result.
	Null
	Number
	String
	List
)

// Value is the content of one column of a row. The zero value is Missing.
type Value struct {
	Kind   Kind
	number float64
	text   string
	// list is nil unless Kind is List. Its items are numbers and strings.
	list *[]Value
}

const valueBytes = int(unsafe.Sizeof(Value{}))

func null() Value                { return Value{Kind: Null} }
func number(n float64) Value     { return Value{Kind: Number, number: n} }
func text(s string) Value        { return Value{Kind: String, text: s} }
func listOf(items []Value) Value { return Value{Kind: List, list: &items} }

func boolean(b bool) Value {
	if b {
		return number(1)
	}
	return number(0)
}

func (v Value) isNil() bool { return v.Kind <= Null }

func (v Value) isScalar() bool { return v.Kind == Number || v.Kind == String }

func (v Value) isTrue() bool { return v.number != 0 || v.text != "" || len(v.Items()) > 0 }

// Items returns the values of a List.
func (v Value) Items() []Value {
	if v.list == nil {
		return nil
	}
	return *v.list
}

// bytes returns the size of what a value points to.
func (v Value) bytes() int { return len(v.text) + Row(v.Items()).Bytes() }

// String returns the text of a String, or a Number formatted for a reply: an integer in full, any other number with 12
// significant digits.
func (v Value) String() string {
	switch n := v.number; {
	case v.Kind != Number:
		return v.text
	case n == math.Trunc(n) && math.Abs(n) < 1<<63:
		return strconv.FormatInt(int64(n), 10)
	case math.IsNaN(n) && math.Signbit(n):
		return "-nan"
	case math.IsNaN(n) || math.IsInf(n, 0):
		return strings.ToLower(strings.TrimPrefix(strconv.FormatFloat(n, 'g', -1, 64), "+"))
	}
	return strconv.FormatFloat(v.number, 'g', 12, 64)
}

// toNumber converts v to a number as C's strtod does, so an empty string is 0.
func (v Value) toNumber() (n float64, ok bool) {
	if v.Kind != String || v.text == "" {
		return v.number, v.isScalar()
	}
	n, err := strconv.ParseFloat(strings.TrimLeft(v.text, spaces), 64)
	return n, (err == nil || errors.Is(err, strconv.ErrRange)) && !math.IsNaN(n)
}

// compare orders two scalars for a comparison operator: as numbers if one is a Number and the other converts to one,
// and otherwise as strings. NaN is equal to every number.
func compare(a, b Value) int {
	if a.Kind == Number || b.Kind == Number {
		x, xOK := a.toNumber()
		y, yOK := b.toNumber()
		switch {
		case !xOK || !yOK:
		case math.IsNaN(x) || math.IsNaN(y):
			return 0
		default:
			return cmp.Compare(x, y)
		}
	}
	return strings.Compare(a.String(), b.String())
}

// order is the total order of SORTBY, MIN and MAX. Nil values come last in both directions.
func order(a, b Value, descending bool) int {
	if a.isNil() || b.isNil() {
		return int(boolean(a.isNil()).number - boolean(b.isNil()).number)
	}
	if descending {
		a, b = b, a
	}
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.number, b.number), strings.Compare(a.text, b.text),
		cmp.Compare(len(a.Items()), len(b.Items())))
}

// appendKey appends an encoding of v to a GROUPBY key. Values of the same group encode equally, and no encoding is a
// prefix of another.
func (v Value) appendKey(key []byte) []byte {
	key = append(key, byte(max(v.Kind, Null)))
	switch v.Kind {
	case Number:
		// Adding 0 turns −0 into 0, so both fall into one group.
		return binary.LittleEndian.AppendUint64(key, math.Float64bits(v.number+0))
	case String:
		return append(binary.AppendUvarint(key, uint64(len(v.text))), v.text...)
	case List:
		key = binary.AppendUvarint(key, uint64(len(v.Items())))
		for _, item := range v.Items() {
			key = item.appendKey(key)
		}
	case Missing, Null:
	}
	return key
}
